/** No stream takes a publish, and the service crashes before that is over. What it keeps only in memory is lost. */
import { counted } from '../../../../base/text.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes } from '../../../../io/waits.js';
import type { Refusal } from '../../proxy/client-observer.js';
import type { FaultPoint } from '../fault-point.js';
import { isConfirmation } from '../frame-points.js';
import { missed, proved, type Injection, type Proof } from '../injection.js';
import { REFUSED_FOR_MS, refusedBy, repeatsOf } from './connection.js';
import { endProcess, type Ending } from './process.js';

/** Of concurrent handlers, another one may confirm its message first. */
const FIRST_CONFIRMATIONS = [1, 2, 3];

interface RefusedKill extends Ending {
  readonly refused: number;
  /** How many messages it has confirmed meanwhile. */
  readonly confirmed: number;
  /** Whether other messages were refused too. */
  readonly metOthers: boolean;
}

/** 0: the point has no length of its own. */
export function refusalMsOf({ refusedFor }: FaultPoint): number {
  return refusedFor === undefined ? 0 : parsePositiveDuration('refusedFor', refusedFor);
}

/** @internal */
export async function killWhileRefused(on: Injection): Promise<RefusedKill> {
  const { service, parts, point } = on;
  const { observer } = service.proxies;
  const [isRefused, isStruck] = [refusedBy(on), repeatsOf(on.step!.label)];
  let metOthers = false;
  const fits: Refusal['fits'] = (publish) => {
    if (!isRefused(publish)) return false;
    metOthers ||= !isStruck(publish);
    return true;
  };
  observer.refuse({ fits, untilMs: Infinity });
  parts.faults.add({ fault: 'refused publish', on: service.name }, parts.traffic.lastAcked);
  let confirmed = 0;
  const atTheFrame = new Promise<void>((resolve) => {
    on.watchSteps((each) => {
      const isOwn = each.service === on.step!.service;
      if (isOwn && isConfirmation(each) && ++confirmed === point.confirmations) resolve();
    });
  });
  await Promise.race([atTheFrame, passes(refusalMsOf(point) || REFUSED_FOR_MS, parts.signal)]);
  const seen = { refused: observer.refused, confirmed, metOthers };
  // The signal follows in the same turn, so no retry gets through.
  observer.refuse({ fits, untilMs: 0 });
  return { ...(await endProcess('SIGKILL', on)), ...seen };
}

/**
 * A confirmation is a promise from its first moment on, so it calls for a kill there. A second later the service
 * may have saved what it could not publish. And a later publish that succeeds can move a checkpoint past the refused one.
 *
 * @internal
 */
export function refusedUntilTheKill(
  { refused, confirmed, metOthers }: RefusedKill,
  { point, service }: Injection,
): Proof {
  if (refused === 0) return missed('noEffect', 'the client had no subscription for the response');
  const text = `${counted(refused, 'attempt')} refused, and the process ended`;
  if (point.confirmations !== undefined) {
    const unmet = `a kill of ${service.group} at a confirmation during a refusal`;
    return proved(text, confirmed < point.confirmations ? [unmet] : []);
  }
  const further: Partial<FaultPoint>[] = placesAmong(confirmed).map((confirmations) => ({
    confirmations,
  }));
  if (metOthers && point.response === undefined) further.push({ response: 'electionEnds' });
  return { ...proved(text), further };
}

/** The first ones may be errors in the body of a reply, so a late one follows. The very last may not recur. */
export function placesAmong(confirmed: number): number[] {
  const late = Math.max(FIRST_CONFIRMATIONS.length + 1, confirmed - 1);
  return [...FIRST_CONFIRMATIONS, late].filter((place) => place <= confirmed);
}
