/** Bugs of the journal on disk: one for each kind of promise that the simulator checks. */
import type { SwarmMutant } from './types.js';

export const JOURNAL_MUTANTS: readonly SwarmMutant[] = [
  {
    id: 'D1',
    title: 'the name of a new segment is not synced',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/journal/segment.js',
        find: 'error !== null || this.isNamed',
        replace: 'true',
      },
    ],
    focus: 'journals',
  },
  {
    id: 'D2',
    title: 'a vote waits for no sync unless the mode is always',
    source: 'docs/journals.md',
    edits: [
      { file: 'src/core/journal/file-journal.js', find: ' || vote !== this.#vote', replace: '' },
    ],
    focus: 'journals',
  },
  {
    id: 'D3',
    title: 'recovery does not sync what it found',
    source: 'docs/journals.md',
    edits: [{ file: 'src/core/journal/file-journal.js', find: 'disk.syncAll();', replace: '' }],
    focus: 'journals',
  },
  {
    id: 'D4',
    title: 'no write records the last sync, so damage reads as a torn tail',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/journal/format.js',
        find: 'writeNumber(view, 24, write.synced);',
        replace: '',
      },
    ],
    focus: 'journals',
  },
  {
    id: 'D5',
    title: 'mode 50ms syncs after 500 ms',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/journal/file-journal.js',
        find: 'SYNC_AFTER_MS = 50',
        replace: 'SYNC_AFTER_MS = 500',
      },
    ],
    focus: 'journals',
  },
  {
    id: 'D6',
    title: 'recovery forgets the vote',
    source: 'docs/journals.md',
    edits: [{ file: 'src/core/journal/recovery.js', find: 'this.#vote = vote;', replace: '' }],
    focus: 'journals',
  },
  {
    id: 'D7',
    title: 'a journal takes its identity from its last segment',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/journal/recovery.js',
        find: 'firstSalt ??= salt',
        replace: 'firstSalt = salt',
      },
    ],
    focus: 'journals',
  },
];
