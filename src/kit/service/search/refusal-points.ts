/** The ways in which a stream refuses a publish. A client reports each one differently. */
import type { PointFinder } from './goal.js';
import { isOnlyForRepeated } from './publish-sites.js';

/** The second try of each goal gets an error in the response. */
export function laterWithError(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    return goals.map((goal) => ({
      ...goal,
      points: goal.points.map((point, round) =>
        round === 0 ? point : { ...point, response: 'error' as const },
      ),
    }));
  };
}

/**
 * Each goal also gets a long refusal. But a NATS request may rightly get an error as its reply, and
 * outside a handler no unfinished message shows that a service still owes a retry.
 */
export function alsoWithoutLeader(find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const long = goals
      .map(({ points: [point] }) => point!)
      .filter((point) => isOnlyForRepeated(point, setting.baseline))
      .map((point) => ({ points: [{ ...point, response: 'noLeader' as const }] }));
    return [...goals, ...long];
  };
}
