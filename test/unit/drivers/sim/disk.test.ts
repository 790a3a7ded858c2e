/** What a disk of the simulation keeps, and what of it a crash leaves. */
import { describe, expect, it } from 'vitest';

import type { Entry, Persist } from '../../../../src/core/raft/types.js';
import { EventQueue } from '../../../../src/drivers/sim/event-queue.js';
import type { SimDisk } from '../../../../src/drivers/sim/disk.js';

import { createDisk } from '../../../support/sim/disk.js';

describe('sim: disk', () => {
  function entryOf(index: number, term: number): Entry {
    return { term, index, kind: 'batch', count: 1, bytes: Uint8Array.of(index) };
  }

  function writeOf(ticket: number, term: number, ...entries: Entry[]): Persist {
    return { ticket, term, vote: 'r1.1', entries };
  }

  function stage(seed = 1): {
    eventQueue: EventQueue;
    disk: SimDisk;
    ended: string[];
    write: (write: Persist) => void;
  } {
    const eventQueue = new EventQueue();
    const disk = createDisk(eventQueue, seed);
    const ended: string[] = [];
    const write = (persist: Persist): void => {
      disk.write(persist, eventQueue.nowUs, (ticket, error) => {
        ended.push(`${ticket} ${error?.code ?? 'durable'}`);
      });
      disk.flush();
    };
    return { eventQueue, disk, ended, write };
  }

  it('writes take time and complete in order; the written log is ahead of the durable one', () => {
    const { eventQueue, disk, ended, write } = stage();
    expect(disk.recover()).toBeNull();
    write(writeOf(1, 1, entryOf(1, 1), entryOf(2, 1)));
    write(writeOf(2, 2, entryOf(2, 2)));
    expect([ended, disk.lastIndex, disk.written.lastIndex]).toEqual([[], 0, 2]);
    expect([disk.written.termAt(1), disk.written.termAt(2)]).toEqual([1, 2]);
    eventQueue.runUntil(1_000);
    expect(ended).toEqual(['1 durable', '2 durable']);
    disk.crash();
    expect(disk.recover()).toEqual({
      term: 2,
      vote: 'r1.1',
      baseIndex: 0,
      baseTerm: 0,
      entries: [entryOf(1, 1), entryOf(2, 2)],
    });
  });

  it('slowed down twice: the end of one leaves the other', () => {
    const { eventQueue, disk, ended, write } = stage();
    const first = disk.slowDown({ writeMinUs: 5_000, writeMaxUs: 5_000 });
    const second = disk.slowDown({ writeMinUs: 9_000, writeMaxUs: 9_000 });
    first();
    write(writeOf(1, 1, entryOf(1, 1)));
    eventQueue.runUntil(8_999);
    expect(ended).toEqual([]);
    eventQueue.runUntil(9_000);
    second();
    write(writeOf(2, 1, entryOf(2, 1)));
    eventQueue.runUntil(9_100);
    expect(ended).toEqual(['1 durable', '2 durable']);
  });

  it('full: writes wait for room, in order, also after a restart', () => {
    const { eventQueue, disk, ended, write } = stage();
    disk.fill();
    write(writeOf(1, 1, entryOf(1, 1)));
    eventQueue.runUntil(1_000);
    disk.crash();
    expect([ended, disk.recover()]).toEqual([[], null]);
    write(writeOf(2, 2, entryOf(1, 2)));
    write(writeOf(3, 2, entryOf(2, 2)));
    eventQueue.runUntil(2_000);
    expect(ended).toEqual([]);
    disk.makeRoom();
    expect([ended, disk.lastIndex]).toEqual([['2 durable', '3 durable'], 2]);
  });

  it('one write fails: later writes succeed and leave a hole', () => {
    const { eventQueue, disk, ended, write } = stage();
    write(writeOf(1, 1, entryOf(1, 1)));
    eventQueue.runUntil(1_000);
    disk.failure = 'once';
    write(writeOf(2, 1, entryOf(2, 1)));
    write(writeOf(3, 1, entryOf(3, 1)));
    eventQueue.runUntil(2_000);
    expect(ended).toEqual(['1 durable', '2 writeFailed', '3 durable']);
    disk.crash();
    expect(disk.lastIndex).toBe(1);
  });

  it('torn: struck in the middle of the next write of entries, which is found torn', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const { eventQueue, disk, ended, write } = stage(seed);
      let strikes = 0;
      disk.tearNext(() => {
        strikes++;
        disk.crash();
      });
      write(writeOf(1, 1));
      eventQueue.runUntil(200);
      expect([strikes, ended]).toEqual([0, ['1 durable']]);
      write(writeOf(2, 1, entryOf(1, 1), entryOf(2, 1)));
      eventQueue.runUntil(1_000);
      expect([strikes, ended, disk.torn]).toEqual([1, ['1 durable'], 1]);
      expect(disk.recover()!.entries).toEqual([]);
    }
  });

  it('torn: called off, even in the middle of the write, nothing strikes', () => {
    const { eventQueue, disk, ended, write } = stage();
    disk.tearNext(() => disk.crash());
    write(writeOf(1, 1, entryOf(1, 1)));
    disk.tearNext(null);
    eventQueue.runUntil(1_000);
    expect([ended, disk.torn, disk.lastIndex]).toEqual([['1 durable'], 0, 1]);
  });

  it('a crash keeps completed writes, may lose pending ones, and completes nothing', () => {
    const kept = new Set<number>();
    for (let seed = 1; seed <= 20; seed++) {
      const { eventQueue, disk, ended, write } = stage(seed);
      write(writeOf(1, 1, entryOf(1, 1)));
      eventQueue.runUntil(200);
      write(writeOf(2, 1, entryOf(2, 1)));
      write(writeOf(3, 1, entryOf(3, 1)));
      disk.crash();
      eventQueue.runUntil(1_000);
      expect(ended).toEqual(['1 durable']);
      expect(disk.written.lastIndex).toBe(disk.lastIndex);
      kept.add(disk.lastIndex);
    }
    expect([...kept].sort()).toEqual([1, 2, 3]);
  });

  it('a disk that refuses writes fails each until its member restarts, and holds none of them', () => {
    const { eventQueue, disk, ended, write } = stage();
    disk.failure = 'write';
    write(writeOf(1, 1, entryOf(1, 1)));
    write(writeOf(2, 1, entryOf(2, 1)));
    eventQueue.runUntil(1_000);
    expect(ended).toEqual(['1 writeFailed', '2 writeFailed']);
    expect(disk.recover()).toBeNull();
    disk.crash();
    expect(disk.recover()).toBeNull();
    write(writeOf(1, 1, entryOf(1, 1)));
    eventQueue.runUntil(2_000);
    expect(ended.at(-1)).toBe('1 durable');
  });

  it('a failed sync: the journal removes what the sync covered', () => {
    const kept = new Set<number>();
    for (let seed = 1; seed <= 30; seed++) {
      const { eventQueue, disk, ended, write } = stage(seed);
      write(writeOf(1, 1, entryOf(1, 1)));
      eventQueue.runUntil(1_000);
      disk.failure = 'sync';
      write(writeOf(2, 1, entryOf(2, 1)));
      write(writeOf(3, 1, entryOf(3, 1)));
      eventQueue.runUntil(2_000);
      expect(ended).toEqual(['1 durable', '2 writeFailed', '3 writeFailed']);
      disk.crash();
      kept.add(disk.lastIndex);
    }
    expect([...kept]).toEqual([1]);
  });

  it('recovery drops a torn write whole, and later writes that reached the disk before it', () => {
    const kept = new Set<string>();
    for (let seed = 1; seed <= 60; seed++) {
      const { eventQueue, disk, write } = stage(seed);
      write(writeOf(1, 1, entryOf(1, 1), entryOf(2, 1), entryOf(3, 1)));
      eventQueue.runUntil(1_000);
      write({ ...writeOf(2, 2, entryOf(2, 2), entryOf(3, 2)), vote: 'r2.1' });
      write({ ...writeOf(3, 2, entryOf(4, 2)), vote: 'r2.1' });
      disk.crash();
      const { term, vote, entries } = disk.recover()!;
      kept.add(`${term} ${vote}: ${entries.map((entry) => entry.term).join(' ')} ${disk.torn}`);
    }
    expect([...kept].sort()).toEqual([
      '1 r1.1: 1 1 1 0',
      '1 r1.1: 1 1 1 1',
      '2 r2.1: 1 2 2 0',
      '2 r2.1: 1 2 2 1',
      '2 r2.1: 1 2 2 2 0',
    ]);
  });
});
