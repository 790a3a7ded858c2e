/**
 * How fast virtual time is: drawn seeds on one core and on two, the default scenario, and scenarios
 * under rising load. Rates are of processor time, which other work on the machine disturbs less
 * than the clock; the gain of a second core is a ratio of clocks.
 */
import { availableParallelism } from 'node:os';
import type { Hasher } from '../base/hasher.js';
import type { RaftLimits } from '../core/raft/raft.js';
import { grouped } from '../base/text.js';
import { planScenario } from '../scenario/parse.js';
import { play } from '../run/play.js';
import { simDriver } from '../drivers/sim/driver.js';
import type { HealedPlan } from '../drivers/sim/healed/plan.js';
import { drawnPlan, runSeed, playPlan } from '../sweep/seeds.js';
import { drawSwarm } from '../drivers/sim/swarm/swarm.js';
import { sweep } from '../sweep/sweep.js';
import { problemOf } from './measured-run.js';
import type { FigureSpec, Measurement, Sample } from './types.js';
import type { SeedReport } from '../run/seed-report.js';

const SUBJECT = { kind: 'drawn' } as const;
const DEFAULT_MS = 10_000;
const DEFAULT_ORIGIN = {
  kind: 'synthetic',
  messages: 2_000,
  size: 128,
  gaps: [
    { after: 500, count: 300 },
    { after: 1_200, count: 10_001 },
  ],
} as const;
/** Messages a second of a scenario, and its virtual seconds for every hundred seeds. */
const LOADS = [
  { rate: 1, seconds: 50 },
  { rate: 100, seconds: 10 },
  { rate: 1_000, seconds: 2.5 },
  { rate: 40_000, seconds: 1 },
];

/** @param seeds  that one run of a measurement plays */
export function simulatorMeasurements(seeds: number, hasher: Hasher): Measurement[] {
  const cpu = 'of processor time';
  const drawn = seedsMeasurement('seeds', `${seeds} drawn clusters, a second ${cpu}`, {
    seeds,
    play: (seed) => runSeed(SUBJECT, seed, hasher),
  });
  const defaults = (['paced', 'bursts'] as const).map((load) =>
    seedsMeasurement(load, `the default scenario, 2,000 messages ${WORDS[load]}`, {
      seeds: Math.ceil(seeds / 3),
      play: (seed) => playPlan(drawDefault(seed, load), hasher),
    }),
  );
  const isShared = availableParallelism() > 1;
  return [
    drawn,
    ...(isShared ? [secondCore(2 * seeds)] : []),
    ...defaults,
    ...loads(seeds, hasher),
  ];
}

const WORDS = { paced: 'one by one', bursts: 'in bursts of 100' } as const;

interface Seeds {
  readonly seeds: number;
  readonly play: (seed: number) => SeedReport | Promise<SeedReport>;
}

function seedsMeasurement(name: string, what: string, { seeds, play }: Seeds): Measurement {
  const figures: readonly FigureSpec[] = [
    { name, unit: 'seeds/s', what },
    { name: `${name}, time`, unit: 'x', what: 'as fast as real time', isDetail: true },
  ];
  const take = async (): Promise<Sample> => {
    let simulatedMs = 0;
    const before = process.cpuUsage();
    for (let seed = 1; seed <= seeds; seed++) {
      const report = await play(seed);
      const { failure } = report;
      if (failure !== null) {
        const text = `seed ${seed}: ${failure.text}`;
        return { values: null, problem: { verdict: failure.verdict, text } };
      }
      simulatedMs += report.simulatedMs;
    }
    const cpuMs = cpuMsSince(before);
    return { values: [(seeds * 1_000) / cpuMs, simulatedMs / cpuMs], problem: null };
  };
  return { name, on: 'sim', figures, needsWarmUp: true, take };
}

/**
 * A seed of the default scenario: three replicas, 10 virtual seconds in which anything may break,
 * 2,000 messages over all of them, two gaps; conditions, time-outs and faults as the seed draws
 * them, bounds as they are by default.
 * `paced`: 200 messages a second, each on its own; `bursts`: 100 at once every half second.
 */
function drawDefault(seed: number, load: 'paced' | 'bursts'): HealedPlan {
  const drawn = drawnPlan(drawSwarm(seed, { focus: 'mixed', replicas: 3 }));
  const { heal, faults } = drawn;
  const { preVote, checkQuorum, limits } = heal.tuning!;
  const { electionTicksMin, electionTicksMax, heartbeatTicks } = limits as RaftLimits;
  const stretched = (ms: number): number => Math.floor((ms * DEFAULT_MS) / heal.afterMs);
  return {
    ...drawn,
    origin: { ...DEFAULT_ORIGIN, rate: load === 'paced' ? 200 : null },
    heal: {
      ...heal,
      afterMs: DEFAULT_MS,
      tuning: {
        preVote,
        checkQuorum,
        limits: { electionTicksMin, electionTicksMax, heartbeatTicks },
      },
      load: {
        heldBack: 10,
        burst: load === 'paced' ? null : { messages: 100, everyMs: 500 },
        sizeMax: DEFAULT_ORIGIN.size,
        headersEvery: 8,
      },
    },
    faults: faults.map((fault) => {
      const { trigger } = fault;
      if (trigger.kind === 'after') return fault;
      const later =
        trigger.kind === 'time'
          ? { ...trigger, atMs: stretched(trigger.atMs) }
          : { ...trigger, fromMs: stretched(trigger.fromMs ?? 0) };
      return { ...fault, trigger: later };
    }),
  };
}

/** Threads start cold, as those of a sweep do. */
function secondCore(seeds: number): Measurement {
  const numbers = Array.from({ length: seeds }, (_, at) => at + 1);
  const clockMs = async (cores: number): Promise<number> => {
    const began = performance.now();
    await sweep({ subject: SUBJECT, seeds: numbers, cores, onReport: () => true });
    return performance.now() - began;
  };
  const what = `a sweep of ${seeds} seeds on two cores, as fast as on one`;
  return {
    name: 'two cores',
    on: 'sim',
    figures: [{ name: 'two cores', unit: 'x', what }],
    take: async () => ({ values: [(await clockMs(1)) / (await clockMs(2))], problem: null }),
  };
}

function loads(seeds: number, hasher: Hasher): Measurement[] {
  return LOADS.map(({ rate, seconds: aHundred }) => {
    const seconds = (aHundred * seeds) / 100;
    const name = `${grouped(rate)} a second`;
    const origin = { synthetic: { messages: Math.max(2, Math.round(rate * seconds)), rate } };
    const plan = planScenario({ version: 1, name, origin }, name, () => {
      throw new Error('no file is needed');
    });
    const what = `as fast as real time, three replicas for ${seconds} virtual seconds`;
    return {
      name,
      on: 'sim',
      figures: [{ name, unit: 'x', what }],
      take: async (_run, signal) => {
        const before = process.cpuUsage();
        const result = await play(plan, { driver: simDriver, hasher, replay: '', signal });
        const problem = problemOf(result);
        const { elapsedMs } = result.summary;
        return { values: problem === null ? [elapsedMs / cpuMsSince(before)] : null, problem };
      },
    };
  });
}

/** Of all threads of this process. */
function cpuMsSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
