/** A request to a dependency is still on its way when the machine of the service crashes. */
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes, poll } from '../../../../io/waits.js';
import { timestamp } from '../../clock.js';
import { attemptKey, messageKey } from '../../proxy/in-hand.js';
import { INPUTS, type Step, type TimedStep } from '../../proxy/traffic.js';
import type { ArmOptions, FaultPoint } from '../fault-point.js';
import { isConfirmation, isFinalAnswer } from '../frame-points.js';
import type { Injection } from '../injection.js';
import { isAlike } from '../sites.js';
import { breakExchange, outageMsOf } from './dependency.js';
import { endProcess, type Ending } from './process.js';

/** By then a quick handler that does not await its request has confirmed its message, and that has reached the server. */
export const UNDER_WAY_MS = 100;
const LOOK_EVERY_MS = 10;
/** So that a time-out as long as an outage fires. */
const TIMES_OUT_WITHIN_MS = 500;

export interface Hang extends Ending {
  readonly hungMs: number;
  /** How long it took the service to end an attempt at its message; null: it ended none. */
  readonly endedAfterMs: number | null;
  /** Whether a final answer or a confirmation has ended the hang. The kill then came at once, before later work could repair anything. */
  readonly wasCutShort: boolean;
  /** Whether it has finished any message meanwhile. It may have left that one to its ack wait. */
  readonly wentOn: boolean;
  /** Whether the test's next message was held back, and no other of this kind has met the hang. */
  readonly wasShielded: boolean;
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

/** The least that a long hang takes. */
export function longHangMs(options: ArmOptions): number {
  return outageMsOf(options) + TIMES_OUT_WITHIN_MS;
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
  // The test may ask something else before it repeats its request. While all fail, any confirmation is suspect.
  const counts = (each: TimedStep): boolean =>
    !awaitsRepeat(point) || later === 'reset' || step?.kind !== 'request' || isEnd(each);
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
    wasShielded: on.gate.waiting > 0 && !metAlike(on, steps.slice(from)),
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

/** Whether the process has had another message of the kind that the fault has met. */
function metAlike({ service, step, parts }: Injection, since: readonly Step[]): boolean {
  if (step === null) return false;
  const own = since.filter((each) => each.service === step.service && INPUTS.includes(each.kind));
  return [...own, ...service.proxies.observer.process.inHand.steps].some(
    (each) => each.label !== step.label && isAlike(each.subject, step.subject, parts.traffic),
  );
}

/** The first answer to the message itself does not count: it may have its error in the body, where lockstep cannot see it. */
function confirmationsIn(own: readonly TimedStep[], struck: Step): TimedStep[] {
  const first = own.find((each) => attemptKey(each) === attemptKey(struck));
  return own.filter((each) => each !== first && isConfirmation(each));
}
