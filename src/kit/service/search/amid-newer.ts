/** A service that takes messages together can mistake a redelivery among newer ones for one of them, or those for it. */
import { sourceKey } from '../proxy/in-hand.js';
import type { TimedStep } from '../proxy/traffic.js';
import { holdsPartOfItsBatch } from './batches.js';
import { framesOf } from './extra-points.js';
import type { Point, PointFinder } from './goal.js';
import { numbersOf } from './sends.js';
import { isDurableIn } from './sites.js';

/** Only the first messages of each kind get these points. */
const NTH_MAX = 25;
/** More would seldom be in hand together. */
const NEWER_MAX = 25;

/** `few`: the counts that the messages take in turn, so that they fit a small batch, also if the first goes ahead. */
const WAYS = {
  killBeforeAck: { trigger: 'ack', always: {}, first: [{}, { dueAtStart: true }], few: [1, 2] },
  randomKill: {
    trigger: 'receive',
    always: { at: 'receive', delay: '1ms' },
    first: [{}],
    few: [1],
  },
} as const;

/** At each message that is handled together with the next. The first one begins a batch, and has the most that depend on it. */
export function amidNewerAtEach(fault: keyof typeof WAYS): PointFinder {
  const { trigger, always, first, few } = WAYS[fault];
  return ({ baseline, options }) => {
    const { services, streams, sends, sentByTest } = baseline;
    if (options.redelivery === 'ackWait') return [];
    const numberOf = numbersOf(services, sends);
    return services.flatMap((service) => {
      const counts = new Map<unknown, number>();
      return (service.hasSiblings ? [] : framesOf(trigger, service, baseline)).flatMap(
        ({ step, site, where }) => {
          const hold = (numberOf(step) ?? 0) + 1;
          const point = { ...where, ...always, hold };
          // The last message stays back, so that work follows.
          const spare = hold > (service.sentBefore ?? 0) + 1 ? sentByTest - hold : 0;
          if (where.nth! > NTH_MAX || spare < 1 || !isDurableIn(streams, step)) return [];
          const ends = endsOf(step, service.steps);
          const isTogether =
            endOutOfTurn(ends) || holdsPartOfItsBatch({ fault, ...point }, baseline);
          if (!isTogether || !answerEach(ends, step, service.steps)) return [];
          const at = counts.get(site) ?? 0;
          counts.set(site, at + 1);
          const [most, some] = [Math.min(NEWER_MAX, spare), few[at % few.length]!];
          const ways: Point[] = at === 0 ? first.map((way) => ({ ...way, amidNewer: most })) : [];
          if (at > 0 || some < most) ways.push({ amidNewer: Math.min(some, most) });
          return ways.map((way) => ({ points: [{ ...point, ...way }], isExtra: true }));
        },
      );
    });
  };
}

function endsOf(source: TimedStep, steps: readonly TimedStep[]): TimedStep[] {
  return steps.filter((step) => step.handling && sourceKey(step) === sourceKey(source));
}

/** Whether their handlers ran side by side. */
function endOutOfTurn(ends: readonly TimedStep[]): boolean {
  const timesMs = ends.map(({ handling }) => handling!.receivedMs);
  return timesMs.some((ms, at) => ms < (timesMs[at - 1] ?? 0));
}

/** Otherwise the ack of a newer message would cover the redelivery. */
function answerEach(
  ends: readonly TimedStep[],
  source: TimedStep,
  steps: readonly TimedStep[],
): boolean {
  const answered = new Set(ends.map(({ seq }) => seq));
  return steps.every(
    (step) =>
      step.kind !== 'delivery' || sourceKey(step) !== sourceKey(source) || answered.has(step.seq),
  );
}
