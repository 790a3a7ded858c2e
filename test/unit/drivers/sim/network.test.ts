/** What a fault does to links, and which directions the shapes of the network cut. */
import { describe, expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import {
  cutsOfShape,
  SHAPE_MEMBERS_MIN,
  type Cut,
} from '../../../../src/scenario/faults/topologies.js';
import { EventQueue } from '../../../../src/drivers/sim/event-queue.js';
import { CALM } from '../../../../src/drivers/sim/conditions.js';
import { SimLink } from '../../../../src/drivers/sim/link.js';

interface Stage {
  readonly eventQueue: EventQueue;
  readonly link: SimLink<string>;
  /** What arrived, with its moment in microseconds. */
  readonly came: string[];
}

function stage(): Stage {
  const eventQueue = new EventQueue();
  const came: string[] = [];
  const link = new SimLink<string>(eventQueue, createPrng(1), CALM.peers, {
    copy: (text) => text,
    deliver: (text) => void came.push(`${text} ${eventQueue.nowUs}`),
  });
  return { eventQueue, link, came };
}

describe('sim: link: clog', () => {
  it('holds pending and new messages, then releases them at once, in order', () => {
    const { eventQueue, link, came } = stage();
    link.send('under way', 0);
    link.clog(5_000);
    link.clog(4_000);
    for (const [at, text] of ['one', 'two', 'three'].entries()) link.send(text, at * 1_000);
    eventQueue.runUntil(4_999);
    expect(came).toEqual([]);
    eventQueue.runUntil(5_000);
    expect(came).toEqual(['under way 5000', 'one 5000', 'two 5000', 'three 5000']);
    expect(link.faults).toBe(0);
  });

  it('a cut of a clogged link loses the held messages', () => {
    const { eventQueue, link, came } = stage();
    link.clog(5_000);
    link.send('held', 0);
    eventQueue.runUntil(1_000);
    link.cut = true;
    eventQueue.runUntil(6_000);
    expect(came).toEqual([]);
  });

  it('mended, it holds no new message; held messages arrive at their time', () => {
    const { eventQueue, link, came } = stage();
    link.clog(5_000);
    link.send('held', 0);
    eventQueue.runUntil(1_000);
    link.mend(CALM.peers);
    link.send('new', eventQueue.nowUs);
    eventQueue.runUntil(6_000);
    expect(came.map((text) => text.split(' ')[0])).toEqual(['new', 'held']);
    expect(came[1]).toBe('held 5000');
    expect(link.faults).toBe(1);
  });
});

describe('sim: link: echo', () => {
  it('the next messages come again much later, without delaying others', () => {
    const { eventQueue, link, came } = stage();
    link.echo(2, 500_000);
    for (const text of ['one', 'two', 'three']) link.send(text, 0);
    eventQueue.runUntil(1_000);
    expect(came.map((text) => text.split(' ')[0])).toEqual(['one', 'two', 'three']);
    eventQueue.runUntil(600_000);
    expect(
      came
        .slice(3)
        .map((text) => text.split(' ')[0])
        .sort(),
    ).toEqual(['one', 'two']);
    expect(came.slice(3).every((text) => Number(text.split(' ')[1]) >= 500_000)).toBe(true);
  });
});

/** Who sees whom: for each member the others that it exchanges messages with. */
function seen(cuts: readonly Cut[], members: number): string[] {
  const cut = new Set(cuts.map(([from, to]) => `${from} ${to}`));
  const all = Array.from({ length: members }, (_, at) => at);
  return all.map((from) =>
    all
      .filter((to) => to !== from && !cut.has(`${from} ${to}`) && !cut.has(`${to} ${from}`))
      .join(''),
  );
}

describe('sim: shapes', () => {
  it('spurs of five: 1, 2 and 3 see each other, 4 only 2 and 5 only 3', () => {
    expect(seen(cutsOfShape('spurs', 5, 0), 5)).toEqual(['12', '023', '014', '1', '2']);
    expect(seen(cutsOfShape('spurs', 7, 0), 7).slice(5)).toEqual(['1', '2']);
  });

  it('bridge: one member sees both halves', () => {
    expect(seen(cutsOfShape('bridge', 3, 0), 3)).toEqual(['1', '02', '1']);
    expect(seen(cutsOfShape('bridge', 5, 0), 5)).toEqual(['12', '02', '0134', '24', '23']);
  });

  it.each([4, 5, 6, 7])('ring of %i: everybody sees a majority, no two the same', (members) => {
    const sights = seen(cutsOfShape('ring', members, 0), members);
    const whole = sights.map((others, at) =>
      Array.from(others + String(at))
        .sort()
        .join(''),
    );
    expect(whole.every((sight) => sight.length * 2 > members)).toBe(true);
    expect(new Set(whole).size).toBe(members);
  });

  it('every shape cuts something from its least members on, wherever it is turned', () => {
    for (const shape of ['ring', 'bridge', 'spurs'] as const) {
      const members = SHAPE_MEMBERS_MIN[shape];
      const counts = Array.from(
        { length: members },
        (_, shift) => cutsOfShape(shape, members, shift).length,
      );
      expect(new Set(counts).size).toBe(1);
      expect(counts[0]).toBeGreaterThan(0);
    }
  });
});
