/** What a crash leaves of a journal, and what damage does: the one is cut, the other refused. */
import {
  appendFileSync,
  cpSync,
  readdirSync,
  readFileSync,
  truncateSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { createPrng } from '../../../../src/base/prng.js';
import { FileJournal } from '../../../../src/core/journal/file-journal.js';
import {
  encodeSegmentHead,
  encodeWrite,
  SEGMENT_HEAD_BYTES,
  type JournalWrite,
} from '../../../../src/core/journal/format.js';
import { recoverWrites } from '../../../../src/core/journal/recovery.js';
import { Store } from '../../../../src/core/stream/store.js';
import { FolderDisk } from '../../../../src/drivers/threads/folder-disk.js';
import { entry, folder, write } from '../../../support/core/journals.js';

const hasher = await loadHasher();
const SALT = 77n;

interface Made {
  readonly bytes: Uint8Array;
  /** Where each write ends. */
  readonly ends: readonly number[];
}

/** A segment of `count` writes, one entry each; `syncedBy` states what was synced before a write. */
function segmentOf(count: number, syncedBy: (number: number) => number, number = 1): Made {
  const parts = [encodeSegmentHead({ number, salt: SALT }, hasher)];
  let at = SEGMENT_HEAD_BYTES;
  const ends: number[] = [];
  for (let nth = 1; nth <= count; nth++) {
    const made: JournalWrite = {
      number: nth,
      synced: syncedBy(nth),
      term: 1,
      vote: 'r1.1',
      entries: [entry(nth, 1, 8 * (nth % 9))],
    };
    const encoded = encodeWrite(made, { salt: SALT, at }, hasher);
    for (const part of encoded) at += part.length;
    parts.push(...encoded);
    ends.push(at);
  }
  return { bytes: Uint8Array.from(Buffer.concat(parts)), ends };
}

function recovered(bytes: Uint8Array): number {
  const { journal, lastWrite } = recoverWrites([{ file: 'a', bytes }], hasher);
  expect(journal?.entries.length ?? 0).toBe(lastWrite);
  return lastWrite;
}

describe('recovery: torn', () => {
  const { bytes, ends } = segmentOf(12, (nth) => Math.min(nth - 1, 8));

  it('cut at any byte after the last sync -> the whole writes before it', () => {
    for (let cut = ends[7]!; cut <= bytes.length; cut++) {
      expect(recovered(bytes.slice(0, cut))).toBe(ends.filter((end) => end <= cut).length);
      const zeros = new Uint8Array(bytes.length + 64);
      zeros.set(bytes.subarray(0, cut));
      // A write that ends with zeros may lack them and be whole all the same.
      const isWhole = (end: number): boolean =>
        bytes.subarray(cut, end).every((byte) => byte === 0);
      expect(recovered(zeros)).toBe(ends.filter(isWhole).length);
    }
  });

  it('unsynced writes reached the disk out of order -> ends before the missing one', () => {
    const torn = bytes.slice();
    torn.fill(0, ends[8], ends[9]);
    expect(recovered(torn)).toBe(9);
  });
});

describe('recovery: damage', () => {
  it('any byte before the last sync that was stated changes -> refused, or nothing is lost', () => {
    const { bytes, ends } = segmentOf(12, (nth) => nth - 1);
    const property = fc.property(
      fc.integer({ min: 0, max: ends[10]! - 1 }),
      fc.integer({ min: 1, max: 255 }),
      (at, by) => {
        const damaged = bytes.slice();
        damaged[at]! ^= by;
        let found = 0;
        try {
          found = recovered(damaged);
        } catch (error) {
          expect(error).toMatchObject({ code: 'usage' });
          return;
        }
        expect(found).toBe(12);
      },
    );
    fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it('a message that contains a journal -> is not read as one', () => {
    const inner = segmentOf(5, (nth) => nth + 100).bytes;
    const outer = { number: 1, synced: 0, term: 1, vote: null };
    const holding = { ...entry(1), bytes: inner };
    const head = encodeSegmentHead({ number: 1, salt: 5n }, hasher);
    const place = { salt: 5n, at: SEGMENT_HEAD_BYTES };
    const parts = encodeWrite({ ...outer, entries: [holding] }, place, hasher);
    const bytes = Uint8Array.from(Buffer.concat([head, ...parts]));
    expect(recovered(bytes)).toBe(1);
    expect(recovered(bytes.slice(0, -8))).toBe(0);
  });

  it('any bytes -> a usage error or an empty journal, quickly', () => {
    const property = fc.property(fc.uint8Array({ maxLength: 400 }), (bytes) => {
      const whole = Uint8Array.from([...segmentOf(1, () => 0).bytes, ...bytes]);
      expect(recovered(whole)).toBe(1);
      try {
        expect(recovered(bytes)).toBe(0);
      } catch (error) {
        expect(error).toMatchObject({ code: 'usage' });
      }
    });
    fc.assert(property, { seed: 2, numRuns: 200 });
  });
});

/** A journal of several segments in a folder; each write was synced before the next one. */
async function writtenIn(own: string): Promise<string[]> {
  let synced = (): void => undefined;
  const completed = (): void => {
    synced();
  };
  const options = {
    disk: new FolderDisk(own),
    sync: 'always',
    hasher,
    completed,
    segmentBytesMax: 300,
  } as const;
  const journal = new FileJournal(options);
  journal.recover();
  for (let nth = 1; nth <= 20; nth++) {
    const isSynced = new Promise<void>((resolve) => {
      synced = resolve;
    });
    journal.write(write(nth, [entry(nth)]));
    journal.flush();
    await isSynced;
  }
  journal.close();
  return readdirSync(own).sort();
}

function foundIn(own: string): number {
  const completed = (): void => undefined;
  const journal = new FileJournal({ disk: new FolderDisk(own), sync: null, hasher, completed });
  return journal.recover()?.entries.length ?? 0;
}

describe('recovery: folder', () => {
  it('a journal of format 1 -> read as it was, and continued in the present format', async () => {
    const own = folder();
    cpSync('test/fixtures/journal-1/r1.1', own, { recursive: true });
    const completed = vi.fn();
    const first = new FileJournal({ disk: new FolderDisk(own), sync: 'always', hasher, completed });
    const old = first.recover()!;
    expect(old).toMatchObject({ baseIndex: 0, baseTerm: 0, term: old.entries.at(-1)!.term });
    const store = new Store({ hasher });
    for (const { bytes, count } of old.entries) store.apply(bytes, count);
    expect(store.state()).toEqual({ first: 1, last: 66, messages: 41, deleted: 25 });
    const { index, term } = old.entries.at(-1)!;
    const cuts = [{ index, term, hash: 5n, from: index, commands: null }];
    first.write({ ...write(1, [entry(index + 1, term)], term), cuts });
    first.flush();
    await vi.waitFor(() => expect(completed).toHaveBeenCalledWith(1, null), { timeout: 60_000 });
    first.close();
    const second = new FileJournal({
      disk: new FolderDisk(own),
      sync: 'always',
      hasher,
      completed,
    });
    const found = second.recover()!;
    second.close();
    expect([found.baseIndex, found.entries]).toEqual([index, [entry(index + 1, term)]]);
    expect(found.applied!.flatMap(({ commands }) => commands)).toHaveLength(
      old.entries.filter(({ count }) => count > 0).length,
    );
  });

  it('a journal of format 2 -> its cuts have the membership of the founders', () => {
    const own = folder();
    cpSync('test/fixtures/journal-2', own, { recursive: true });
    const journal = new FileJournal({
      disk: new FolderDisk(own),
      sync: 'always',
      hasher,
      completed: vi.fn(),
    });
    const { applied, entries } = journal.recover()!;
    journal.close();
    expect(applied).toEqual([
      { index: 1, term: 1, hash: 5n, commands: [entry(1)] },
      { index: 9, term: 1, hash: 7n, commands: [{ count: 1, bytes: entry(9).bytes }] },
    ]);
    expect(entries).toEqual([entry(10)]);
  });

  it('a torn tail -> cut from the file, so that the next start does not read it', async () => {
    const own = folder();
    const name = join(own, (await writtenIn(own)).at(-1)!);
    expect(foundIn(own)).toBe(20);
    const { length } = readFileSync(name);
    appendFileSync(name, createBytes(100));
    expect(foundIn(own)).toBe(20);
    expect(readFileSync(name)).toHaveLength(length);
  });

  it('a segment that was made and never written to -> removed', async () => {
    const own = folder();
    const names = await writtenIn(own);
    writeFileSync(join(own, '00000099.log'), new Uint8Array(4_096));
    expect(foundIn(own)).toBe(20);
    expect(readdirSync(own).sort()).toEqual(names);
  });

  it('a segment with data but no head -> kept under another name, each time', async () => {
    const own = folder();
    await writtenIn(own);
    const bytes = Buffer.alloc(1_024).fill(7, 512);
    for (const nth of [1, 2]) {
      writeFileSync(join(own, '00000099.log'), bytes);
      expect(foundIn(own)).toBe(20);
      expect(readFileSync(join(own, `00000099.log.torn-${nth}`))).toEqual(bytes);
    }
  });

  it('a segment is missing, or ends early -> refused, and the folder stays as it was', async () => {
    const own = folder();
    const names = await writtenIn(own);
    expect(names.length).toBeGreaterThan(3);
    const second = join(own, names[1]!);
    truncateSync(second, 200);
    expect(() => foundIn(own)).toThrow(
      /00000002\.log: what followed byte \d+ is damaged or missing/,
    );
    unlinkSync(second);
    expect(() => foundIn(own)).toThrow(
      /00000001\.log: what followed byte \d+ is damaged or missing/,
    );
    expect(readdirSync(own)).toHaveLength(names.length - 1);
  });

  it('a later format, a foreign file -> a one-line error', async () => {
    const own = folder();
    const [first] = await writtenIn(own);
    const file = join(own, first!);
    const bytes = readFileSync(file);
    bytes.writeUInt32LE(4, 8);
    writeFileSync(file, bytes);
    expect(() => foundIn(own)).toThrow(
      `${file}: a later lockstep wrote it (format 4; this one reads 3)`,
    );
    writeFileSync(file, 'hello');
    expect(() => foundIn(own)).toThrow(`${file}: not a journal of lockstep`);
  });
});

function createBytes(count: number): Uint8Array {
  const prng = createPrng(3);
  return Uint8Array.from({ length: count }, () => prng.below('byte', 256));
}
