/** A service that takes messages together can mistake a redelivery among newer ones for one of them, or those for it. */
import { countsBy, groupBy, maxOf } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { TimedStep } from '../proxy/traffic.js';
import { waitsInBatches } from './batches.js';
import { framesOf } from './extra-points.js';
import { QUICK_MS, type Point, type PointFinder } from './goal.js';
import { numbersOf } from './sends.js';
import { isDurableIn } from './sites.js';
import type { TrialRun } from './trial.js';

/** Only the first messages of each kind get these points. */
const NTH_MAX = 25;
/** More would seldom be in hand together. */
const NEWER_MAX = 25;

const AT_THE_END = { always: {}, first: [{}, { dueAtStart: true }], few: [1, 2] } as const;

/** `few`: the counts that the messages take in turn, so that they fit a small batch, also if the first goes ahead. */
const WAYS = {
  killBeforeAck: { ...AT_THE_END, trigger: 'ack' },
  killBeforeTerm: { ...AT_THE_END, trigger: 'term' },
  randomKill: {
    trigger: 'receive',
    always: { at: 'receive', delay: '1ms' },
    first: [{}],
    few: [1],
  },
} as const;

type Way = (typeof WAYS)[keyof typeof WAYS];

/** A frame of a message, and the first of the test's messages that follows that. */
interface Frame {
  readonly step: TimedStep;
  readonly where: Point;
  readonly hold: number;
}

/** At each message of a durable that is handled together with a later one. */
export function amidNewerAtEach(fault: keyof typeof WAYS): PointFinder {
  const way = WAYS[fault];
  return ({ baseline, options }) => {
    const { services, streams, sends, sentByTest, listEnds } = baseline;
    if (options.redelivery === 'ackWait') return [];
    const numberOf = numbersOf(services, sends);
    // The last message stays back, so that work follows.
    const isSpare = (number: number): boolean =>
      number < sentByTest && listEnds?.has(number) !== true;
    return services.flatMap((service) => {
      const frames = (service.hasSiblings ? [] : framesOf(way.trigger, service, baseline))
        .map((frame) => ({ ...frame, hold: (numberOf(frame.step) ?? 0) + 1 }))
        .filter(({ step, where }) => where.nth! <= NTH_MAX && isDurableIn(streams, step))
        .filter(({ hold }) => hold > (service.sentBefore ?? 0) + 1)
        .sort((one, other) => one.hold - other.hold);
      return [...groupBy(frames, ({ site }) => site).values()].flatMap((own) => {
        const steps = service.steps.filter((step) => sourceKey(step) === sourceKey(own[0]!.step));
        const company = companyIn(steps, own.at(-1)!.step);
        const spare = [...new Set(steps.flatMap((step) => numberOf(step) ?? []))].filter(isSpare);
        const points = company === null ? [] : pointsAt(own, way, company, spare);
        return points.map((point) => ({ points: [point], isExtra: true }));
      });
    });
  };
}

/** The situations that these points made at some messages only. A bug may need one of the others. */
export function partlyAmidNewer(runs: readonly Pick<TrialRun, 'trial' | 'proof'>[]): string[] {
  const proofs = runs.flatMap(({ trial, proof }) =>
    trial.point?.amidNewer === undefined ? [] : (proof ?? []),
  );
  const made = countsBy(
    proofs.flatMap(({ tested = [] }) => tested),
    (each) => each,
  );
  const missed = countsBy(
    proofs.flatMap(({ notTested }) => notTested),
    (each) => each,
  );
  return [...missed].flatMap(([situation, count]) =>
    made.has(situation)
      ? `at ${count} of ${count + made.get(situation)!} points, ${situation}`
      : [],
  );
}

/**
 * @param frames  of one kind, in the test's order
 * @param spare  the numbers of the test's messages that can be stored for their consumer
 */
function pointsAt(
  frames: readonly Frame[],
  { always, first, few }: Way,
  { isOutOfTurn, batchedMs, accompanied }: Company,
  spare: readonly number[],
): Point[] {
  const together = frames.filter(({ step }) => isOutOfTurn || batchedMs.has(step.seq));
  const longMs = maxOf([...batchedMs.values()]) / 2;
  // The first message begins a batch, and has the most that depend on it.
  const firsts = [
    together[0],
    // Those that join no batch can end together too, but soon.
    together.find(({ step }) => batchedMs.has(step.seq) && batchedMs.get(step.seq)! >= longMs),
    // Not every batch shows in the times of its acks.
    frames.find(({ step }) => accompanied.has(step.seq)),
  ];
  return frames.flatMap((frame) => {
    const { where, hold } = frame;
    const most = Math.min(NEWER_MAX, spare.filter((number) => number >= hold).length);
    const pointOf = (amidNewer: number): Point => ({ ...where, ...always, hold, amidNewer });
    if (most === 0) return [];
    if (firsts.includes(frame))
      return [
        ...first.map((own) => ({ ...pointOf(most), ...own })),
        ...few.filter((count) => count < most).map(pointOf),
      ];
    const at = together.indexOf(frame);
    return at < 0 ? [] : pointOf(Math.min(few[at % few.length]!, most));
  });
}

/** Which messages of a consumer, by sequence, the service had together with later ones. */
interface Company {
  readonly isOutOfTurn: boolean;
  readonly batchedMs: ReadonlyMap<number | undefined, number>;
  /** A later one came before its end, which was not at once. */
  readonly accompanied: ReadonlySet<number | undefined>;
}

/**
 * Null: some get no answer, so the ack of a newer message would cover the redelivery.
 *
 * @param steps  those of one consumer
 * @param last  of the last message that matters
 */
function companyIn(steps: readonly TimedStep[], last: TimedStep): Company | null {
  const ends = steps.filter(({ handling }) => handling !== undefined);
  const endsMs = new Map(ends.toReversed().map(({ seq, atMs }) => [seq, atMs]));
  const deliveries = steps.filter(({ kind }) => kind === 'delivery');
  if (!deliveries.every(({ seq }) => endsMs.has(seq))) return null;
  const early = deliveries.slice(
    0,
    deliveries.findIndex(({ seq }) => seq === last.seq) + 1 + NEWER_MAX,
  );
  const accompanied = early.filter(
    ({ seq, atMs }, at) =>
      Math.max(early[at + 1]?.atMs ?? Infinity, atMs + QUICK_MS) < endsMs.get(seq)!,
  );
  return {
    isOutOfTurn: endOutOfTurn(ends),
    batchedMs: waitsInBatches(early, steps),
    accompanied: new Set(accompanied.map(({ seq }) => seq)),
  };
}

/** Whether their handlers ran side by side. */
function endOutOfTurn(ends: readonly TimedStep[]): boolean {
  const timesMs = ends.map(({ handling }) => handling!.receivedMs);
  return timesMs.some((ms, at) => ms < (timesMs[at - 1] ?? 0));
}
