/** Which files a journal syncs before it answers, seen at the calls of the file system. */
import fs from 'node:fs';
import { afterAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import type { ErrorData } from '../../../../src/base/errors.js';
import { loadHasher } from '../../../../src/base/hasher.js';
import { entry, folder, write } from '../../../support/core/journals.js';

/** The inodes that were synced, and the error of the next sync in the background. */
const disk = { synced: [] as number[], error: null as Error | null };

function fsyncSync(fd: number): void {
  disk.synced.push(fs.fstatSync(fd).ino);
}

function fsync(fd: number, done: (error: Error | null) => void): void {
  fsyncSync(fd);
  setImmediate(done, disk.error);
  disk.error = null;
}

vi.resetModules();
vi.doMock('node:fs', () => ({ ...fs, fsyncSync, fsync, fdatasync: fsync }));
const { FileJournal } = await import('../../../../src/core/journal/file-journal.js');
const { FolderDisk } = await import('../../../../src/drivers/threads/folder-disk.js');
const hasher = await loadHasher();

beforeEach(() => void (disk.synced = []));
afterAll(() => {
  vi.doUnmock('node:fs');
  vi.resetModules();
});

function started(own: string, segmentBytesMax = 1_000_000) {
  let ended: (error: ErrorData | null) => void;
  const completed = (_: number, error: ErrorData | null): void => ended(error);
  const journal = new FileJournal({
    disk: new FolderDisk(own),
    sync: 'always',
    hasher,
    completed,
    segmentBytesMax,
  });
  onTestFinished(() => journal.close());
  const append = (index: number): Promise<ErrorData | null> =>
    new Promise((resolve) => {
      ended = resolve;
      journal.write(write(index, [entry(index, 1, 800)]));
      journal.flush();
    });
  return { found: journal.recover(), append };
}

it('a start syncs the segments that it found', async () => {
  const own = folder();
  await started(own).append(1);
  disk.synced = [];
  expect(started(own).found?.entries).toHaveLength(1);
  expect(disk.synced).toContain(fs.statSync(`${own}/00000001.log`).ino);
});

it('a write to a new segment completes after a sync of the folder', async () => {
  const own = folder();
  const { append } = started(own, 500);
  await append(1);
  disk.synced = [];
  await append(2);
  expect(disk.synced).toContain(fs.statSync(own).ino);
});

it('nothing is written after a failed sync', async () => {
  const own = folder();
  const { append } = started(own);
  await append(1);
  disk.error = new Error('EIO');
  expect(await append(2)).toMatchObject({ code: 'writeFailed' });
  const size = (): number => fs.statSync(`${own}/00000001.log`).size;
  const before = size();
  void append(3);
  expect(size()).toBe(before);
  expect(started(own).found?.entries).toEqual([entry(1, 1, 800)]);
});

it('a sync that fails after a refused write leaves nothing unsynced either', async () => {
  const own = folder();
  const { append } = started(own, 1_500);
  await append(1);
  disk.error = new Error('ENOSPC');
  void append(2);
  // The next write needs a new segment, and its name is taken.
  fs.writeFileSync(`${own}/00000002.log`, '');
  expect(await append(3)).toMatchObject({ code: 'writeFailed' });
  await new Promise((resolve) => setImmediate(resolve));
  expect(started(own).found?.entries).toEqual([entry(1, 1, 800)]);
});

it.each(['50ms', 'never'] as const)(
  'sync %s: a change of members completes after a sync',
  async (sync) => {
    const completed = vi.fn();
    const journal = new FileJournal({ disk: new FolderDisk(folder()), sync, hasher, completed });
    onTestFinished(() => journal.close());
    journal.recover();
    const entries = [entry(1), { ...entry(2), kind: 'config' } as const];
    for (const each of entries)
      journal.write({ ticket: each.index, term: 0, vote: null, entries: [each] });
    journal.flush();
    expect(completed).toHaveBeenLastCalledWith(1, null);
    await expect.poll(() => completed.mock.lastCall).toEqual([2, null]);
  },
);
