/** The held-out mutants of src/core/stream. */
import type { TestedMutant } from './types.js';

export const HELD_OUT_STREAM: readonly TestedMutant[] = [
  {
    id: 'U31',
    title: 'a gap in a chunk is one sequence short',
    source: 'docs/mirror.md, rule 9',
    edits: [
      {
        file: 'src/core/stream/commands.js',
        find: 'part.last - part.first + 1',
        replace: 'part.last - part.first',
      },
    ],
    test: 'test/unit/core/replica/catch-up.test.ts',
    titled: 'one member is away',
  },
  {
    id: 'U32',
    title: 'a chunk counts a run of messages as one command',
    source: 'docs/mirror.md, rule 9',
    edits: [
      { file: 'src/core/stream/commands.js', find: 'count += part.count;', replace: 'count++;' },
    ],
    test: 'test/unit/core/replica/catch-up.test.ts',
    titled: 'one member is away',
  },
  {
    id: 'U33',
    title: 'a gap is not clipped at the end of a chunk',
    source: 'docs/mirror.md, rule 9',
    edits: [
      {
        file: 'src/core/stream/intervals.js',
        find: 'last: Math.min(to, this.#bounds[2 * at + 1])',
        replace: 'last: this.#bounds[2 * at + 1]',
      },
    ],
    test: 'test/unit/core/stream/intervals.test.ts',
    titled: 'any adds, removes and clears',
  },
  {
    id: 'U34',
    title: 'the gaps are forgotten when their array grows',
    source: 'data: a replica has the gaps of the origin',
    edits: [
      { file: 'src/core/stream/intervals.js', find: 'grown.set(this.#bounds);', replace: '' },
    ],
    test: 'test/unit/core/stream/intervals.test.ts',
    titled: 'many consecutive ranges',
  },
  {
    id: 'U35',
    title: 'a mark is an offset in the batch and not in its memory',
    source: 'data: a replica has the messages of the origin',
    edits: [
      {
        file: 'src/core/stream/records.js',
        find: 'byteOffset + starts[nth]',
        replace: 'starts[nth]',
      },
    ],
    test: 'test/unit/core/stream/store.test.ts',
    titled: 'a batch in the middle of its memory',
  },
  {
    id: 'U36',
    title: 'a reset passes over the first message',
    source: 'data: a replica has the messages of the origin',
    edits: [
      {
        file: 'src/core/stream/store.js',
        find: 'this.#passOver(expected, first - 1, tally)',
        replace: 'this.#passOver(expected, first, tally)',
      },
    ],
    test: 'test/unit/core/stream/store.test.ts',
    titled: 'reset: untouched',
  },
  {
    id: 'U37',
    title: 'a command that ends at last is not counted',
    source: 'docs/mirror.md, rule 6',
    edits: [
      { file: 'src/core/stream/store.js', find: 'end <= this.#last', replace: 'end < this.#last' },
    ],
    test: 'test/unit/core/stream/store.test.ts',
    titled: 'never stops in a batch',
  },
  {
    id: 'U38',
    title: 'sequences before the first message count as deleted',
    source: 'data: a replica has the state of the origin',
    edits: [
      {
        file: 'src/core/stream/store.js',
        find: 'last - first + 1 - messages',
        replace: 'this.#skipped.count',
      },
    ],
    test: 'test/unit/core/stream/store.test.ts',
    titled: 'leading skips -> the first message is first',
  },
  {
    id: 'U39',
    title: 'a run that begins at the end of a range is left out',
    source: 'data: a chunk holds every message up to its cut',
    edits: [
      {
        file: 'src/core/stream/records.js',
        find: 'this.#column(run, FIRST_SEQ) > to',
        replace: 'this.#column(run, FIRST_SEQ) >= to',
      },
    ],
    test: 'test/unit/core/stream/records.test.ts',
    titled: 'slices cover exactly',
  },
  {
    id: 'U40',
    title: 'single skips lose the high word of their sequence',
    source: 'docs/mirror.md, rule 2',
    edits: [
      {
        file: 'src/core/stream/layout.js',
        find: 'view.setUint32(at + 12, high, true);',
        replace: '',
      },
    ],
    test: 'test/unit/core/mirror/skip.test.ts',
    titled: 'each skip keeps its whole sequence',
  },
];
