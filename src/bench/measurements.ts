/** The measurements of a cluster at rest, and of a scenario. */
import { accessSync, constants, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { grouped } from '../base/text.js';
import type { Plan } from '../scenario/types.js';
import { Latencies } from './latencies.js';
import { builtIn } from './plan.js';
import { mirroredInMs, played, type Played, type Playing } from './measured-run.js';
import { perSecond } from './statistics.js';
import {
  MIRROR_ON_DISK,
  type FigureSpec,
  type Measurable,
  type Measurement,
  type Sample,
  type Work,
} from './types.js';

/** Of the load that single commits are timed under: each is over before the next one comes. */
export const COMMITS_A_SECOND = 250;
export const COMMITS_FOR_S = 1;

/** Bytes that a journal takes for a message besides its payload, generously. */
const AROUND_BYTES = 96;

/** The rate of a mirror with its journals in files, and in memory. Errors: usage. */
export function ratesOnThreads(
  { replicas, messages, size }: Work,
  playing: Omit<Playing, 'signal'>,
): Measurable {
  const plan = builtIn({ name: 'mirror', replicas, origin: { synthetic: { messages, size } } });
  const on = playing.driver.name;
  const rate = (name: string, where: string, play: typeof played): Measurement => ({
    name: 'mirror',
    on,
    needsWarmUp: true,
    figures: [{ name, unit: 'msgs/s', what: `${grouped(messages)} of ${size} bytes, ${where}` }],
    take: async (seed, signal) => {
      const run = await play({ ...plan, seed }, { ...playing, signal });
      return sampleOf(run, [perSecond(messages, mirroredInMs(run))]);
    },
  });
  const inMemory = rate('mirror', 'in memory', played);
  if (temporaryRoom() < replicas * messages * (size + AROUND_BYTES)) {
    const reason = `${tmpdir()} has no room for the journals; set TMPDIR to another folder`;
    return { measurements: [inMemory], notMeasured: [{ name: MIRROR_ON_DISK, on, reason }] };
  }
  return {
    measurements: [rate(MIRROR_ON_DISK, 'sync never', playOnDisk), inMemory],
    notMeasured: [],
  };
}

/** As `run --dir DIR --sync never`. By default nats-server does not wait for syncs either. */
async function playOnDisk(plan: Plan, playing: Playing): Promise<Played> {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  try {
    return await played(plan, { ...playing, journals: { dir, sync: 'never', resume: false } });
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Bytes that can be written to the temporary folder. */
function temporaryRoom(): number {
  try {
    accessSync(tmpdir(), constants.W_OK);
    const { bavail, bsize } = statfsSync(tmpdir());
    return bavail * bsize;
  } catch {
    return 0;
  }
}

/** Gaps and single commits. Errors: usage. */
export function timesOnThreads(work: Work, playing: Omit<Playing, 'signal'>): Measurement[] {
  const { replicas } = work;
  const measure = (
    name: string,
    figures: readonly FigureSpec[],
    fields: Readonly<Record<string, unknown>>,
    valuesOf: (run: Played) => readonly (number | null)[],
  ): Measurement => {
    const plan = builtIn({ name, replicas, ...fields });
    return {
      name,
      figures,
      on: playing.driver.name,
      take: async (seed, signal) => {
        const run = await played({ ...plan, seed }, { ...playing, signal });
        return sampleOf(run, valuesOf(run));
      },
    };
  };
  const gaps = work.skip.map((skip) => {
    const how = skip === 'entries' ? 'an entry for each' : 'one entry';
    const what = `${grouped(work.gap)} sequences, ${how}`;
    const name = skip === 'entries' ? 'gap' : 'gap as range';
    const synthetic = { messages: 2, gaps: [{ after: 1, count: work.gap }] };
    const fields = { mirror: { skip }, origin: { synthetic } };
    return measure(name, [{ name, unit: 'ms', what }], fields, (run) => [mirroredInMs(run)]);
  });
  const commit = measure(
    'commit',
    commitFigures('from a proposal until it is applied'),
    { origin: { synthetic: loadOf(COMMITS_A_SECOND, COMMITS_FOR_S, work.size) } },
    ({ commitsMs }) => commitValues(commitsMs),
  );
  return [...gaps, ...(replicas === 1 ? [] : [commit])];
}

export function commitFigures(what: string): [FigureSpec, FigureSpec] {
  return [
    { name: 'commit', unit: 'us', what },
    { name: 'commit p99', unit: 'us', what: '99 of 100 took no longer', isDetail: true },
  ];
}

export function commitValues(commitsMs: readonly number[]): number[] {
  const latencies = new Latencies();
  for (const ms of commitsMs) latencies.add(ms);
  return [50, 99].map((part) => (latencies.percentile(part) ?? NaN) * 1_000);
}

/** A scenario as it is: its throughput, and how soon the cluster went on after each fault. */
export function scenarioMeasurement(plan: Plan, playing: Omit<Playing, 'signal'>): Measurement {
  const { rate: pace } = plan.origin;
  const limit = pace === null ? '' : `; limited by its rate of ${grouped(pace)}`;
  const clock = playing.driver.name === 'sim' ? ', in virtual time' : '';
  const figures: FigureSpec[] = [
    { name: 'mirror', unit: 'msgs/s', what: `until all replicas hold all${clock}${limit}` },
    ...plan.faults.map(({ id, action }): FigureSpec => {
      return { name: id, unit: 'ms', what: `${action.kind}, until the next message${clock}` };
    }),
  ];
  return {
    name: plan.name,
    figures,
    on: playing.driver.name,
    take: async (_run, signal) => {
      const run = await played(plan, { ...playing, signal });
      const { origin, faults } = run.result.summary;
      const rate = perSecond(origin.messages, mirroredInMs(run));
      return sampleOf(run, [rate, ...faults.map(({ firstMessageMs }) => firstMessageMs)]);
    },
  };
}

function loadOf(rate: number, seconds: number, size: number): Readonly<Record<string, number>> {
  return { rate, messages: Math.max(2, Math.round(rate * seconds)), size };
}

/** A run that did not hold has no figures. */
function sampleOf({ problem }: Played, found: readonly (number | null)[]): Sample {
  if (problem !== null) return { values: null, problem };
  const values = found.map((value) => (Number.isFinite(value) ? value : null));
  return { values, problem: null };
}
