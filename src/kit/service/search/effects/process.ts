/** Ends a service's process, and shows that it was at work and is gone. */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { LockstepError } from '../../../../base/errors.js';
import { duration } from '../../../../base/text.js';
import { poll } from '../../../../io/waits.js';
import type { Unfinished } from '../../proxy/in-hand.js';
import type { TimedStep } from '../../proxy/traffic.js';
import { isAtRest } from '../fault-point.js';
import { missed, proved, type Injection, type Observed, type Proof } from '../injection.js';
import { cameAgain } from './redelivery.js';

/** A kill that comes later than this after its frame misses even a slow write. */
const LATE_MS = 15;
const FOR_THE_SOCKETS = { withinMs: 5_000, everyMs: 10 };

/** @internal */
export interface Ending extends Observed {
  readonly lagMs: number;
  readonly wasBusy: boolean;
  /** Whether the message of the trigger was unfinished. */
  readonly wasInHand: boolean;
  /** Whether all earlier ones of its source were finished. */
  readonly wasOldest: boolean;
  readonly label: string;
  /** From the trigger to the end of that message. */
  readonly handlerMs: number;
}

/**
 * The signal is sent before the first `await`. Errors: those of a service that does not stop or
 * start; undecided, if a process survived.
 *
 * @param whileDown  the next process starts when this is over; by default, when its siblings have taken what it left
 * @internal
 */
export async function endProcess(
  signal: 'SIGKILL' | 'SIGTERM',
  on: Injection,
  whileDown = on.handOver ?? undefined,
): Promise<Ending> {
  const { service, step, message } = on;
  const { connections, process } = service.proxies.observer;
  const wasBusy = process.inHand.isBusy;
  const wasOldest = (message?.beganMs ?? null) !== null;
  const lagMs = on.lagMs + Date.now() - on.triggeredMs;
  const [endedMs, wasInHand] = await Promise.all([
    service.interrupt(signal, whileDown),
    staysInHand(message),
  ]);
  if (!(await poll(FOR_THE_SOCKETS, () => connections.every(({ isEnded }) => isEnded)))) {
    const cause =
      'No signal reaches a process in a container or on another host; start it directly';
    const text = `the connection of ${service.name} outlived ${signal}, so it was not ended. ${cause}`;
    throw new LockstepError('undecided', text);
  }
  const handlerMs = Math.max(0, (message?.finishedMs ?? 0) - on.triggeredMs);
  return {
    endedMs,
    lagMs,
    wasBusy,
    handlerMs,
    label: step?.label ?? '',
    wasInHand,
    wasOldest,
  };
}

/** An ack that was sent before the signal may still wait in its socket, which is read in between. */
async function staysInHand(message: Unfinished | null): Promise<boolean> {
  await nextIteration();
  await nextIteration();
  return message?.finishedMs === null;
}

/** @internal */
export function endedWithoutTheFrame(_: Ending, on: Injection): Proof {
  const ended = 'the frame was lost, and the process ended';
  return ['ack', 'term'].includes(on.step!.kind) ? cameAgain(ended, on) : proved(ended);
}

/** @internal */
export function endedInTime({ lagMs }: Ending): Proof {
  return lagMs <= LATE_MS
    ? { ...proved(`the kill came within ${duration(Math.ceil(lagMs))}`), lagMs }
    : missed('late', `the machine was busy, so the kill may have come ${duration(lagMs)} late`);
}

/** @internal */
export function endedAtWork(
  { wasInHand, wasOldest, wasBusy, label, handlerMs }: Ending,
  { service, point, step, parts }: Injection,
): Proof {
  if (isAtRest(point)) {
    const busy = `a signal to an idle ${service.group}, which always had a message in hand`;
    return wasBusy
      ? proved('the process ended', [busy])
      : proved('no message awaited its ack or reply');
  }
  // It may be the first message of this instance, so all instances count.
  const isFinish = (each: TimedStep): boolean =>
    each.handling !== undefined &&
    each.stream === step?.stream &&
    (step?.stream === undefined || each.consumer === step.consumer) &&
    each.subscription === step?.subscription;
  const hasEnd = step?.kind === 'delivery' || step?.kind === 'request';
  if (!hasEnd || !parts.traffic.steps.some(isFinish)) {
    const unseen = `a signal in a handler of ${service.group} whose end no ack or reply shows`;
    return proved('the process ended', [unseen]);
  }
  if (!wasInHand)
    return { ...missed('handlerDone', `the handler was done with ${label}`), handlerMs };
  return proved(
    wasOldest
      ? `${label} was its oldest unfinished message`
      : `it had ${label} and earlier ones in hand`,
  );
}

/**
 * Only the process that lockstep started has an exit code. A thread ends when it has nothing to wait for, as a process does.
 *
 * @internal
 */
export function stoppedAtWork(ending: Ending, on: Injection): Proof {
  const proof = endedAtWork(ending, on);
  const { hasChildren, wasUnfinished, group } = on.service;
  const hidden = [
    hasChildren && `a crash in the shutdown of a child process of ${group}`,
    wasUnfinished &&
      `the end of the shutdown of ${group} (its function never returned, so a caller that awaits it would hang)`,
  ].filter((each) => each !== false);
  return { ...proof, notTested: [...proof.notTested, ...hidden] };
}
