import { expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { throughFaults } from '../../../src/bench/through-faults.js';
import type { Plan } from '../../../src/scenario/types.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';

it('beside servers, threads have their waits, and the load outlasts their elections', async () => {
  const plans: Plan[] = [];
  const driver = { ...threadsDriver, check: (plan: Plan) => void plans.push(plan) };
  const span = { warmUpMs: 0, beforeMs: 1_000, loadMs: 4_000 };
  throughFaults(
    { replicas: 3, rate: 10, size: 1 },
    { ...span, isBesideServers: true, outlastsElection: true },
    { driver, hasher: await loadHasher() },
  );
  expect(plans).toMatchObject(
    [40, 160, 160, 160, 40].map((messages) => ({ timeScale: 1, origin: { messages } })),
  );
});
