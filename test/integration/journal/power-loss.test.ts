/**
 * The machine loses power: of what was not synced the disk keeps any part. Copies of a journal are
 * taken at drawn moments, without those bytes or with some of them, and read back.
 */
import { cpSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { createPrng, type Prng } from '../../../src/base/prng.js';
import { FileJournal } from '../../../src/core/journal/file-journal.js';
import { Segment } from '../../../src/core/journal/segment.js';
import { SYNC_MODES, type SyncMode } from '../../../src/core/journal/types.js';
import { FolderDisk } from '../../../src/drivers/threads/folder-disk.js';
import { entry, folder, loseUnsynced, write } from '../../support/core/journals.js';

/** Of each sync mode: 51 together. */
const ROUNDS = 17;
const hasher = await loadHasher();

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** Where each segment's last sync had begun to cover it. */
function watchSyncs(): Map<string, number> {
  const synced = new Map<string, number>();
  const sync = Reflect.get<typeof Segment.prototype, 'sync'>(Segment.prototype, 'sync');
  vi.spyOn(Segment.prototype, 'sync').mockImplementation(function (this: Segment, ended) {
    const { end, file } = this;
    sync.call(this, (error) => {
      synced.set(basename(file), end);
      ended(error);
    });
  });
  return synced;
}

/** What a member had promised when the power went. */
interface Promised {
  readonly entries: number;
  readonly term: number;
  readonly journal: FileJournal;
}

async function writeUntilPowerGoes(own: string, sync: SyncMode, prng: Prng): Promise<Promised> {
  const ends: { readonly ticket: number; readonly index: number; readonly term: number }[] = [];
  let completed = 0;
  const journal = new FileJournal({
    disk: new FolderDisk(own),
    sync,
    hasher,
    segmentBytesMax: 2_000,
    completed: (ticket, error) => {
      expect(error).toBeNull();
      completed = ticket;
    },
  });
  journal.recover();
  let [index, term] = [0, 1];
  const turns = prng.between('turns', 1, 60);
  for (let ticket = 1; ticket <= turns; ticket++) {
    if (prng.chance('election', 1, 10)) term++;
    const entries = Array.from({ length: prng.below('entries', 4) }, () =>
      entry(++index, term, 8 * prng.below('size', 40)),
    );
    journal.write({ ticket, term, vote: 'r1.1', entries });
    ends.push({ ticket, index, term });
    if (prng.chance('flush', 2, 3)) journal.flush();
    if (prng.chance('wait', 1, 3)) await new Promise((resolve) => setImmediate(resolve));
  }
  const last = ends.findLast(({ ticket }) => ticket <= completed);
  return { entries: last?.index ?? 0, term: last?.term ?? 0, journal };
}

it.each(SYNC_MODES)(
  'power loss, sync: %s -> nothing is lost that the mode promises, and the rest is whole',
  async (sync) => {
    for (let round = 1; round <= ROUNDS; round++) {
      const prng = createPrng(round).fork(sync);
      const [own, copy] = [folder(), folder()];
      const synced = watchSyncs();
      const promised = await writeUntilPowerGoes(own, sync, prng);
      cpSync(own, copy, { recursive: true });
      for (const name of readdirSync(copy)) {
        loseUnsynced(join(copy, name), synced.get(name) ?? 0, prng);
      }
      promised.journal.close();
      vi.restoreAllMocks();
      const completed = (): void => undefined;
      const found = new FileJournal({
        disk: new FolderDisk(copy),
        sync: null,
        hasher,
        completed,
      }).recover();
      const entries = found?.entries ?? [];
      expect(found?.term ?? 0, `round ${round}`).toBeGreaterThanOrEqual(promised.term);
      if (sync === 'always') expect(entries.length).toBeGreaterThanOrEqual(promised.entries);
      for (const { index, term, bytes } of entries) {
        expect(bytes).toEqual(entry(index, term, bytes.length).bytes);
      }
    }
  },
);

it.each([
  ['50 ms after a write', '50ms', 1_000_000],
  ['for a full segment', 'never', 1],
] as const)('a sync that is due %s follows a slow one', async (_why, sync, segmentBytesMax) => {
  vi.useFakeTimers();
  const running: (() => void)[] = [];
  vi.spyOn(Segment.prototype, 'sync').mockImplementation(
    (ended) => void running.push(() => ended(null)),
  );
  const completed = (): void => undefined;
  const journal = new FileJournal({
    disk: new FolderDisk(folder()),
    sync,
    hasher,
    completed,
    segmentBytesMax,
  });
  const endSyncs = async (): Promise<void> => {
    for (const end of running.splice(0)) end();
    await vi.advanceTimersByTimeAsync(0);
  };
  const append = (index: number): void => {
    journal.write(write(index, [entry(index)]));
    journal.flush();
    vi.advanceTimersByTime(50);
  };
  journal.recover();
  append(1);
  while (running.length > 0) await endSyncs();
  append(2);
  append(3);
  await endSyncs();
  expect(running).not.toEqual([]);
  await endSyncs();
  expect(running).toEqual([]);
  journal.close();
});

it.each([
  ['always', 2, 1],
  ['50ms', 4, 0],
  ['never', 4, 0],
  ['never', 5, 1],
] as const)('sync: %s, a cut at 1 of %i segments: the log starts after %i', (sync, count, base) => {
  const completed = (): void => undefined;
  const options = { disk: new FolderDisk(folder()), hasher, completed, segmentBytesMax: 100 };
  const journal = new FileJournal({ ...options, sync });
  const cut = { index: 1, term: 1, hash: 7n, from: 1, commands: null };
  journal.recover();
  for (let index = 1; index <= count; index++) {
    journal.write({ ...write(index, [entry(index)]), cuts: index === 2 ? [cut] : [] });
    journal.flush();
  }
  journal.close();
  const found = new FileJournal({ ...options, sync: null }).recover();
  expect([found?.baseIndex, found?.entries.length]).toEqual([base, count - base]);
});
