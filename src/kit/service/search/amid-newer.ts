/** A service that takes messages together can mistake a redelivery among newer ones for one of them, or those for it. */
import { groupBy } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { TimedStep } from '../proxy/traffic.js';
import { waitingInBatches } from './batches.js';
import { framesOf } from './extra-points.js';
import { QUICK_MS, type Goal, type Point, type PointFinder } from './goal.js';
import { numbersOf } from './sends.js';
import { isDurableIn } from './sites.js';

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

/**
 * At each message that is handled together with a later one. The first of them begins a batch, and has the most that
 * depend on it. Not every batch shows in the times of its acks, so the first that is in hand with a later one counts too.
 */
export function amidNewerAtEach(fault: keyof typeof WAYS): PointFinder {
  const { trigger, always, first, few } = WAYS[fault];
  return ({ baseline, options }) => {
    const { services, streams, sends, sentByTest, listEnds } = baseline;
    if (options.redelivery === 'ackWait') return [];
    const numberOf = numbersOf(services, sends);
    return services.flatMap((service) => {
      const frames = (service.hasSiblings ? [] : framesOf(trigger, service, baseline))
        .map((frame) => ({ ...frame, hold: (numberOf(frame.step) ?? 0) + 1 }))
        .filter(({ step, where }) => where.nth! <= NTH_MAX && isDurableIn(streams, step))
        .filter(({ hold }) => hold > (service.sentBefore ?? 0) + 1)
        .sort((one, other) => one.hold - other.hold);
      return [...groupBy(frames, ({ site }) => site).values()].flatMap((own) => {
        const source = sourceKey(own[0]!.step);
        const steps = service.steps.filter((step) => sourceKey(step) === source);
        const seen = companyIn(steps, own.at(-1)!.step);
        if (seen === null) return [];
        // The last message stays back, so that work follows.
        const spare = [...new Set(steps.flatMap((step) => numberOf(step) ?? []))].filter(
          (number) => number < sentByTest && listEnds?.has(number) !== true,
        );
        const together = own.filter(({ step }) => seen.isOutOfTurn || seen.batched.has(step.seq));
        const openers = [
          together[0],
          own.find(({ step }) => seen.batched.has(step.seq)),
          own.find(({ step }) => seen.accompanied.has(step.seq)),
        ];
        return own.flatMap((frame) => {
          const { where, hold } = frame;
          const most = Math.min(NEWER_MAX, spare.filter((number) => number >= hold).length);
          if (most === 0) return [];
          const at = together.indexOf(frame);
          const inTurn = at < 0 ? [] : [{ amidNewer: Math.min(few[at % few.length]!, most) }];
          const ways: Point[] = openers.includes(frame)
            ? [
                ...first.map((way) => ({ ...way, amidNewer: most })),
                ...few.flatMap((count) => (count < most ? { amidNewer: count } : [])),
              ]
            : inTurn;
          return ways.map((way): Goal => ({
            points: [{ ...where, ...always, hold, ...way }],
            isExtra: true,
          }));
        });
      });
    });
  };
}

/** Which messages of a consumer, by sequence, the service had together with later ones. */
interface Company {
  readonly isOutOfTurn: boolean;
  readonly batched: ReadonlySet<number | undefined>;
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
    batched: new Set(Array.from(waitingInBatches(early, steps), ({ seq }) => seq)),
    accompanied: new Set(accompanied.map(({ seq }) => seq)),
  };
}

/** Whether their handlers ran side by side. */
function endOutOfTurn(ends: readonly TimedStep[]): boolean {
  const timesMs = ends.map(({ handling }) => handling!.receivedMs);
  return timesMs.some((ms, at) => ms < (timesMs[at - 1] ?? 0));
}
