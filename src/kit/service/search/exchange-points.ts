/** The points at the exchanges of a service with its dependencies. */
import { counted } from '../../../base/text.js';
import type { Exchange, ExchangePart } from '../outside/exchanges.js';
import { INPUTS, inputsIn, type TimedStep } from '../proxy/traffic.js';
import { QUIET_MS } from '../quiet.js';
import { amidBurst, backgroundGoals, type Where } from './background-points.js';
import { backlogRule, placesAmidBacklog } from './backlog.js';
import type { Baseline, KnownService } from './baseline.js';
import { betweenMessages } from './between-messages.js';
import { longHangMs } from './effects/hang.js';
import { bySizeAlone, fits, shapesOf, type Shape } from './exchange-shapes.js';
import {
  absent,
  goalsWith,
  placeIn,
  type Absence,
  type Goal,
  type Point,
  type PointFinder,
} from './goal.js';
import {
  edgesOf,
  exchangesFor,
  handlerGoals,
  handlerOf,
  lastsOf,
  longestOf,
  SAMPLE,
  type Handler,
} from './handler-exchanges.js';
import { idleBefore, idleBeforeEach, nextNumbers } from './idle-points.js';
import {
  afterLastOpening,
  causesIn,
  idleCloses,
  keptOpenings,
  leavesClosesOut,
  outageWithoutWork,
} from './kept-connections.js';
import { AFTERMATH_MS } from './pacer.js';
import { allPathsOf } from './paths.js';
import { numbersOf } from './sends.js';
import { sitesIn, type Site } from './sites.js';
import { idlePoint } from './work-points.js';

/** For each kind of message, and for the work outside handlers. Of more, the first and the last count. */
const EXCHANGES_MAX = 16;
/** For each kind of message, and the same for orderly closes. Each costs the length of the outage. */
const OUTAGES_MAX = 4;
/** For work that no answer ends, and for a timer that sends the acks. */
const HANG_MS_MIN = 1_000;

/** What a service asks of one dependency. */
interface Use {
  readonly service: KnownService;
  readonly dependency: string;
  /** For each path of each kind of message that needs it, in the order of the exchanges. */
  readonly handlers: readonly (readonly Goal[])[];
  /**
   * The same for the first and the last message of a path, if they need other exchanges than a typical one. The first
   * may create what the others find, and the last may complete it. Or they only connect, which need not recur.
   */
  readonly edges: readonly (readonly Goal[])[];
  /** Whether the last message of a path gets no point, because nothing shows which exchanges it awaits. */
  readonly missesLast: boolean;
  /** The names of those paths. */
  readonly needing: readonly string[];
  readonly background: readonly Goal[];
  /** At an exchange while other messages wait. */
  readonly unpaced: readonly Goal[];
  /** For an outage during which the test goes on sending. */
  readonly underLoad: readonly Goal[];
  /** For the outages that the first kind of message does not stand for. */
  readonly ofKinds: readonly Goal[];
  /** Whether the test's last message sets something up. It waits until an outage is over. */
  readonly setsUpLast: boolean;
  /** Whether it uses one for more than a single exchange. */
  readonly keepsConnections: boolean;
}

/** Only a response shows whether a poll has found something. */
function canLose(part: ExchangePart, goal: Goal): boolean {
  return part === 'response' ? goal.isUnanswered !== true : isKnownByRequest(goal);
}

export function atExchanges(part: ExchangePart): PointFinder {
  return ({ baseline }) => unlessUnused(baseline, (use) => eachExchange(use, part));
}

function eachExchange(use: Use, part: ExchangePart): Goal[] {
  return [...groupsOf(use), ...use.edges]
    .flatMap((goals) => ends(goals, EXCHANGES_MAX))
    .filter((goal) => canLose(part, goal));
}

/** A client may take an orderly close for that of an idle connection, and repeat its request. Or it takes it for a success. */
export function atResetsAndCloses(part: ExchangePart): PointFinder {
  const find = alsoAtLast(atExchanges(part));
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const closed = usesIn(setting.baseline).flatMap((use) => someExchanges(use, part));
    return [...goals, ...goalsWith({ orderly: true }, closed)];
  };
}

/**
 * A handler may do other work between a request that it does not await and its answer. Or it waits only for a time.
 * A hang can let the service repeat its request, or undo what it did meanwhile, so kills also come sooner.
 * After an error it may confirm its message at once, and keep the write in memory.
 */
export const atDependencyRequests = alsoAtLast(({ baseline, options }) => {
  const shortMs = Math.max(HANG_MS_MIN, Math.ceil(2 * baseline.slowestHandlerMs));
  const longMs = Math.max(shortMs, longHangMs(options));
  return unlessUnused(baseline, (use) => {
    const inHandlers = [...use.handlers, ...use.edges].flat();
    const reset = [
      ...someExchanges(use, 'request'),
      ...use.edges.flatMap((own) => ends(own, OUTAGES_MAX)),
    ];
    return eachExchange(use, 'request').flatMap((goal) => {
      const hanging = (ms: number): Goal[] => goalsWith({ hangsFor: `${ms}ms` }, [goal]);
      const isAnswered = inHandlers.includes(goal) && goal.isUnconfirmed !== true;
      const failing = reset.includes(goal) ? hanging(isAnswered ? longMs : shortMs) : [];
      return [
        goal,
        ...[...new Set(isAnswered ? [longMs] : [shortMs, longMs])].flatMap(hanging),
        ...goalsWith({ resetFirst: true }, failing),
      ];
    });
  });
});

export const atResponses = alsoAtLast(atExchanges('response'));

function someExchanges(use: Use, part: ExchangePart): Goal[] {
  return groupsOf(use).flatMap((own) =>
    ends(
      own.filter((goal) => canLose(part, goal)),
      OUTAGES_MAX,
    ),
  );
}

/** No work follows the last message, so it shows no recovery. */
function alsoAtLast(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals || setting.options.recoverWithin !== undefined) return goals;
    return goals.map((goal) => withLast(goal));
  };
}

/** A later write can replace one that a handler has dropped, but nothing replaces that of the last message. */
function withLast(goal: Goal, fields: Point = {}): Goal {
  const { points, lastNth } = goal;
  return lastNth === undefined || lastNth === points[0]!.nth
    ? goal
    : { ...goal, points: [...points, { ...points[0], nth: lastNth, ...fields }] };
}

/**
 * At some exchanges of each kind of message and of the other work, under load, and while the service is idle.
 * The errors of an outage can repair a connection, so each is also closed without one.
 */
export const forOutages: PointFinder = ({ baseline, options }) =>
  unlessUnused(baseline, (use) => {
    const { service, dependency, handlers, background, underLoad, ofKinds } = use;
    const closes = use.keepsConnections ? idleCloses(service, baseline) : [];
    const idle = [...idlePoint(service, baseline), ...closes];
    const hasLast = options.recoverWithin === undefined;
    const alsoLast = (goal: Goal): Goal => (hasLast ? withLast(goal, { hold: 0 }) : goal);
    const unusual = use.edges
      .flatMap((own) => ends(own, OUTAGES_MAX))
      .filter(({ lastNth }) => hasLast && lastNth !== undefined);
    const goals = [
      ...[...handlers, background.filter(isKnownByRequest)]
        .flatMap((own) => ends(own, OUTAGES_MAX))
        .map(alsoLast),
      ...goalsWith({ hold: 0 }, unusual),
      ...underLoad,
      ...ofKinds,
      ...idle.map((point) => ({ points: [{ ...point, dependency }] })),
      ...handlers.flatMap((own) => aroundResponses(own, use, alsoLast)),
    ];
    return [...goals, ...afterLongQuiet(goals, baseline), ...alongPaths(use, goals, baseline)];
  });

/**
 * Relays, timers and health checks hide which message has opened a connection, so these points go by the paths
 * alone. An outage at an exchange only closes a connection, so a message of each path also arrives during one.
 */
function alongPaths(use: Use, planned: readonly Goal[], baseline: Baseline): Goal[] {
  const { service, dependency, keepsConnections, needing } = use;
  const idle = planned.flatMap(({ points }) => points).filter(({ at }) => at === 'idle');
  const paths = allPathsOf(service, baseline);
  const refused = idleBeforeEach(
    paths.map((path) => (needing.includes(path.of) ? path : { steps: [] })),
    service,
    idle,
    baseline,
  );
  const opensAny = service.exchanges.some(
    (each) => each.dependency === dependency && each.previous === null,
  );
  const holds = nextNumbers(idle, service, baseline);
  const between = keepsConnections && opensAny ? betweenMessages(service, baseline, holds) : [];
  const unmet = keepsConnections ? outageWithoutWork(service, baseline) : [];
  return [...refused, ...unmet, ...between].map((point) => ({
    points: [{ ...point, dependency }],
  }));
}

/** A test that needs a longer silence has work that begins late, and that may open a connection. */
function afterLongQuiet(goals: readonly Goal[], { quietMs }: Baseline): Goal[] {
  const idle = goals.filter(({ points: [point] }) => point!.at === 'idle');
  return goalsWith({ quiet: `${quietMs}ms` }, quietMs > QUIET_MS ? idle : []);
}

/**
 * A dependency can also crash with its work done, or between two calls of a handler.
 *
 * @param alsoLast  adds the last message, whose redelivery no later one keeps out of the outage
 */
function aroundResponses(
  goals: readonly Goal[],
  { keepsConnections }: Use,
  alsoLast: (goal: Goal) => Goal,
): Goal[] {
  const answered = ends(goals, OUTAGES_MAX).filter(({ isUnanswered }) => isUnanswered !== true);
  const followed = answered.filter((goal) => goal !== goals.at(-1));
  return [
    ...goalsWith({ begins: 'beforeResponse' }, answered.map(alsoLast)),
    ...goalsWith({ begins: 'afterResponse' }, followed),
    ...goalsWith({ begins: 'afterResponse', idleClose: true }, keepsConnections ? followed : []),
  ];
}

/** The exchanges that get no point, in words. */
export function exchangesLeftOut(baseline: Baseline): string[] {
  return usesIn(baseline).flatMap((use) => {
    const { service, dependency, handlers, edges, background, keepsConnections } = use;
    const count = [...handlers, ...edges, background].flatMap((goals) =>
      goals.slice(EXCHANGES_MAX),
    ).length;
    const ofLast = edges.filter((own) => own.some(({ lastNth }) => lastNth !== undefined));
    const between = `${service.name} with ${dependency}`;
    const isInParts = service.exchanges.some(
      (each) => each.dependency === dependency && each.restMs !== undefined,
    );
    const { steps, readyMs = 0 } = service;
    const workedEarly = steps.some(
      ({ handling, atMs }) => handling !== undefined && atMs < readyMs,
    );
    return [
      ...(workedEarly ? [`the exchanges of ${between} before it was ready`] : []),
      ...(isInParts
        ? [`a fault after the first part of a response to ${service.name} from ${dependency}`]
        : []),
      ...(count === 0 ? [] : [`${counted(count, 'further exchange')} of ${between}`]),
      ...([...handlers, ...ofLast, background].some(({ length }) => length > OUTAGES_MAX)
        ? [`an outage or an orderly close at a middle exchange of ${between}`]
        : []),
      ...(use.missesLast ? [`a fault at the last exchanges of ${between} (no ack or reply)`] : []),
      ...(use.setsUpLast
        ? [
            `an outage of ${dependency} before the last message, for which ${service.name} sets something up`,
          ]
        : []),
      ...(keepsConnections && leavesClosesOut(service, baseline)
        ? [`an idle close of the connections of ${between} after some of its work`]
        : []),
    ];
  });
}

function groupsOf({ handlers, background, unpaced }: Use): (readonly Goal[])[] {
  return [...handlers, background, unpaced];
}

function unlessUnused(
  baseline: Baseline,
  goalsOf: (use: Use) => readonly Goal[],
): Goal[] | Absence {
  const goals = usesIn(baseline).flatMap(goalsOf);
  if (goals.length > 0) return goals;
  return absent(
    baseline.dependencies.length === 0
      ? 'the test has no nats.dependency()'
      : 'no service used a dependency for its work',
  );
}

function usesIn(baseline: Baseline): Use[] {
  return baseline.services.flatMap((service) => {
    const paced = baseline.paced?.services.find(({ name }) => name === service.name) ?? service;
    return baseline.dependencies.flatMap((dependency) => {
      const isOwn = (each: Exchange): boolean => each.dependency === dependency;
      const [exchanges, inTurn] = [service.exchanges.filter(isOwn), paced.exchanges.filter(isOwn)];
      if (exchanges.length === 0) return [];
      const where = { service: service.name, dependency };
      const sites = sitesIn(inputsIn(paced.steps), baseline.streams);
      const handlerAt = (site: Site<TimedStep>): Handler => handlerOf(site, paced.steps, inTurn);
      const paths = allPathsOf(paced, baseline).map((path) => ({
        ...handlerAt(path),
        ...path.aim,
        of: path.of,
      }));
      const lastMs = (paced.steps.at(-1)?.atMs ?? 0) + AFTERMATH_MS;
      const late = inTurn.filter(({ atMs }) => atMs > lastMs).slice(0, SAMPLE.exchanges);
      const polls = !areGoodbyes(late, inTurn);
      const pollsOften = polls && shapesOf(late.map(bySizeAlone)).some(({ nth }) => nth > 1);
      const handled = [...paths, ...(pollsOften ? [] : paths.flatMap(longestOf))];
      const handlers = handled
        .map((each) => handlerGoals(each, polls, where))
        .filter(({ length }) => length > 0);
      const unusual = paths.flatMap((each) => edgesOf(each, pollsOften));
      const lasts = paths.flatMap((each) => lastsOf(each, polls, [...handled, ...unusual]));
      const edges = [...unusual, ...lasts].map((each) =>
        handlerGoals(each, polls, where).map((goal) => ({ ...goal, mayNotRecur: true })),
      );
      // A poll may have fallen into the time of a handler.
      const known = paths
        .flatMap(({ typical }) => shapesOf(typical.own))
        .filter((shape) => !late.some((each) => fits(each, shape)));
      const struck = handled.flatMap(({ typical }) => typical.own);
      const sample = inputsIn(paced.steps).slice(0, SAMPLE.exchanges);
      const byInput = new Map(
        sample.map((each) => [each, exchangesFor(each, paced.steps, inTurn)]),
      );
      const inHandlers = [...new Set([...byInput.values()].flat())];
      const background = backgroundGoals(exchanges, { known, struck, inHandlers }, where);
      const loaded = loadGoals(service, exchanges, struck.length > 0 ? known : [], baseline);
      const kinds = sites.map(handlerAt);
      const setUps = setUpsIn([...kinds, ...paths], sample, baseline);
      const ofKinds = [
        ...setUpPoints(setUps, exchanges, service, baseline),
        ...kindPoints(kinds, loaded.underLoad[0]?.shape, service, baseline),
      ].map((point) => ({ points: [{ ...where, ...point }] }));
      const kept = keptOpenings(inTurn);
      const afterLast = (opens: (each: Exchange) => boolean): Point[] =>
        afterLastOpening(paced, (input) => byInput.get(input)?.some(opens) === true, baseline);
      // Short connections, as of a health check, must not hide one that stays.
      const opened = [
        ...afterLast(({ previous }) => previous === null),
        ...afterLast((each) => kept.has(each)),
      ]
        .filter(({ hold }, at, all) => hold !== all[at - 1]?.hold)
        .filter(({ hold }) =>
          ofKinds.every(({ points: [other] }) => other!.at !== 'idle' || other!.hold !== hold),
        )
        .map((point) => ({ points: [{ ...point, dependency }] }));
      return {
        service,
        dependency,
        handlers,
        edges,
        missesLast: paths.some((each) => each.endsUnseen && needsAny(each)),
        needing: paths.filter(needsAny).map(({ of }) => of),
        background,
        ...loaded,
        ofKinds: [
          ...ofKinds,
          ...opened,
          ...paths.flatMap((each) => beforeLaterOpening(each, kept, late, where)),
        ],
        setsUpLast: setUps.includes(baseline.sentByTest),
        keepsConnections: [...exchanges, ...inTurn].some(({ previous }) => previous !== null),
      };
    });
  });
}

/** Whether each of these ends a connection that was in use, as every request like it does. */
function areGoodbyes(late: readonly Exchange[], all: readonly Exchange[]): boolean {
  const followedMs = new Set(all.map(({ previous }) => previous?.atMs));
  const followed = all.filter(({ atMs }) => followedMs.has(atMs));
  return late.every(({ bytes, previous, wordings: [wording] }) => {
    const shape = { bytes, after: null, ...(wording !== undefined && { wording }) };
    return previous !== null && !followed.some((each) => fits(each, shape));
  });
}

/**
 * At most the test's last message is held back. The first exchange opens connections, and the second
 * often ends a short first batch. A stream goes on delivering during an outage, however calm it was.
 */
function loadGoals(
  { name: service, steps }: KnownService,
  exchanges: readonly Exchange[],
  known: readonly Shape[],
  baseline: Baseline,
): Pick<Use, 'unpaced' | 'underLoad'> {
  const { sentByTest } = baseline;
  const { dependency } = exchanges[0]!;
  const where = { service, dependency, ...(sentByTest > 1 && { hold: sentByTest }) };
  const { isBurst, mayPileUp } = loadOf(steps, baseline);
  const isAmid = backlogRule(steps);
  const amidBatch = (count: number): number => Math.max(2, placeIn(count, 0));
  return {
    unpaced: isBurst ? amidBurst(exchanges, known, amidBatch, isAmid, where) : [],
    underLoad: mayPileUp ? amidBurst(exchanges, known, () => 2, isAmid, where) : [],
  };
}

/**
 * The numbers of the test's messages that may set something up, which their handler then keeps: its first
 * that opens a connection, and its first with any exchange, if that has more than the others.
 */
function setUpsIn(
  handlers: readonly Handler[],
  inputs: readonly TimedStep[],
  baseline: Baseline,
): number[] {
  const { sends, services, paced } = baseline;
  const causeOf = causesIn(inputs, baseline);
  const numberOf = numbersOf(paced?.services ?? services, sends);
  const numbers = handlers.filter(needsAny).flatMap(({ all, typical }, place) => {
    const first = all.find(({ own }) => own.length > 0)!;
    const opener = all.find(({ own }) => own.some(({ previous }) => previous === null));
    return [opener ?? [], first.own.length > typical.own.length ? first : []]
      .flat()
      // A message from another service has no number in the test. The first one takes that of its cause.
      .flatMap(({ step }) => numberOf(step) ?? (place === 0 ? causeOf(step) || 1 : []));
  });
  return [...new Set(numbers)];
}

/**
 * Before each of these messages. Behind a relay or a timer, a connection opens later than the message that
 * causes it, so one outage begins before any message and lets them all in.
 */
function setUpPoints(
  numbers: readonly number[],
  exchanges: readonly Exchange[],
  service: KnownService,
  baseline: Baseline,
): Point[] {
  const { sentByTest, services } = baseline;
  // The messages of the test's own client are not counted.
  const hasOwnClient = sentByTest === 0 && inputsIn(service.steps).length > 0;
  const points = numbers
    .filter((number) => number < sentByTest || hasOwnClient)
    .map((number) => idleBefore(number, service, baseline));
  const opensLater = !numbers.includes(1) && exchanges.some(({ previous }) => previous === null);
  if (opensLater && (sentByTest > 1 || hasOwnClient))
    points.push({ at: 'ready', nth: service.instances, hold: Math.max(2, sentByTest) });
  // At `ready`, a service that the test starts later would have to start during the outage.
  return points.filter(({ at }) => at !== 'ready' || service === services.at(-1));
}

/**
 * An outage before its message would fail the handler's earlier exchange, and end before this connection opens.
 *
 * @param polls  exchanges outside handlers. Others like them can shift a place.
 */
function beforeLaterOpening(
  { source, all, path }: Handler,
  kept: ReadonlySet<Exchange>,
  polls: readonly Exchange[],
  where: Where,
): Goal[] {
  const goals = all
    .filter(({ own }) => own.some((each) => kept.has(each)))
    .flatMap(({ nth, own }) => {
      const calls = shapesOf(own)
        .map((shape, at) => ({ shape, exchange: own[at]! }))
        .filter(({ shape }) => !polls.some((each) => fits(each, shape)));
      return calls.slice(0, -1).flatMap(({ shape, exchange }, at): Goal[] => {
        if (exchange.responseBytes === 0 || !kept.has(calls[at + 1]!.exchange)) return [];
        const point = {
          ...where,
          ...source,
          nth,
          exchange: at + 1,
          begins: 'afterResponse',
        } as const;
        return [{ points: [point], ...(polls.length > 0 && { shape }), ...(path && { path }) }];
      });
    });
  return goals.slice(0, OUTAGES_MAX);
}

/**
 * A later kind may have connections of its own, which the outages at the test's first messages do not meet.
 *
 * @param loaded  of the outage under load. It comes early only if each message has that shape.
 */
function kindPoints(
  handlers: readonly Handler[],
  loaded: Shape | undefined,
  service: KnownService,
  baseline: Baseline,
): Point[] {
  const { sentByTest, sends, services, paced } = baseline;
  const numberOf = numbersOf(paced?.services ?? services, sends);
  const { mayPileUp } = loadOf(service.steps, baseline);
  return handlers.filter(needsAny).flatMap(({ source, all, usual, typical }, place) => {
    const first = all.find(({ own }) => own.length > 0)!;
    const number = numberOf(first.step) ?? sentByTest;
    const isLater = place > 0 || number > 1;
    const isMet = loaded && usual.every(({ own }) => own.some((each) => fits(each, loaded)));
    const hold = sentByTest > 1 && { hold: sentByTest };
    const where = { service: service.name, ...source, nth: typical.nth };
    const [nth = typical.nth] = placesAmidBacklog(
      { fault: 'dependencyOutage', ...where },
      baseline,
    );
    const points: (Point | false)[] = [
      (isLater || isMet !== true) &&
        mayPileUp &&
        typical.own.length > 0 && { nth, exchange: 1, ...hold },
      isLater && number < sentByTest && { at: 'idle', nth: first.nth, hold: number + 1 },
    ];
    return points.flatMap((point) => (point ? { ...source, ...point } : []));
  });
}

function needsAny({ all }: Handler): boolean {
  return all.some(({ own }) => own.length > 0);
}

function loadOf(
  steps: readonly TimedStep[],
  { sentByTest, sentSingly }: Baseline,
): { readonly isBurst: boolean; readonly mayPileUp: boolean } {
  const isBurst = sentByTest - sentSingly > 1 || hasBacklog(steps);
  return { isBurst, mayPileUp: isBurst || steps.some(({ kind }) => kind === 'delivery') };
}

/** Whether an instance received a message before it had finished the one before. */
function hasBacklog(steps: readonly TimedStep[]): boolean {
  const busy = new Set<string>();
  for (const { service, kind, handling } of steps) {
    if (handling !== undefined) busy.delete(service);
    if (!INPUTS.includes(kind)) continue;
    if (busy.has(service)) return true;
    busy.add(service);
  }
  return false;
}

function isKnownByRequest({ shape }: Goal): boolean {
  return shape?.response === undefined;
}

function ends(goals: readonly Goal[], countMax: number): readonly Goal[] {
  const half = countMax / 2;
  return goals.length <= countMax ? goals : [...goals.slice(0, half), ...goals.slice(-half)];
}
