/** A request to a dependency is still on its way when the machine of the service crashes. */
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes, poll } from '../../../../io/waits.js';
import { timestamp } from '../../clock.js';
import { attemptKey, messageKey } from '../../proxy/in-hand.js';
import type { Step, TimedStep } from '../../proxy/traffic.js';
import type { FaultPoint } from '../fault-point.js';
import { isConfirmation, isFinalAnswer } from '../frame-points.js';
import type { Injection } from '../injection.js';
import { breakExchange } from './dependency.js';
import { endProcess, type Ending } from './process.js';

/** By then a quick handler that does not await its request has confirmed its message, and that has reached the server. */
export const UNDER_WAY_MS = 100;
const LOOK_EVERY_MS = 10;

export interface Hang extends Ending {
  readonly hungMs: number;
  /** How long it took the service to end an attempt at its message; null: it ended none. */
  readonly endedAfterMs: number | null;
  /** Whether a final answer or a confirmation has ended the hang. The kill then came at once, before later work could repair anything. */
  readonly wasCutShort: boolean;
  /** Whether it has finished any message meanwhile. It may have left that one to its ack wait. */
  readonly wentOn: boolean;
  /** Whether its message has got a final answer. */
  readonly isAnswered: boolean;
  /** Whether it has sent that dependency a later request. */
  readonly askedAgain: boolean;
  /** Whether a later request was withheld too. */
  readonly heldLater: boolean;
  /** How many steps of the trial came before the kill. */
  readonly endedAtStep: number;
  /** The further messages that it has confirmed meanwhile, each with the time since the request. */
  readonly confirmed: readonly { readonly afterMs: number; readonly subject: string }[];
}

export function hangMsOf({ hangsFor }: FaultPoint): number {
  return hangsFor === undefined ? 0 : parsePositiveDuration('hangsFor', hangsFor);
}

/** Whether the process that has met the error is to get its request again. */
export function awaitsRepeat({ resetFirst, confirmations }: FaultPoint): boolean {
  return resetFirst === true && confirmations !== undefined;
}

function laterRequestsOf({
  allHang,
  resetFirst,
  laterRequests,
}: FaultPoint): NonNullable<FaultPoint['laterRequests']> {
  return laterRequests ?? (allHang === true || resetFirst === true ? 'hang' : 'pass');
}

/**
 * After a nak or an HTTP error the message comes again, and that attempt may rely on the request that hangs.
 * An answer from before the request says nothing about it.
 *
 * @internal
 */
export async function killUnderWay(on: Injection): Promise<Hang> {
  const { exchange, service, step, point, parts } = on;
  const { steps, exchanges } = parts.traffic;
  if (point.resetFirst === true) void breakExchange(on);
  else exchange!.ending = 'hang';
  const later = laterRequestsOf(point);
  if (later !== 'pass') exchanges.withheld = { ...exchange!, ending: later };
  const earlier = exchanges.all.length;
  const beganMs = timestamp();
  const message = step && service.proxies.observer.process.inHand.find(step);
  const from = steps.length;
  const isEnd = (each: TimedStep): boolean =>
    step !== null && each.handling !== undefined && messageKey(each) === messageKey(step);
  const isAnswered = (): boolean => {
    const ends = steps.slice(from).filter(isEnd);
    // An ack can also cover earlier messages.
    return ends.length === 0 ? (message?.finishedMs ?? null) !== null : ends.some(isFinalAnswer);
  };
  const ownEnds = (): TimedStep[] =>
    steps
      .slice(from)
      .filter((each) => each.service === step?.service && each.handling !== undefined);
  // The test may ask something else before it repeats its request.
  const counts = (each: TimedStep): boolean =>
    !awaitsRepeat(point) || step?.kind !== 'request' || isEnd(each);
  const confirmations = (): TimedStep[] =>
    step === null ? [] : confirmationsIn(ownEnds().filter(counts), step);
  const pace = { withinMs: hangMsOf(point), everyMs: LOOK_EVERY_MS };
  const isOver = (): boolean =>
    (point.pastAnswer !== true && isAnswered()) ||
    (point.confirmations !== undefined && confirmations().length >= point.confirmations) ||
    parts.signal.aborted;
  const atTheFrame = new Promise<true>((resolve) => {
    on.watchSteps((each) => {
      if ((isEnd(each) || point.confirmations !== undefined) && isOver()) resolve(true);
    });
  });
  const wasCutShort = await Promise.race([atTheFrame, poll(pace, isOver)]);
  const endedMs = message?.finishedMs ?? steps.slice(from).find(isEnd)?.atMs;
  if (!wasCutShort) await passes(UNDER_WAY_MS, parts.signal);
  exchanges.withheld = null;
  const others = exchanges.all.slice(earlier).filter((each) => each !== exchange);
  const seen = {
    hungMs: timestamp() - beganMs,
    wasCutShort,
    wentOn: ownEnds().length > 0,
    isAnswered: isAnswered(),
    askedAgain: others.some(
      (each) => each.service === exchange!.service && each.dependency === exchange!.dependency,
    ),
    heldLater: others.some(({ lost }) => lost !== null),
    endedAtStep: steps.length,
  };
  const times = {
    endedAfterMs: endedMs === undefined ? null : endedMs - beganMs,
    confirmed: confirmations().map(({ atMs, subject }) => ({
      afterMs: atMs - beganMs,
      subject,
    })),
  };
  return { ...(await endProcess('SIGKILL', on)), ...seen, ...times };
}

/** The first answer to the message itself does not count: it may have its error in the body, where lockstep cannot see it. */
function confirmationsIn(own: readonly TimedStep[], struck: Step): TimedStep[] {
  const first = own.find((each) => attemptKey(each) === attemptKey(struck));
  return own.filter((each) => each !== first && isConfirmation(each));
}
