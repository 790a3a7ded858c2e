/**
 * Whether the messages that a fault has met could show harm. Nobody misses one that has a duplicate, or
 * that the service turns down. The plan aims past those, but only the trial shows which ones came.
 */
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import type { Circumstances } from './circumstances.js';
import type { FaultPoint } from './fault-point.js';
import { isOutage } from './faults.js';
import type { Situations } from './injection.js';
import { isTurnedDown, mayShowNoHarm, newInputsIn } from './paths.js';

type Seen = Pick<Circumstances, 'beganMs' | 'inHand' | 'inShutdown' | 'afterNotice'>;

/** @param steps  those of the trial */
export function tellingMet(
  point: FaultPoint,
  { services }: Pick<Baseline, 'services'>,
  steps: readonly TimedStep[],
  seen: Seen,
): Situations {
  const met = { tested: [] as string[], notTested: [] as string[] };
  for (const { name, steps: known } of services) {
    if (name !== (point.service ?? name)) continue;
    const instances = new Set(known.map(({ service }) => service));
    const mute = new Set(known.filter(mayShowNoHarm).map(keyOf));
    // Otherwise no trial could do better, and a pass names the duplicates of each kind.
    if (inputsIn(known).every((step) => mute.has(keyOf(step)))) continue;
    const isOwn = ({ service }: Step): boolean => instances.has(service);
    // The body of a request may differ in each trial.
    for (const step of steps) if (isOwn(step) && isTurnedDown(step)) mute.add(keyOf(step));
    const later = newInputsIn(steps).filter((step) => isOwn(step) && step.atMs > seen.beganMs);
    for (const [when, messages] of Object.entries(witnessesOf(point, seen, later))) {
      const own = messages.filter(isOwn);
      if (own.length === 0) continue;
      const text = `a message for ${name} ${when} that has no duplicate and is not turned down`;
      met[own.every((step) => mute.has(keyOf(step))) ? 'notTested' : 'tested'].push(text);
    }
  }
  return met;
}

/** The messages on which a trial rests, by when they came. */
function witnessesOf(
  { fault, at, amidMessages = false }: FaultPoint,
  { inHand, inShutdown, afterNotice }: Seen,
  later: readonly Step[],
): Record<string, readonly Step[]> {
  const isAway = at === 'idle' && !amidMessages && ['partition', 'sigterm'].includes(fault);
  return {
    'in its shutdown': amidMessages ? inShutdown : [],
    'after a lame-duck notice': afterNotice,
    'in its handler at a partition': fault === 'partition' ? inHand.slice(0, 1) : [],
    [`during an idle ${fault}`]: isAway ? later.slice(0, 1) : [],
    [`after ${fault}`]: isOutage(fault) ? later : [],
  };
}

function keyOf({ label, headersDigest = '' }: Step): string {
  return `${label} ${headersDigest}`;
}
