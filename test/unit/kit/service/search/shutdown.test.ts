import { expect, it, vi } from 'vitest';
import {
  metMessages,
  stopAmidMessages,
} from '../../../../../src/kit/service/search/effects/shutdown.js';
import { Gate } from '../../../../../src/kit/service/search/gate.js';
import { proved } from '../../../../../src/kit/service/search/injection.js';
import type { Destination } from '../../../../../src/kit/service/test-parts.js';
import { deliveryOf } from '../../../../support/nats/steps.js';

const SPARSE = 'a message in each step of the shutdown of shop (some came 100 ms or more apart)';
const LATE = 'a message at the end of the shutdown of shop (the test had no further one ready)';

it('messages that a sibling can have taken prove nothing', () => {
  const shutdown = { sent: 2, lacking: 0, gapMs: 30, mayBePassedBy: true } as never;
  expect(metMessages(proved('it ended'), shutdown, 'shop')).toMatchObject({
    tested: [],
    notTested: [expect.stringContaining('perhaps because another instance did')],
  });
});

it.each([
  [2, 0, 30, []],
  [6, 0, 810, [SPARSE]],
  [0, 0, 30, ['a message that arrives during the shutdown of shop']],
  [2, 4, 30, [LATE]],
  [6, 1, 810, [SPARSE, LATE]],
])(
  'a shutdown met %i messages, lacked %i, and had a gap of %i ms',
  (sent, lacking, gapMs, texts) => {
    const shutdown = { sent, lacking, gapMs } as never;
    expect(metMessages(proved('it ended'), shutdown, 'shop').notTested).toEqual(texts);
  },
);

it.each([
  ['in.a', 'IN', 0],
  ['first', 'OTHER', 0],
  ['first', 'IN', 1],
])(
  'after messages on %s, one is passed on to %s during a shutdown: %i',
  async (subject, stream, sent) => {
    const steps = [deliveryOf(1)];
    const gate = new Gate();
    gate.close();
    void gate.pass(true, { stream: 'OTHER', subject: 'other' });
    const interrupt = async (_: string, whileDown: () => Promise<void>): Promise<number> => {
      await vi.waitUntil(() => gate.waiting === 0, 10_000);
      steps.push({ ...deliveryOf(2, 'in.a', 'relay'), kind: 'publishAck', stream });
      await whileDown();
      return Date.now();
    };
    const observer = { connections: [], process: { inHand: { isBusy: false } } };
    const service = { name: 'shop', proxies: { observer }, interrupt };
    const parts = { traffic: { steps, sends: [subject] } };
    const on = { service, services: [service], gate, parts, step: null, message: null };
    const rules = {
      isKept: () => true,
      sources: [(to: Destination | null) => to?.stream === 'IN'],
    };
    expect(await stopAmidMessages(Promise.resolve(rules), on as never)).toMatchObject({ sent });
  },
);
