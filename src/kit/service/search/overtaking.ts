/** A redelivery can undo the message that followed it, as "created" does after "deleted". */
import { defined, groupBy } from '../../../base/collections.js';
import type { Baseline } from './baseline.js';
import type { ServiceFault } from './fault-point.js';
import { gapsIn } from './gaps.js';
import type { Goal, Point, PointFinder } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { numbersOf } from './sends.js';
import { causeRule } from './sites.js';

/** A service that skips what it has done shows that only if the fault comes before the effect, as these can. */
const BEFORE_THE_EFFECT: readonly ServiceFault[] = [
  'randomKill',
  'killBeforePublish',
  'loseDependencyRequest',
];
/** These also leave a handler half done, in another way at each of their moments. */
const HALFWAY: readonly ServiceFault[] = ['randomKill', 'killBeforeDependencyResponse'];
const START = '1ms';
/** Only the first messages of each kind get extra points at their exchanges. */
const NTH_MAX = 25;

/**
 * The messages that a killed service had fetched come again in their order, and only those that were
 * held back overtake them. So these goals hold back all later ones.
 */
export function overtakenGoals(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  const [isEarly, isHalfway] = [BEFORE_THE_EFFECT.includes(fault), HALFWAY.includes(fault)];
  if (fault !== 'killBeforeAck' && !isEarly && !isHalfway) return [];
  const found = candidatesIn(fault, goals, baseline);
  if (fault === 'killBeforeAck') return found.flatMap(({ goal, held }) => repeated(goal, held));
  // Only a stream brings a message back after later ones.
  const stored = found.filter(({ isStored }) => isStored);
  const early = firstsBy(isEarly ? stored : [], ({ kind }) => kind).flatMap(({ goal, held }) => {
    const isLater = fault === 'randomKill' && (goal.points[0]!.delay ?? START) !== START;
    return repeated(goal, { ...held, ...(isLater && { delay: START }) });
  });
  const halfway = firstsBy(
    stored.filter(({ goal }) => isHalfway && goal.points[0]!.hold !== 0),
    ({ kind, goal: { points } }) => [kind, points[0]!.delay, points[0]!.exchange],
  );
  return [...early, ...halfway.flatMap(({ goal, held }) => repeated(goal, held))];
}

/** The message that stands for the others may be the last of its key, so the same points come at each that queues. */
export function overtakenAtEach(fault: ServiceFault, find: PointFinder): PointFinder {
  return (setting) => {
    const [goals, { baseline }] = [find(setting), setting];
    if ('cause' in goals) return [];
    const numberOf = numbersOf(baseline.services, baseline.sends);
    const stored = candidatesIn(fault, goals, baseline).filter(({ isStored }) => isStored);
    const firsts = firstsBy(stored, ({ kind, goal }) => [kind, goal.points[0]!.exchange]);
    return firsts.flatMap(({ goal: { points, shape } }) => {
      const where = points[0]!;
      const service = baseline.services.find(({ name }) => name === where.service)!;
      const holds = new Set(gapsIn(service.steps, numberOf).map(({ hold }) => hold));
      return Array.from({ length: NTH_MAX }, (_, at) => at + 1).flatMap((nth): Goal[] => {
        const struck = inputAt({ fault, ...where, nth }, service, baseline.streams);
        const hold = ((struck && numberOf(struck)) ?? Infinity) + 1;
        if (nth === where.nth || !holds.has(hold)) return [];
        return [{ points: [{ ...where, nth, hold }], isExtra: true, ...defined({ shape }) }];
      });
    });
  };
}

interface Candidate {
  readonly goal: Goal;
  /** Empty: all later messages wait anyway. */
  readonly held: Pick<Point, 'hold'>;
  readonly kind: unknown;
  readonly isStored: boolean;
}

function candidatesIn(
  fault: ServiceFault,
  goals: readonly Goal[],
  baseline: Baseline,
): Candidate[] {
  const { services, streams, sends, sentByTest } = baseline;
  const numberOf = numbersOf(services, sends);
  return goals.flatMap((goal) => {
    const point = { fault, ...goal.points[0] };
    const service = services.find(({ name }) => name === point.service)!;
    const struck = point.at === 'ready' ? undefined : inputAt(point, service, streams);
    if (struck === undefined || goal.path !== undefined || point.dueAtStart === true) return [];
    const hold = (numberOf(struck) ?? Infinity) + 1;
    const held = hold < (withHold(point, baseline).hold ?? sentByTest) ? { hold } : {};
    // A handler may begin at its delivery or after the one before it, and several may publish on one subject.
    const { service: name, stream, consumer, subject, dependency, at } = point;
    const cause = causeRule(service.steps, streams)(struck);
    const kind = [name, stream, consumer, subject, dependency, at, cause];
    return { goal, held, kind, isStored: struck.stream !== undefined };
  });
}

function firstsBy(all: readonly Candidate[], keyOf: (each: Candidate) => unknown): Candidate[] {
  const groups = groupBy(all, (each) => JSON.stringify(keyOf(each)));
  return Array.from(groups.values(), ([first]) => first!);
}

function repeated(goal: Goal, changes: Point): Goal[] {
  if (Object.keys(changes).length === 0) return [];
  return [{ ...goal, points: [{ ...goal.points[0], ...changes }], isRepeat: true }];
}
