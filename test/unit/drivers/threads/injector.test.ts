import { expect, it } from 'vitest';
import { FaultBudget } from '../../../../src/run/faults/budget.js';
import type { ClusterEvent } from '../../../../src/run/driver.js';
import { monotonicMs } from '../../../../src/drivers/threads/clock.js';
import { SharedConditions } from '../../../../src/drivers/threads/conditions.js';
import { Injector, type InjectorOptions } from '../../../../src/drivers/threads/injector.js';
import type { ReplicaHandle } from '../../../../src/drivers/threads/replica-handle.js';
import { planOf } from '../../../support/threads/runs.js';

interface Stage {
  readonly injector: Injector;
  readonly replicas: readonly ReplicaHandle[];
  readonly conditions: SharedConditions;
  readonly events: readonly ClusterEvent[];
}

/** Threads that report only what a test reports for them. */
function stage(...faults: readonly object[]): Stage {
  const plan = planOf({ origin: { synthetic: { messages: 10 } }, faults });
  const events: ClusterEvent[] = [];
  const worker = { call: () => Promise.resolve(null) };
  const replicas = ['r1', 'r2', 'r3'].map((slot) => {
    const handle = {
      slot,
      worker,
      alive: true,
      ending: null,
      frozen: 0,
      thawedMs: 0,
    };
    return handle as unknown as ReplicaHandle;
  });
  const conditions = new SharedConditions(7);
  const injector = new Injector({
    plan,
    replicas,
    budget: FaultBudget.ofPlan(plan),
    runsOut: false,
    keepsJournals: true,
    onEvent: (event) => events.push(event),
    conditions,
    roster: {} as unknown as InjectorOptions['roster'],
    origin: worker as unknown as InjectorOptions['origin'],
  });
  return { injector, replicas, conditions, events };
}

it('a freeze is reported with the times of its thread, not when it is ordered', async () => {
  const { injector, replicas, events } = stage({ freeze: 'r2', at: '0ms', for: '1ms' });
  const injected = injector.inject(0);
  await new Promise(setImmediate);
  expect(events).toEqual([]);
  injector.replicaReported({ kind: 'fault', at: 0, state: 'confirmed', atMs: 640 });
  expect(await injected).toBe(true);
  expect(replicas.map(({ frozen }) => frozen)).toEqual([0, 1, 0]);
  injector.replicaReported({ kind: 'fault', at: 0, state: 'healed', atMs: 641 });
  expect(events).toMatchObject([
    { state: 'installed', atMs: 640 },
    { state: 'healed', slot: 'r2', atMs: 641 },
  ]);
  expect(replicas.map(({ frozen }) => frozen)).toEqual([0, 0, 0]);
  expect(replicas[1]!.thawedMs).toBeGreaterThan(0);
});

it('an order whose thread exits first is not reported, and releases its budget', async () => {
  const { injector, events } = stage(
    { freeze: 'r2', at: '0ms' },
    { partition: 'isolate:r3', at: '0ms' },
  );
  const injected = injector.inject(0);
  injector.exited('r2');
  expect(await injected).toBe(false);
  await injector.inject(1);
  expect(events).toMatchObject([{ id: 'faults[1]', state: 'installed' }]);
  injector.close();
});

it.each([
  ['a slow disk', { slowDisk: 'r2' }],
  ['a full disk', { diskFull: 'r2' }],
  ['losses on links', { link: 'isolate:r2', loss: 0.5 }],
])('%s: touched something if it struck before its end', async (_, fault) => {
  const { injector, conditions, events } = stage(
    { ...fault, id: 'idle', at: '0ms', for: '1ms' },
    { ...fault, id: 'busy', at: '0ms', for: '1h' },
  );
  const inject = (at: number): Promise<boolean> => {
    const injected = injector.inject(at);
    injector.replicaReported({ kind: 'fault', at, state: 'confirmed', atMs: monotonicMs() });
    return injected;
  };
  await inject(0);
  await expect.poll(() => events).toMatchObject([{ state: 'installed' }, { state: 'healed' }]);
  await inject(1);
  const touched = (): unknown => ['idle', 'busy'].map((id) => injector.touched(id));
  expect(touched()).toEqual([false, false]);
  conditions.diskHit(1);
  conditions.linkHit({ from: 0, to: 1 });
  expect(touched()).toEqual([false, true]);
  injector.close();
});

it('a delay affects every message, so none is counted', async () => {
  const { injector } = stage({ link: 'all', id: 'late', latency: '1ms', at: '0ms', for: '1h' });
  await injector.inject(0);
  expect(injector.touched('late')).toBeNull();
  injector.close();
});
