import { expect, it } from 'vitest';
import { Drains } from '../../../src/qualify/drains.js';
import type { StreamFaultPlan } from '../../../src/qualify/plan.js';
import { EMPTY_RESTART } from '../../../src/qualify/untested.js';

const KILL = { action: { kind: 'kill' } } as StreamFaultPlan;
const STOP = { action: { kind: 'stop', isLameDuck: false } } as StreamFaultPlan;
const LAME_DUCK = { action: { kind: 'stop', isLameDuck: true } } as StreamFaultPlan;

/** A work queue on n1, whose latest message is `seq`. */
function queueWith(
  report: object,
  seq: number | null,
  faults = [KILL],
  backlog: object | null = null,
) {
  const queue = {
    name: 'Q',
    config: { name: 'Q', retention: 'workqueue' },
    backlog,
    untested: [] as string[],
    ledger: { messages: [{ seq }] },
    publisher: { pausedUntilMs: 0 },
    consumers: [{ worker: { isCareful: false } }],
  };
  const monitor = {
    refresh: () => Promise.resolve(),
    copiesOf: () => new Map([['n1', report]]),
    holdersOf: () => ['n1'],
  };
  return { queue, drains: new Drains([queue as never], faults, monitor as never) };
}

it.concurrent.each([
  [{ messages: 0, last: 7 }, 7, []],
  [{ messages: 1, last: 7 }, 7, [EMPTY_RESTART]],
  [{ messages: 0, last: 6 }, 7, [EMPTY_RESTART]],
  [{ messages: 0, last: 7 }, null, [EMPTY_RESTART]],
])('a kill after the report %j and the message %s leaves %j', async (report, seq, untested) => {
  const { queue, drains } = queueWith(report, seq);
  await drains.before(KILL);
  expect([queue.publisher.pausedUntilMs > 0, queue.consumers]).toEqual([
    true,
    [{ worker: { isCareful: true } }],
  ]);
  drains.noteExit('n1', KILL);
  expect(queue.publisher.pausedUntilMs).toBeLessThanOrEqual(Date.now());
  expect([queue.untested, queue.consumers]).toEqual([untested, [{ worker: { isCareful: false } }]]);
});

it('an exit proves nothing for a queue on another server, or once its load has gone on', async () => {
  const { queue, drains } = queueWith({ messages: 0, last: 7 }, 7);
  await drains.before(KILL);
  drains.noteExit('n2', KILL);
  expect([queue.untested, queue.consumers]).toEqual([
    [EMPTY_RESTART],
    [{ worker: { isCareful: true } }],
  ]);
  queue.publisher.pausedUntilMs = 0;
  drains.noteExit('n1', KILL);
  expect(queue.untested).toEqual([EMPTY_RESTART]);
});

it.each([
  ['a lame duck', LAME_DUCK, null],
  ['a backlog', KILL, {}],
])('with %s, a queue is not drained', async (_, fault, backlog) => {
  const { queue, drains } = queueWith({ messages: 0, last: 7 }, 7, [fault], backlog);
  await drains.before(fault);
  expect(queue).toMatchObject({
    untested: [EMPTY_RESTART],
    publisher: { pausedUntilMs: 0 },
    consumers: [{ worker: { isCareful: false } }],
  });
});

it.each([
  [0, []],
  [1, [EMPTY_RESTART]],
])('a stop proves nothing for a kill that meets %i messages', async (messages, untested) => {
  const report = { messages: 0, last: 7 };
  const { queue, drains } = queueWith(report, 7, [STOP, KILL]);
  await drains.before(STOP);
  drains.noteExit('n1', STOP);
  expect(queue.consumers).toEqual([{ worker: { isCareful: true } }]);
  report.messages = messages;
  await drains.before(KILL);
  drains.noteExit('n1', KILL);
  expect([queue.untested, queue.consumers]).toEqual([untested, [{ worker: { isCareful: false } }]]);
});
