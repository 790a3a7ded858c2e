import { afterEach, expect, it, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { Ledger } from '../../../src/qualify/ledger.js';
import { Pacing } from '../../../src/qualify/pacing.js';
import type { StreamFaultPlan } from '../../../src/qualify/plan.js';

afterEach(() => vi.useRealTimers());

function streamOf(config: Json, response: Promise<unknown> = Promise.resolve()) {
  const ledger = new Ledger(0);
  const publisher = {
    pausedUntilMs: 0,
    nextSubject: () => 'a',
    publish: async (subject: string, size: number) => {
      const message = ledger.add(subject, size, 0);
      await response;
      return message;
    },
  };
  return { name: 'S', config: { name: 'S', ...config }, origin: null, publisher, ledger };
}

const faultOf = (action: Json, stream = 'S'): StreamFaultPlan =>
  ({ action, streams: [stream] }) as unknown as StreamFaultPlan;

it.each<[kind: string, config: Json, stream: string, messages: number]>([
  ['kill', {}, 'S', 5],
  ['killAll', { num_replicas: 3 }, 'S', 5],
  ['kill', { num_replicas: 3 }, 'S', 0],
  ['kill', { storage: 'memory' }, 'S', 0],
  ['kill', { persist_mode: 'async' }, 'S', 0],
  ['kill', {}, 'OTHER', 0],
  ['stop', {}, 'S', 0],
])('before %s with %j of %s come %i messages', async (kind, config, name, messages) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const stream = streamOf(config);
  await new Pacing([stream]).beforeKill(faultOf({ kind }, name));
  expect(stream.ledger.messages).toHaveLength(messages);
});

it('a queue that is being emptied gets none', async () => {
  const stream = streamOf({});
  stream.publisher.pausedUntilMs = Infinity;
  await new Pacing([stream]).beforeKill(faultOf({ kind: 'kill' }));
  expect(stream.ledger.messages).toEqual([]);
});

it('a kill does not wait for a stream that gives no response, but the end of the faults does', async () => {
  let respond = (): void => undefined;
  const stream = streamOf({}, new Promise<void>((resolve) => (respond = resolve)));
  const [pacing, onEnd] = [new Pacing([stream]), vi.fn()];
  await pacing.beforeKill(faultOf({ kind: 'kill' }));
  const ended = pacing[Symbol.asyncDispose]().then(onEnd);
  await new Promise(setImmediate);
  expect([stream.ledger.messages.length, onEnd.mock.calls.length]).toEqual([1, 0]);
  respond();
  await ended;
});

it.each<[action: Json, replicas: number, untilMs: number]>([
  [{ kind: 'partition', forMs: 10_000 }, 3, 3_500],
  [{ kind: 'partition', forMs: null }, 5, 3_500],
  [{ kind: 'partition', forMs: 9_999 }, 3, 0],
  [{ kind: 'partition', forMs: 10_000 }, 1, 0],
  [{ kind: 'freeze', forMs: 10_000 }, 3, 0],
])('in %j the load of %i replicas pauses until %i ms', (action, replicas, untilMs) => {
  vi.useFakeTimers({ now: 0 });
  const stream = streamOf({ num_replicas: replicas });
  new Pacing([stream]).inPartition(faultOf(action));
  vi.advanceTimersByTime(999);
  expect(stream.publisher.pausedUntilMs).toBe(0);
  vi.advanceTimersByTime(1);
  expect(stream.publisher.pausedUntilMs).toBe(untilMs);
});
