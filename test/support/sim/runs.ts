/** Plans and runs for the suites on virtual time. */
import { readFileSync } from 'node:fs';
import { loadHasher } from '../../../src/base/hasher.js';
import type { ClusterEvent } from '../../../src/run/driver.js';
import { parseScenario, planScenario, withSeed } from '../../../src/scenario/parse.js';
import { play, type PlayResult } from '../../../src/run/play.js';
import type { Plan } from '../../../src/scenario/types.js';
import type { Scenario } from '../../../src/scenario/schema.js';
import { simDriver } from '../../../src/drivers/sim/driver.js';
import type { HealedPlan } from '../../../src/drivers/sim/healed/plan.js';
import { drawnPlan, playPlan } from '../../../src/sweep/seeds.js';
import { bodyOf, encodeEvent } from '../../../src/run/events.js';
import type { RunObserver } from '../../../src/sweep/trace.js';
import type { SeedReport } from '../../../src/run/seed-report.js';
import type { WorldObservers } from '../../../src/drivers/sim/observers.js';

export const hasher = await loadHasher();

const read = (path: string): string => readFileSync(path, 'utf8');

export function planOf(scenario: Record<string, unknown>): Plan {
  return planScenario({ version: 1, name: 'a test', ...scenario }, 'test', read);
}

export function planFile(path: string, seed = 1): Plan {
  return withSeed(parseScenario(read(path), path, read), seed);
}

export interface Played extends PlayResult {
  readonly events: readonly ClusterEvent[];
  /** Every event as a line of the event stream. */
  readonly lines: readonly string[];
}

export async function playOnSim(plan: Plan): Promise<Played> {
  const events: ClusterEvent[] = [];
  const lines: string[] = [];
  const kinds = new Map(plan.faults.map(({ id, action }) => [id, action.kind]));
  const result = await play(plan, {
    driver: simDriver,
    hasher,
    replay: 'lockstep run',
    onEvent: (event) => {
      events.push(event);
      const body = bodyOf(event, kinds);
      if (body !== null) lines.push(encodeEvent(event.atMs, body));
    },
  });
  return { ...result, events, lines };
}

/** A calm cluster that is healed after 900 ms, under the faults of a test. */
export const HEALED = {
  ...({ version: 1, name: 'a healed run', seed: 1, replicas: 3, timeScale: 0.05 } as const),
  origin: { synthetic: { messages: 500, size: 32, rate: 500 } },
  expect: { covered: [] },
  sim: { healAfter: '900ms', faultModel: 'swarm' },
} satisfies Scenario;

/** @param sim  what the test changes in the `sim` block */
export function healedPlan(change: Partial<Scenario> = {}, sim: Scenario['sim'] = {}): HealedPlan {
  return drawnPlan({ ...HEALED, ...change, sim: { ...HEALED.sim, ...change.sim, ...sim } });
}

export interface HealedReport extends SeedReport {
  /** How many faults of each kind were injected. */
  readonly installed: Readonly<Record<string, number>>;
}

export async function playOf(
  plan: Plan,
  options: {
    readonly onEvent?: RunObserver['onEvent'];
    readonly observers?: WorldObservers | undefined;
  } = {},
): Promise<HealedReport> {
  const installed: Record<string, number> = {};
  const onEvent = (event: ClusterEvent): void => {
    options.onEvent?.(event);
    if (event.kind !== 'fault' || event.state !== 'installed') return;
    const { kind } = plan.faults.find(({ id }) => id === event.id)!.action;
    installed[kind] = (installed[kind] ?? 0) + 1;
  };
  return {
    ...(await playPlan(plan, hasher, { observer: { ...options.observers, onEvent } })),
    installed,
  };
}
