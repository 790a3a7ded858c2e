/** The measurements of a cluster at rest, and of a scenario. */
import { grouped } from '../base/text.js';
import type { Plan } from '../scenario/types.js';
import { Latencies } from './latencies.js';
import { builtIn } from './plan.js';
import { mirroredInMs, played, type Played, type Playing } from './measured-run.js';
import { perSecond } from './statistics.js';
import type { FigureSpec, Measurement, Sample, Work } from './types.js';

/** Of the load that single commits are timed under: each is over before the next one comes. */
export const COMMITS_A_SECOND = 250;
export const COMMITS_FOR_S = 1;

/** Errors: usage. */
export function measurementsOf(work: Work, playing: Omit<Playing, 'signal'>): Measurement[] {
  const { replicas } = work;
  const messages = (count: number): string => `${grouped(count)} messages of ${work.size} bytes`;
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
  const mirror = measure(
    'mirror',
    [{ name: 'mirror', unit: 'msgs/s', what: messages(work.messages) }],
    { origin: { synthetic: { messages: work.messages, size: work.size } } },
    (run) => [perSecond(work.messages, mirroredInMs(run))],
  );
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
  return [mirror, ...gaps, ...(replicas === 1 ? [] : [commit])];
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
