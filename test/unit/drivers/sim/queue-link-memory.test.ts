import type { LinkConditions } from '../../../../src/scenario/sim-block.js';
import { describe, expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import type { Entry } from '../../../../src/core/raft/types.js';
import { EventQueue } from '../../../../src/drivers/sim/event-queue.js';
import { CALM } from '../../../../src/drivers/sim/conditions.js';
import { copyFrame, copyMessage } from '../../../../src/drivers/sim/copies.js';
import { SimLink } from '../../../../src/drivers/sim/link.js';
import { SimMemory } from '../../../../src/drivers/sim/memory.js';

describe('sim: event queue', () => {
  it('events run by time, then in order of entry; the clock shows the time of each', () => {
    const eventQueue = new EventQueue();
    const happened: string[] = [];
    const note = (name: string) => () => happened.push(`${name} ${eventQueue.nowUs}`);
    for (const [name, atUs] of [
      ['c', 30],
      ['a', 10],
      ['b', 20],
      ['a again', 10],
    ] as const) {
      eventQueue.at(atUs, note(name));
    }
    eventQueue.at(20, () => {
      eventQueue.at(5, note('past'));
      eventQueue.after(5, note('later'));
    });
    eventQueue.at(41, note('not yet'));
    eventQueue.runUntil(40);
    expect(happened).toEqual(['a 10', 'a again 10', 'b 20', 'past 20', 'later 25', 'c 30']);
    expect([eventQueue.nowUs, eventQueue.nowMs, eventQueue.happened]).toEqual([40, 0.04, 7]);
  });

  it('a thousand moments in any order come out sorted', () => {
    const eventQueue = new EventQueue();
    const prng = createPrng(3);
    const came: number[] = [];
    for (let count = 0; count < 1_000; count++) {
      const atUs = prng.below('at', 300);
      eventQueue.at(atUs, () => came.push(atUs));
    }
    eventQueue.runUntil(300);
    expect(came).toHaveLength(1_000);
    expect(came).toEqual([...came].sort((a, b) => a - b));
  });
});

describe('sim: link', () => {
  function carried(change: Partial<LinkConditions>): number[] {
    const eventQueue = new EventQueue();
    const came: number[] = [];
    const ends = {
      copy: (value: number) => value,
      deliver: (value: number) => void came.push(value),
    };
    const link = new SimLink(eventQueue, createPrng(1), { ...CALM.peers, ...change }, ends);
    for (let value = 0; value < 200; value++) link.send(value, value);
    eventQueue.runUntil(1_000_000);
    return came;
  }
  const all = Array.from({ length: 200 }, (_, at) => at);

  it('calm: everything once, in order', () => {
    expect(carried({})).toEqual(all);
  });

  it('loss takes some, duplication doubles some, reordering changes the order alone', () => {
    const lost = carried({ lossPerMille: 200 });
    expect(lost.length).toBeLessThan(200);
    expect(lost.length).toBeGreaterThan(100);
    const doubled = carried({ duplicatePerMille: 200 });
    expect(doubled.length).toBeGreaterThan(200);
    expect([...new Set(doubled)]).toEqual(all);
    const reordered = carried({ reorderPerMille: 200, reorderMaxUs: 500 });
    expect(reordered).not.toEqual(all);
    expect([...reordered].sort((a, b) => a - b)).toEqual(all);
  });

  it('a cut also loses messages in flight; mended, the link carries again', () => {
    const eventQueue = new EventQueue();
    const came: string[] = [];
    const ends = { copy: (text: string) => text, deliver: (text: string) => void came.push(text) };
    const link = new SimLink(eventQueue, createPrng(1), CALM.peers, ends);
    link.send('under way', 0);
    link.cut = true;
    link.send('cut off', 0);
    eventQueue.runUntil(1_000);
    link.cut = false;
    link.send('mended', eventQueue.nowUs);
    eventQueue.runUntil(2_000);
    expect(came).toEqual(['mended']);
  });

  it('bytes are copied at the crossing: no two ends share memory', () => {
    const bytes = Uint8Array.of(1, 2, 3);
    const entry: Entry = { term: 1, index: 1, kind: 'batch', count: 1, bytes };
    const memory = new SimMemory();
    const message = copyMessage(
      {
        type: 'append',
        from: 'r1.1',
        to: 'r2.1',
        term: 1,
        prevIndex: 0,
        prevTerm: 0,
        commit: 0,
        released: 0,
        entries: [entry],
      },
      memory,
    );
    const opening = { member: 'r1.1', term: 1, generation: 1 };
    const head = { type: 'deliver', opening, deliverySeq: 1, count: 1, pending: 0 } as const;
    const frame = copyFrame({ ...head, bytes }, memory);
    bytes.fill(9);
    opening.term = 7;
    expect(message).toMatchObject({ entries: [{ bytes: Uint8Array.of(1, 2, 3) }] });
    expect(frame).toMatchObject({ opening: { term: 1 }, bytes: Uint8Array.of(1, 2, 3) });
  });
});

describe('sim: memory', () => {
  it('copies: equal, at multiples of 8, never side by side, whatever their size', () => {
    const memory = new SimMemory();
    const sizes = [1, 8, 13, 0, 4_096, 8_192, 8_193, 24];
    const sources = sizes.map((size, at) => new Uint8Array(size).fill(at + 1));
    const copies: Uint8Array[] = [];
    for (let round = 0; round < 3; round++) {
      for (const source of sources) copies.push(memory.copy(source));
    }
    expect(copies).toEqual([...sources, ...sources, ...sources]);
    const filled = copies.filter(({ length }) => length > 0);
    expect(filled.every(({ byteOffset }) => byteOffset % 8 === 0)).toBe(true);
    const touching = filled.filter((copy) =>
      filled.some(
        (other) =>
          other.buffer === copy.buffer && other.byteOffset === copy.byteOffset + copy.length,
      ),
    );
    expect(touching).toEqual([]);
    expect(new Set(filled.map(({ buffer }) => buffer)).size).toBeLessThan(filled.length);
  });

  it('copies: overwriting one changes neither the others nor the source', () => {
    const memory = new SimMemory();
    const source = Uint8Array.of(1, 2, 3);
    const [one, other] = [memory.copy(source), memory.copy(source)];
    one.fill(9);
    expect([source, one, other]).toEqual([
      Uint8Array.of(1, 2, 3),
      Uint8Array.of(9, 9, 9),
      Uint8Array.of(1, 2, 3),
    ]);
  });
});
