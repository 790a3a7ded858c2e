/** A service that takes messages together can mistake a redelivery among newer ones for one of them, or those for it. */
import { groupBy } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import { holdsPartOfItsBatch } from './batches.js';
import type { ArmOptions, ServiceFault } from './fault-point.js';
import type { Goal, Point } from './goal.js';
import { inputAt } from './holds.js';
import { numbersOf } from './sends.js';
import { isDurableIn } from './sites.js';

/** The redelivery of a message that has had its effect comes on each side of the newer ones, and that of an untouched one behind them. */
const WAYS: Partial<Record<ServiceFault, readonly Point[]>> = {
  killBeforeAck: [{}, { dueAtStart: true }],
  randomKill: [{ at: 'receive', delay: '1ms' }],
};

/** They are at the first message of each kind, which begins a batch, and has the most that depend on it. */
export function amidNewerGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  { baseline, options }: { readonly baseline: Baseline; readonly options: ArmOptions },
): Goal[] {
  const ways = WAYS[fault];
  if (ways === undefined || options.redelivery === 'ackWait' || options.recoverWithin !== undefined)
    return [];
  const { services, streams, sends, sentByTest } = baseline;
  const numberOf = numbersOf(services, sends);
  const byKind = groupBy(
    goals.filter(({ path }) => path === undefined),
    ({ points: [at] }) => JSON.stringify([at!.service, at!.stream, at!.consumer, at!.subject]),
  );
  return [...byKind.values()].flatMap(([goal]) => {
    const { hold: _, ...where } = goal!.points[0]!;
    const first = { ...where, ...ways[0], nth: 1 };
    const service = services.find(({ name }) => name === first.service)!;
    const struck = inputAt({ fault, ...first }, service, streams);
    if (struck === undefined || service.hasSiblings || !isDurableIn(streams, struck)) return [];
    const hold = (numberOf(struck) ?? Infinity) + 1;
    // The last message stays back, so that work follows.
    if (hold < 2 || hold >= sentByTest || hasCumulativeAcks(struck, service.steps)) return [];
    const isTogether =
      holdsPartOfItsBatch({ fault, ...first, hold }, baseline) ||
      endsOutOfTurn(struck, service.steps);
    return (isTogether ? ways : []).map((way) => ({
      ...goal!,
      points: [{ ...first, ...way, hold, amidNewer: true }],
      isRepeat: true,
    }));
  });
}

function endsOf(source: TimedStep, steps: readonly TimedStep[]): TimedStep[] {
  return steps.filter((step) => step.handling && sourceKey(step) === sourceKey(source));
}

/** Whether its handlers run side by side. */
function endsOutOfTurn(source: TimedStep, steps: readonly TimedStep[]): boolean {
  const timesMs = endsOf(source, steps).map(({ handling }) => handling!.receivedMs);
  return timesMs.some((ms, at) => ms < (timesMs[at - 1] ?? 0));
}

/** Then the ack of a newer message would cover the redelivery. */
function hasCumulativeAcks(struck: TimedStep, steps: readonly TimedStep[]): boolean {
  return endsOf(struck, steps).every(({ seq }) => seq !== struck.seq);
}
