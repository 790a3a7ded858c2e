/** No stream takes a publish, and the service crashes before that is over. What it keeps only in memory is lost. */
import { counted } from '../../../../base/text.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes } from '../../../../io/waits.js';
import type { FaultPoint } from '../fault-point.js';
import { isConfirmation } from '../frame-points.js';
import { missed, proved, type Injection, type Proof } from '../injection.js';
import { REFUSED_FOR_MS, refusedBy } from './connection.js';
import { endProcess, type Ending } from './process.js';

/** Of concurrent handlers, another one may confirm its message first. */
const CONFIRMATIONS_MAX = 3;

interface RefusedKill extends Ending {
  readonly refused: number;
  /** How many messages it has confirmed meanwhile. */
  readonly confirmed: number;
}

/** 0: the point has no length of its own. */
export function refusalMsOf({ refusedFor }: FaultPoint): number {
  return refusedFor === undefined ? 0 : parsePositiveDuration('refusedFor', refusedFor);
}

/** @internal */
export async function killWhileRefused(on: Injection): Promise<RefusedKill> {
  const { service, parts, point } = on;
  const { observer } = service.proxies;
  const fits = refusedBy(on);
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
  const seen = { refused: observer.refused, confirmed };
  // The signal follows in the same turn, so no retry gets through.
  observer.refuse({ fits, untilMs: 0 });
  return { ...(await endProcess('SIGKILL', on)), ...seen };
}

/**
 * A confirmation is a promise from its first moment on, so it calls for a kill there. A second later the service
 * may have saved what it could not publish.
 *
 * @internal
 */
export function refusedUntilTheKill(
  { refused, confirmed }: RefusedKill,
  { point, service }: Injection,
): Proof {
  if (refused === 0) return missed('noEffect', 'the client had no subscription for the response');
  const text = `${counted(refused, 'attempt')} refused, and the process ended`;
  if (point.confirmations !== undefined) {
    const unmet = `a kill of ${service.group} at a confirmation during a refusal`;
    return proved(text, confirmed < point.confirmations ? [unmet] : []);
  }
  const length = Math.min(confirmed, CONFIRMATIONS_MAX);
  const further = Array.from({ length }, (_, at) => ({ confirmations: at + 1 }));
  return { ...proved(text), further };
}
