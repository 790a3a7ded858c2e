import type { LinkConditions, MessageFault } from '../../../../src/scenario/sim-block.js';
import { describe, expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { EventQueue } from '../../../../src/drivers/sim/event-queue.js';
import { CALM } from '../../../../src/drivers/sim/conditions.js';
import { SimLink } from '../../../../src/drivers/sim/link.js';

interface Carried {
  readonly came: readonly string[];
  readonly fates: readonly MessageFault[];
}

/** Twenty messages, one each 10 us; when which of them arrived, and what did not. */
function carry(conditions: Partial<LinkConditions>, given: readonly MessageFault[] = []): Carried {
  const eventQueue = new EventQueue();
  const came: string[] = [];
  const fates: MessageFault[] = [];
  const link = new SimLink<number>(
    eventQueue,
    createPrng(4),
    { ...CALM.peers, ...conditions },
    {
      copy: (value) => value,
      deliver: (value) => void came.push(`${eventQueue.nowUs} ${value}`),
      dropped: (value, why) => void came.push(`${eventQueue.nowUs} ${value} ${why}`),
    },
    { name: 'r1 to r2', given, onFate: (fate) => fates.push(fate) },
  );
  for (let value = 1; value <= 20; value++) {
    eventQueue.runUntil(value * 10);
    link.send(value, eventQueue.nowUs);
  }
  eventQueue.runUntil(1_000_000);
  return { came, fates };
}

const UNFAITHFUL = {
  lossPerMille: 200,
  duplicatePerMille: 300,
  reorderPerMille: 300,
  reorderMaxUs: 700,
};

describe('sim: fates', () => {
  it('recorded fates, replayed on links that draw nothing -> the same deliveries and times', () => {
    const drawn = carry(UNFAITHFUL);
    expect(new Set(drawn.fates.map(({ fate }) => fate))).toEqual(
      new Set(['lost', 'doubled', 'overtaken']),
    );
    expect(carry({}, drawn.fates)).toEqual(drawn);
  });

  it('each kind strikes the message that it names, and no other', () => {
    const fixed = { delayMinUs: 1, delayMaxUs: 1 };
    const given: MessageFault[] = [
      { link: 'r1 to r2', nth: 2, fate: 'lost', byUs: 0 },
      { link: 'r1 to r2', nth: 3, fate: 'doubled', byUs: 5 },
      { link: 'r1 to r2', nth: 19, fate: 'overtaken', byUs: 20 },
      { link: 'r2 to r1', nth: 7, fate: 'lost', byUs: 0 },
    ];
    const { came, fates } = carry(fixed, given);
    const inOrder = Array.from({ length: 15 }, (_, at) => `${(at + 4) * 10 + 1} ${at + 4}`);
    expect(came).toEqual([
      ...['11 1', '20 2 lost', '31 3', '36 3'],
      ...inOrder,
      ...['201 20', '211 19'],
    ]);
    expect(fates).toEqual(given.slice(0, 3));
  });
});
