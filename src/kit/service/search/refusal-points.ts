/** The ways in which a stream refuses a publish or leaves it unanswered. A client reports each one differently. */
import { listed } from '../../../base/text.js';
import { matches } from '../../../verify/selection.js';
import type { Baseline } from './baseline.js';
import { shortWindows } from './blind-spots.js';
import { OUTAGE_MS, REFUSED_FOR_MS } from './effects/connection.js';
import { goalsWith, type Goal, type PointFinder } from './goal.js';
import type { PlannedTrial } from './plan.js';
import {
  areForRepeated,
  isFollowedInHandler,
  isOnlyForRepeated,
  publishesAt,
} from './publish-sites.js';
import { siteText } from './sites.js';

/**
 * Each point also gets an error in the response, and three long refusals. But a NATS request may rightly get an
 * error as its reply, and outside a handler no unfinished message shows that a service still owes a retry.
 * So only the others keep their further point, at the last publish. It gets the long refusals only in a
 * stream in which messages replace each other.
 */
export function withEachResponse(find: PointFinder): PointFinder {
  return (setting) => {
    const found = find(setting);
    if ('cause' in found) return found;
    const { baseline } = setting;
    const comesAgain = ({ points }: Goal): boolean => isOnlyForRepeated(points[0]!, baseline);
    const isFollowed = ({ points }: Goal): boolean => isFollowedInHandler(points[0]!, baseline);
    const meeting = (count: number): Goal[] =>
      found.map((goal) => withLastIfRepeated(goal, baseline, count));
    const goals = meeting(Infinity);
    const long = goals
      .filter(comesAgain)
      .map((goal) => (isReplaced(goal, baseline) ? goal : withoutLast(goal)));
    const both = long.filter(isFollowed);
    return [
      ...goals,
      // An error meets only one message, so it spares the requests that follow.
      ...goalsWith({ response: 'error' }, meeting(1)),
      ...goalsWith(
        { response: 'electionEnds' },
        goals.filter((goal) => isFollowed(goal) && !comesAgain(goal)),
      ),
      ...goalsWith({ response: 'longElection' }, both),
      ...goalsWith({ response: 'dropped' }, both),
      ...goalsWith({ response: 'longNoResponders' }, long),
      ...goalsWith({ response: 'noLeader' }, long),
      ...goalsWith({ response: 'noQuorum' }, long),
    ];
  };
}

/** A service may confirm its message after a refusal, and repeat the publish from memory. */
export function alsoRefusedFirst(toStreams: PointFinder, find: PointFinder): PointFinder {
  return (setting) => {
    const [found, stored] = [find(setting), toStreams(setting)];
    if ('cause' in found || 'cause' in stored) return found;
    const { baseline } = setting;
    const all = stored.map((goal) => withLastIfRepeated(goal, baseline, Infinity));
    const goals = goalsWith({ refusedFirst: true }, all);
    // The kill has to follow the ack. But a NATS request may rightly fail after a longer refusal.
    const ms = Math.min(OUTAGE_MS, Math.ceil(2 * baseline.slowestHandlerMs));
    const slow = goals.filter(
      ({ points }) => ms > REFUSED_FOR_MS && isOnlyForRepeated(points[0]!, baseline),
    );
    return [...found, ...goals, ...goalsWith({ refusedFor: `${ms}ms` }, slow)];
  };
}

/** The same choice of last publishes, for a fault that meets only one. */
export function lastOnlyIfRepeated(find: PointFinder): PointFinder {
  return (setting) => {
    const found = find(setting);
    return 'cause' in found
      ? found
      : found.map((goal) => withLastIfRepeated(goal, setting.baseline, 1));
  };
}

function withLastIfRepeated(goal: Goal, baseline: Baseline, count: number): Goal {
  return areForRepeated(goal.points.at(-1)!, baseline, count) ? goal : withoutLast(goal);
}

function withoutLast(goal: Goal): Goal {
  return { ...goal, points: goal.points.slice(0, 1) };
}

/** Whether the stream of its publish keeps only the latest messages of a subject. */
function isReplaced({ points: [point] }: Goal, { services, streams }: Baseline): boolean {
  const { steps } = services.find(({ name }) => name === point!.service)!;
  const patterns = streams.flatMap(({ replaces, subjects }) => (replaces === true ? subjects : []));
  return publishesAt(point!, steps).some(({ subject }) =>
    patterns.some((pattern) => matches(pattern, subject)),
  );
}

/**
 * A client reports a time-out differently from a broken connection. Its wait would count toward `recoverWithin`.
 * A relay may rightly leave its last retry to later work, so the point at the last publish also needs messages that come again.
 */
export function alsoOnOpenConnection(find: PointFinder): PointFinder {
  return (setting) => {
    const found = find(setting);
    if ('cause' in found || setting.options.recoverWithin !== undefined) return found;
    const repeated = found.filter(({ points }) =>
      isOnlyForRepeated(points[0]!, setting.baseline, 'publishAck'),
    );
    const goals = found.map((goal) => (repeated.includes(goal) ? goal : withoutLast(goal)));
    const long = repeated.map(withoutLast);
    // No service can help a duplicate after an outage that outlasts the window.
    const isRemembered = shortWindows(setting.baseline).length === 0;
    return [
      ...goals,
      ...goalsWith({ staysOpen: true }, long),
      ...goalsWith({ staysOpen: true, response: 'longNoResponders' }, isRemembered ? long : []),
    ];
  };
}

/** The kinds of subject on which some publish gets only a short refusal, in words. */
export function shortRefusals(trials: readonly PlannedTrial[], baseline: Baseline): string[] {
  const short = trials
    .map(({ point }) => point)
    .filter(({ fault }) => fault === 'refusePublish' || fault === 'losePublish')
    .filter((point) => !isOnlyForRepeated(point, baseline));
  const sites = listed([...new Set(short.map(siteText))]);
  return short.length === 0
    ? []
    : [
        `long refusals and a lost last publish on ${sites} (a NATS request, an ordered consumer, a timer or a relay publishes there)`,
      ];
}
