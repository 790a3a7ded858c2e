/** What a host relies on, whatever keeps its log: in memory, on a simulated disk, on a real one. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';

import { FileJournal } from '../../../../src/core/journal/file-journal.js';
import { MemoryJournal } from '../../../../src/core/journal/memory-journal.js';
import { SYNC_MODES, type Completed, type Journal } from '../../../../src/core/journal/types.js';
import type {
  Batch,
  Entry,
  Persist,
  RaftJournal,
  Stretch,
} from '../../../../src/core/raft/types.js';
import { EventQueue } from '../../../../src/drivers/sim/event-queue.js';
import { createDisk } from '../../../support/sim/disk.js';
import { FolderDisk } from '../../../../src/drivers/threads/folder-disk.js';
import { entry, folder, write } from '../../../support/core/journals.js';

const hasher = await loadHasher();

/** One member's journal over its lives. */
interface Kept {
  /** A life begins, with what the last one left. */
  start(completed: Completed): { readonly journal: Journal; readonly found: RaftJournal | null };
  /** Lets time pass. */
  wait(): Promise<void>;
  /** The member is killed. */
  kill(): void;
}

function inMemory(): Kept {
  return {
    start: (completed) => {
      const journal = new MemoryJournal(completed);
      return { journal, found: journal.recover() };
    },
    wait: () => Promise.resolve(),
    kill: () => undefined,
  };
}

function simulated(): Kept {
  const eventQueue = new EventQueue();
  const disk = createDisk(eventQueue);
  return {
    start: (completed) => {
      const journal: Journal = {
        recover: () => disk.recover(),
        write: (given) => {
          disk.write(given, eventQueue.nowUs, completed);
        },
        flush: () => disk.flush(),
        tear: () => undefined,
        close: () => undefined,
      };
      return { journal, found: journal.recover() };
    },
    wait: () => {
      eventQueue.runUntil(eventQueue.nowUs + 10_000);
      return Promise.resolve();
    },
    kill: () => {
      disk.crash();
    },
  };
}

function onDisk(sync: (typeof SYNC_MODES)[number]): Kept {
  const own = folder();
  let living: Journal | null = null;
  onTestFinished(() => living?.close());
  return {
    start: (completed) => {
      // Small segments: a journal of a few writes has many.
      const journal = new FileJournal({
        disk: new FolderDisk(own),
        sync,
        hasher,
        completed,
        segmentBytesMax: 1_500,
      });
      living = journal;
      return { journal, found: journal.recover() };
    },
    wait: () => new Promise((resolve) => setTimeout(resolve, 1)),
    kill: () => {
      living?.close();
    },
  };
}

const JOURNALS: readonly (readonly [string, () => Kept])[] = [
  ['in memory', inMemory],
  ['on a simulated disk', simulated],
  ...SYNC_MODES.map((mode) => [`on disk, sync: ${mode}`, () => onDisk(mode)] as const),
];

/** Tickets as they complete. */
class Completions {
  readonly tickets: number[] = [];
  readonly completed: Completed = (ticket, error) => {
    expect(error).toBeNull();
    this.tickets.push(ticket);
  };

  async until(ticket: number, kept: Kept): Promise<void> {
    while ((this.tickets.at(-1) ?? 0) < ticket) await kept.wait();
  }
}

/** Without what a journal may know of the entry that a batch was. */
function plain({ commands, ...cut }: Stretch): Stretch {
  return { ...cut, commands: commands.map(({ count, bytes }) => ({ count, bytes })) };
}

async function written(kept: Kept, writes: readonly Persist[]): Promise<Completions> {
  const completions = new Completions();
  const { journal } = kept.start(completions.completed);
  for (const each of writes) {
    journal.write(each);
    journal.flush();
  }
  await completions.until(writes.length, kept);
  return completions;
}

describe.each(JOURNALS)('journal %s', (_, make) => {
  it('a first start -> finds nothing', () => {
    expect(make().start(() => undefined).found).toBeNull();
  });

  it('writes complete in the order of their tickets, the last one included', async () => {
    const writes = Array.from({ length: 50 }, (_each, nth) => write(nth + 1, [entry(nth + 1)]));
    const { tickets } = await written(make(), writes);
    expect(tickets).toEqual(tickets.toSorted((one, other) => one - other));
    expect(tickets.at(-1)).toBe(50);
  });
});

describe.each(JOURNALS.slice(1))('journal %s: after a restart', (_, make) => {
  it('finds the term, the vote and the log', async () => {
    const kept = make();
    await written(kept, [
      write(1, [entry(1, 1, 0), entry(2)]),
      write(2, []),
      write(3, [entry(3, 2)], 2),
    ]);
    kept.kill();
    const { found } = kept.start(() => undefined);
    const entries = [entry(1, 1, 0), entry(2), entry(3, 2)];
    expect(found).toEqual({ term: 2, vote: 'r1.1', baseIndex: 0, baseTerm: 0, entries });
  });

  it('an entry was replaced -> finds the later one, and nothing that followed the first', async () => {
    const kept = make();
    const first = [1, 2, 3, 4].map((index) => entry(index));
    await written(kept, [write(1, first), write(2, [entry(2, 2)], 2)]);
    kept.kill();
    expect(kept.start(() => undefined).found?.entries).toEqual([entry(1), entry(2, 2)]);
  });

  it('cuts -> finds the state up to the last one in its parts, and the entries after it', async () => {
    const kept = make();
    const commands = { count: 3, bytes: new Uint8Array(48).fill(5) };
    const first = { index: 2, term: 1, hash: 2n ** 64n - 1n };
    const membership = { version: 4, voters: ['r1.1', 'r2.2'], learners: ['r4.1'] };
    const second = { index: 9, term: 2, hash: 7n, membership };
    const entries = [1, 2, 3, 4].map((index) => entry(index, 1, index === 1 ? 0 : 24));
    await written(kept, [
      write(1, entries),
      { ...write(2, [entry(5)]), cuts: [{ ...first, from: 2, commands: null }] },
      // Entry 3 was applied. Entries 4 and 5 are void, and the log continues after the cut.
      { ...write(3, [entry(10, 2)], 2), cuts: [{ ...second, from: 3, commands }] },
      write(4, [entry(11, 2)], 2),
      write(5, [entry(11, 3)], 3),
    ]);
    kept.kill();
    const { found } = kept.start(() => undefined);
    const batchOf = ({ count, bytes }: Entry): Batch => ({ count, bytes });
    expect({ ...found, applied: found!.applied!.map(plain) }).toEqual({
      term: 3,
      vote: 'r1.1',
      baseIndex: 9,
      baseTerm: 2,
      applied: [
        { ...first, commands: [batchOf(entry(2))] },
        { ...second, commands: [batchOf(entry(3)), commands] },
      ],
      entries: [entry(10, 2), entry(11, 3)],
    });
  });

  it('many restarts -> each continues where the last one ended', async () => {
    const kept = make();
    for (let life = 1; life <= 5; life++) {
      const completions = new Completions();
      const { journal, found } = kept.start(completions.completed);
      expect(found?.entries.length ?? 0).toBe((life - 1) * 10);
      for (let nth = 1; nth <= 10; nth++) {
        journal.write(write(nth, [entry((life - 1) * 10 + nth, life, 200)], life));
        if (nth % 3 === 0 || nth === 10) journal.flush();
      }
      await completions.until(10, kept);
      kept.kill();
    }
  });
});
