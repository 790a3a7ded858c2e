/** The points at the frames that a service sends and receives. */
import { pushAll } from '../../../base/collections.js';
import { matches } from '../../../verify/selection.js';
import { INPUTS, type Step } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import { otherBranches } from './branches.js';
import type { FaultTrigger } from './fault-point.js';
import { absent, goalsWith, HIDDEN, placeIn, type PointFinder } from './goal.js';
import { byHandler, lastLike, offsetsIn } from './publish-sites.js';
import { causeRule, partsOf, sitesIn } from './sites.js';

/** After these, a message does not come again. */
export const FINAL_FRAMES: readonly (FaultTrigger | Step['kind'])[] = ['ack', 'term', 'reply'];

/** Whether nobody sends its message again after this step. */
export function isFinalAnswer({ kind, rejection }: Step): boolean {
  return FINAL_FRAMES.includes(kind) && rejection !== 'busy';
}

/** Whether it tells the sender that its message is done. */
export function isConfirmation(step: Step): boolean {
  return isFinalAnswer(step) && step.rejection === undefined;
}

const NO_FRAMES: Readonly<Partial<Record<FaultTrigger, string>>> = {
  ack: 'no service acknowledged a message',
  term: 'no service terminated a message',
  publish: 'no service published a message',
  publishAck: 'no service published to a stream and awaited the response',
  reply: 'no service replied to a request',
};

export function isTriggeredBy(trigger: FaultTrigger, { kind }: Step): boolean {
  return trigger === 'receive' || trigger === 'idle' ? INPUTS.includes(kind) : trigger === kind;
}

interface Choice {
  readonly tries: number;
  /** Takes only the publishes that a stream stores. */
  readonly toStream?: boolean;
  /**
   * Further tries. Other code handles an empty state, and nothing replaces what the last message has written.
   * But a test may end with messages that must change nothing, so `late` means the two before it.
   */
  readonly edges?: readonly ('first' | 'late' | 'last')[];
}

export function atFrames(
  trigger: FaultTrigger,
  { tries, toStream = false, edges = [] }: Choice,
): PointFinder {
  return ({ baseline, options }) => {
    const isStored = storedIn(baseline);
    // A core message may be lost by design.
    const isMeant = (step: Step): boolean => !toStream || isStored(step);
    // No work follows the last frame, so it shows no recovery.
    const hasLast = edges.includes('last') && options.recoverWithin === undefined;
    const goals = baseline.services.flatMap((known) => {
      const { name: service, steps } = known;
      const causeOf = causeRule(steps, baseline.streams);
      return sitesIn(
        steps.filter((step) => isTriggeredBy(trigger, step)),
        baseline.streams,
      )
        .flatMap((site) => partsOf(site, (step) => `${isMeant(step)} ${causeOf(step)}`))
        .filter((site) => isMeant(site.steps[0]!))
        .flatMap((site) => byHandler(site, steps, baseline))
        .flatMap((site) =>
          offsetsIn(site, steps, baseline).map((offset) => {
            const { places, where, path } = site;
            const ats = Array.from(
              { length: tries },
              (_, round) => (placeIn(places.length, round) - 1 + offset) % places.length,
            );
            if (edges.includes('first')) ats.push(0);
            if (hasLast) ats.push(lastLike(ats[0]!, site, steps));
            if (hasLast && edges.includes('late'))
              pushAll(
                ats,
                [places.length - 2, places.length - 3].filter((at) => at >= 0),
              );
            if (FINAL_FRAMES.includes(trigger) && options.recoverWithin === undefined)
              pushAll(ats, otherBranches(site, ats, known, baseline));
            return {
              points: ats.map((at) => ({ service, ...where, nth: places.at(at)! })),
              ...(path && { path }),
            };
          }),
        );
    });
    if (goals.length > 0) return goals;
    if (baseline.isOpaque) return HIDDEN;
    return absent(toStream ? 'no service published on a subject of a stream' : NO_FRAMES[trigger]!);
  };
}

/**
 * A service that starts again or reloads its state after a broken connection never gets a redelivery
 * in the state that its first delivery has left. That trial has no outage to time.
 */
export function alsoWithoutBreak(find: PointFinder): PointFinder {
  return (setting) => {
    const found = find(setting);
    if ('cause' in found || setting.options.recoverWithin !== undefined) return found;
    return [...found, ...goalsWith({ staysOpen: true }, found)];
  };
}

/** A server can map a subject to that of a stream, which only the stream's response shows. */
export function storedIn({ streams, services }: Baseline): (step: Step) => boolean {
  const acks = services.flatMap(({ steps }) => steps.filter(({ kind }) => kind === 'publishAck'));
  const confirmed = new Set(acks.map(({ subject }) => subject));
  const patterns = streams.flatMap(({ subjects }) => subjects);
  return ({ subject }) => confirmed.has(subject) || patterns.some((each) => matches(each, subject));
}
