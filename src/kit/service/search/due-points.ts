/** The kills after which the unfinished message is the first that the service gets. */
import { HTTP, type Step } from '../proxy/traffic.js';
import type { FaultTrigger } from './fault-point.js';
import { isTriggeredBy } from './frame-points.js';
import { goalsWith, type PointFinder } from './goal.js';
import { deliveryKey, furtherReplies } from './paths.js';
import { numbersOf } from './sends.js';
import { isAt, isDurableIn, strayRule } from './sites.js';

/**
 * A service may take messages before it has loaded the state for their kind. Another instance would
 * get them first. An HTTP request is repeated every 10 ms in any trial, and other clients than the test's may not wait.
 */
export function alsoDueAtStart(trigger: FaultTrigger, find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    const { baseline, options } = setting;
    const mayHelp = options.redelivery !== 'ackWait' || trigger === 'reply';
    if ('cause' in goals || !mayHelp || options.recoverWithin !== undefined) return goals;
    const numberOf = numbersOf(baseline.services, baseline.sends);
    const firsts = goals.flatMap((goal) => {
      const point = goal.points[0]!;
      const { hasSiblings, steps } = baseline.services.find(({ name }) => name === point.service)!;
      const isStray = strayRule(
        point,
        steps.filter(({ kind }) => kind === 'reply'),
        baseline.streams,
      );
      const isOutOfReach = (step: Step): boolean =>
        step.kind === 'reply' &&
        isAt(point, step, false) &&
        !isStray(step) &&
        (step.subscription === HTTP || numberOf(step) === undefined);
      // `nats.request()` is content with the first reply.
      const isFurther = (): boolean => {
        const replies = steps.filter((step) => step.kind === 'reply' && isAt(point, step, false));
        return furtherReplies(steps).has(replies[point.nth! - 1]!);
      };
      const isLeftOut =
        hasSiblings || (trigger === 'reply' && (steps.some(isOutOfReach) || isFurther()));
      return isLeftOut ? [] : { ...goal, points: [point] };
    });
    return [...goals, ...goalsWith({ dueAtStart: true }, firsts)];
  };
}

/** A newer message, or the time until a redelivery, can repair what half a handler has left. */
export function alsoDueInHandlers(trigger: 'publish' | 'receive', find: PointFinder): PointFinder {
  return (setting) => {
    const goals = find(setting);
    const {
      baseline: { services, streams },
      options,
    } = setting;
    if ('cause' in goals || options.redelivery === 'ackWait' || options.recoverWithin !== undefined)
      return goals;
    const firsts = goals.flatMap((goal) => {
      const point = goal.points[0]!;
      const { hasSiblings, steps } = services.find(({ name }) => name === point.service)!;
      const struck = steps.filter(
        (step) => isTriggeredBy(trigger, step) && isAt(point, step, isDurableIn(streams, step)),
      )[point.nth! - 1];
      if (struck === undefined || hasSiblings || goal.handler?.isQuick === true) return [];
      const isInHandler = steps
        .slice(steps.indexOf(struck))
        .some(
          (end) =>
            end.handling !== undefined &&
            isDurableIn(streams, end) &&
            (trigger === 'publish'
              ? end.handling.receivedMs <= struck.atMs
              : deliveryKey(end) === deliveryKey(struck)),
        );
      return isInHandler ? { ...goal, points: [point] } : [];
    });
    return [...goals, ...goalsWith({ dueAtStart: true }, firsts)];
  };
}
