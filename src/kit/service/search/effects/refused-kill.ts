/** No stream takes a publish, and the service crashes before that is over. What it keeps only in memory is lost. */
import { counted } from '../../../../base/text.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes } from '../../../../io/waits.js';
import type { FaultPoint } from '../fault-point.js';
import { missed, proved, type Injection, type Proof } from '../injection.js';
import { REFUSED_FOR_MS, refusedBy } from './connection.js';
import { endProcess, type Ending } from './process.js';

interface RefusedKill extends Ending {
  readonly refused: number;
}

/** 0: the point has no length of its own. */
export function refusalMsOf({ refusedFor }: FaultPoint): number {
  return refusedFor === undefined ? 0 : parsePositiveDuration('refusedFor', refusedFor);
}

/** @internal */
export async function killWhileRefused(on: Injection): Promise<RefusedKill> {
  const { service, parts } = on;
  const { observer } = service.proxies;
  const fits = refusedBy(on);
  observer.refuse({ fits, untilMs: Infinity });
  parts.faults.add({ fault: 'refused publish', on: service.name }, parts.traffic.lastAcked);
  await passes(refusalMsOf(on.point) || REFUSED_FOR_MS, parts.signal);
  const { refused } = observer;
  // The signal follows in the same turn, so no retry gets through.
  observer.refuse({ fits, untilMs: 0 });
  return { ...(await endProcess('SIGKILL', on)), refused };
}

export function refusedUntilTheKill({ refused }: RefusedKill): Proof {
  return refused > 0
    ? proved(`${counted(refused, 'attempt')} refused, and the process ended`)
    : missed('noEffect', 'the client had no subscription for the response');
}
