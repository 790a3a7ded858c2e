/** Measurements under a constant load, each with one fault in the middle of it. */
import type { Slot } from '../base/member.js';
import { grouped } from '../base/text.js';
import { costOf, type LoadedRun } from './fault-cost.js';
import { Latencies } from './latencies.js';
import { builtIn } from './plan.js';
import { played, type Played, type Playing } from './measured-run.js';
import { median } from './statistics.js';
import {
  PHASES,
  type FaultReport,
  type FigureSpec,
  type Measurable,
  type Measurement,
  type NotMeasured,
  type Sample,
  type Strike,
  type Work,
} from './types.js';

/** Of faults that take their time. */
const FOR = '400ms';
/** Servers miss a silent leader after 4 to 9 s. The fault outlasts that, and the load the fault. */
const OUTAGE = { for: '10s', loadAfterMs: 12_000 };
const SILENCING = ['kill', 'freeze', 'partition'];
/** Replicas still take what was under way when the next leader is seen, and only then pause. */
const SERVER_GRACE_MS = 1_000;
/** Parts of a timeline. */
const PARTS = 28;

const FAULTS = {
  'step-down': { stepDown: 'leader' },
  kill: { kill: 'leader' },
  freeze: { freeze: 'leader', for: FOR },
  partition: { partition: 'isolate:leader', for: FOR },
  'slow disk': { slowDisk: 'leader', by: '50ms', for: FOR },
} as const;

/** The load in time: warming up, from there to the fault, and in all. */
export interface Span {
  readonly warmUpMs: number;
  readonly beforeMs: number;
  readonly loadMs: number;
  /** A pause that begins this much later is still the work of the fault; default: by the driver. */
  readonly graceMs?: number;
  /** Threads wait as long as servers do before they ask the origin again. */
  readonly isBesideServers?: boolean;
  /** Where the leader falls silent, fault and load last until servers have elected another. */
  readonly outlastsElection?: boolean;
}

/** Errors: usage. */
export function throughFaults(
  { replicas, rate, size }: Pick<Work, 'replicas' | 'rate' | 'size'>,
  span: Span,
  playing: Omit<Playing, 'signal'>,
  faults: Readonly<Record<string, object>> = FAULTS,
): Measurable {
  const on = playing.driver.name;
  const lateMs = span.graceMs ?? (on === 'nats' ? SERVER_GRACE_MS : 0);
  if (replicas === 1) {
    const reason = 'a cluster of one does not outlive its faults';
    const names = Object.keys(faults);
    return { measurements: [], notMeasured: names.map((name) => ({ name, on, reason })) };
  }
  const measurements: Measurement[] = [];
  const notMeasured: NotMeasured[] = [];
  const timers = span.isBesideServers === true && on !== 'nats' ? { timeScale: 'upstream' } : {};
  for (const [name, given] of Object.entries(faults)) {
    const [fault, { warmUpMs, beforeMs, loadMs }] = stretched(given, span);
    const messages = Math.max(2, Math.round((rate * loadMs) / 1_000));
    const plan = builtIn({
      name,
      replicas,
      origin: { synthetic: { messages, rate, size } },
      ...timers,
      faults: [{ ...fault, at: `${warmUpMs + beforeMs}ms` }],
    });
    const [{ action }] = plan.faults as [(typeof plan.faults)[0]];
    playing.driver.check?.(plan);
    const reason = playing.driver.cannot(action, plan);
    if (reason !== null) {
      notMeasured.push({ name, on, reason: `not on ${on}: ${reason}` });
      continue;
    }
    measurements.push({
      name,
      on,
      figures: figuresOf(name, rate),
      take: async (seed, signal) => {
        const run = await played({ ...plan, seed }, { ...playing, signal });
        const shownMs = loadMs - warmUpMs;
        return sampleOf(run, beforeMs, { rate, messages, shownMs, graceMs: lateMs });
      },
    });
  }
  return { measurements, notMeasured };
}

/** The time before the fault grows too, which keeps the fault in the same column of every chart. */
function stretched(fault: object, span: Span): [fault: object, span: Span] {
  if (span.outlastsElection !== true || !SILENCING.some((kind) => kind in fault))
    return [fault, span];
  const { warmUpMs } = span;
  const times = OUTAGE.loadAfterMs / (span.loadMs - warmUpMs - span.beforeMs);
  const beforeMs = Math.round(span.beforeMs * times);
  return [
    'for' in fault ? { ...fault, for: OUTAGE.for } : fault,
    { warmUpMs, beforeMs, loadMs: warmUpMs + beforeMs + OUTAGE.loadAfterMs },
  ];
}

function figuresOf(name: string, rate: number): FigureSpec[] {
  const load = `${grouped(rate)} messages a second`;
  return [
    { name, unit: 'ms', what: `without progress, ${load}` },
    { name: `${name}, leader`, unit: 'ms', what: 'until another one leads', isDetail: true },
    {
      name: `${name}, caught up`,
      unit: 'ms',
      isDetail: true,
      what: 'until every replica held what was owed',
    },
  ];
}

function sampleOf(
  run: Played,
  beforeMs: number,
  load: Pick<LoadedRun, 'rate' | 'messages' | 'shownMs' | 'graceMs'>,
): Sample {
  const { result, problem, zeroMs, marks } = run;
  const { messages, faults, replicas } = result.summary;
  const [fault] = faults;
  const { installedMs: faultMs, healedMs } = run.fault;
  if (fault === undefined || zeroMs === null || faultMs === null) {
    const text = problem?.text ?? 'the fault did not happen';
    return { values: null, problem: problem ?? { verdict: 'uncovered', text } };
  }
  const survivors: Slot[] = replicas.map(({ id }) => id);
  const { newLeaderMs, firstMessageMs, kind } = fault;
  const wentOnMs = Math.max(faultMs + (firstMessageMs ?? newLeaderMs ?? 0), healedMs ?? 0);
  // A fault may fall late. Counting back from it puts it in the same column of every chart.
  const warmUpMs = faultMs - zeroMs - beforeMs;
  const cost = costOf({ ...load, warmUpMs, marks, survivors, faultMs, wentOnMs, zeroMs }, PARTS);
  const lost = messages.unknown > 0 ? null : messages.lost;
  const values = problem === null ? [cost.stoppedMs, newLeaderMs, cost.caughtUpMs] : null;
  return { values, problem, strike: { ...cost, kind, newLeaderMs, lost } };
}

/** Null: no run came so far. */
export function reportOf(
  { name, on }: Pick<FaultReport, 'name' | 'on'>,
  strikes: readonly Strike[],
): FaultReport | null {
  const [first] = strikes;
  if (first === undefined) return null;
  const latencies = PHASES.map((phase) => {
    const all = new Latencies();
    for (const strike of strikes) all.addAll(strike.latencies[phase]);
    return [phase, all.summary()] as const;
  });
  const middle = median(strikes.map(({ stoppedMs }) => stoppedMs));
  const [typical] = [...strikes].sort(
    (one, other) => Math.abs(one.stoppedMs - middle) - Math.abs(other.stoppedMs - middle),
  );
  const lost = strikes.map((strike) => strike.lost);
  return {
    name,
    on,
    kind: first.kind,
    timeline: typical!.timeline,
    lost: lost.includes(null) ? null : lost.reduce<number>((sum, count) => sum + count!, 0),
    latencies: Object.fromEntries(latencies) as FaultReport['latencies'],
  };
}
