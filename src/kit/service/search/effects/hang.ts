/** A request to a dependency is still on its way when the machine of the service crashes. */
import { duration } from '../../../../base/text.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes, poll } from '../../../../io/waits.js';
import { timestamp } from '../../clock.js';
import { messageKey } from '../../proxy/in-hand.js';
import type { Step, TimedStep } from '../../proxy/traffic.js';
import type { FaultPoint } from '../fault-point.js';
import { isConfirmation, isFinalAnswer } from '../frame-points.js';
import type { Injection, Proof } from '../injection.js';
import { withoutIds } from '../sites.js';
import { breakExchange, withheld } from './dependency.js';
import { endProcess, type Ending } from './process.js';

/** By then a quick handler that does not await its request has confirmed its message, and that has reached the server. */
const UNDER_WAY_MS = 100;
const LOOK_EVERY_MS = 10;
/** At this part of the time that it took to answer, a service has not repeated its request yet. */
const BEFORE_THE_RETRY = 0.5;

interface Hang extends Ending {
  readonly hungMs: number;
  /** How long it took the service to end an attempt at its message; null: it ended none. */
  readonly endedAfterMs: number | null;
  /** Whether a final answer or a confirmation has ended the hang. The kill then came at once, before later work could repair anything. */
  readonly wasCutShort: boolean;
  /** Whether it has finished any message meanwhile. It may have left that one to its ack wait. */
  readonly wentOn: boolean;
  /** Whether a later request was withheld too. */
  readonly heldLater: boolean;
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
  const counts = (each: TimedStep): boolean => !awaitsRepeat(point) || isEnd(each);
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
  const heldLater = exchanges.all
    .slice(earlier)
    .some((each) => each !== exchange && each.lost !== null);
  const seen = {
    hungMs: timestamp() - beganMs,
    wasCutShort,
    heldLater,
    wentOn: ownEnds().length > 0,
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
  const first = own.find((each) => messageKey(each) === messageKey(struck));
  return own.filter((each) => each !== first && isConfirmation(each));
}

/** @internal */
export function hungUntilTheKill(hang: Hang, on: Injection): Proof {
  const proof = withheld(hang, on);
  if (proof.miss !== null || on.point.hangsFor === undefined) return proof;
  const text = `${proof.text}, after ${duration(hang.hungMs)}`;
  if (on.point.resetFirst === true) return { ...proof, text, further: afterReset(hang, on) };
  if (on.point.confirmations !== undefined) {
    const isMet = hang.confirmed.length >= on.point.confirmations;
    return {
      ...proof,
      text,
      notTested: isMet ? [] : [`a kill of ${on.service.group} at a confirmation during a hang`],
    };
  }
  const further = [
    ...atConfirmations(hang, on),
    ...(on.point.pastAnswer === true ? [] : aroundAnswer(hang)),
  ];
  return { ...proof, text, further };
}

/**
 * A service that went on in spite of the hang has left three moments untried: before it did, since it may have
 * repeated the request by then, soon after its answer, and long after it, when a time-out of the request has fired.
 * By then a retry may have got through, so one trial lets none. The long ones hold no message back, because any of
 * them may be a repeat, or meet a state that the time-out has left.
 */
function aroundAnswer({ endedAfterMs, hungMs, wasCutShort, wentOn }: Hang): Partial<FaultPoint>[] {
  const long = { pastAnswer: true, hold: 0 };
  if (endedAfterMs === null) return wentOn ? [{ ...long, allHang: true }] : [];
  const earlierMs = Math.floor(BEFORE_THE_RETRY * endedAfterMs) - UNDER_WAY_MS;
  return [
    ...(endedAfterMs > UNDER_WAY_MS ? [hangingFor(earlierMs)] : []),
    ...(wasCutShort ? [{ ...hangingFor(hungMs), pastAnswer: true }, long] : []),
    { ...long, allHang: true },
  ];
}

/**
 * A confirmation is a promise from its first moment on, and a later time-out may make up for it. Kills come at
 * the first one, and at the first of a message of the same kind, such as a repeat.
 */
function atConfirmations({ confirmed, hungMs }: Hang, { step }: Injection): Partial<FaultPoint>[] {
  const firstAlike = confirmed.findIndex(
    ({ subject }) => withoutIds(subject) === withoutIds(step!.subject),
  );
  return confirmed.flatMap(({ afterMs }, at) =>
    (at === 0 || at === firstAlike) && hungMs - afterMs > 2 * UNDER_WAY_MS
      ? { confirmations: at + 1, pastAnswer: true }
      : [],
  );
}

/**
 * A request that hangs may have kept it from a confirmation: the next one of its handler, or a retry before it gives up.
 * And an error can leave a state in memory from which it confirms a repeated request. No repeat has come yet if it has
 * sent nothing, or a reply, which may have been an error.
 */
function afterReset(hang: Hang, { point, step }: Injection): Partial<FaultPoint>[] {
  const { wasCutShort, heldLater, endedAfterMs } = hang;
  const isHeldUp = heldLater && point.laterRequests === undefined;
  const isSilent = endedAfterMs === null && !isHeldUp;
  const mayRepeat = step?.kind === 'request' && !awaitsRepeat(point) && (wasCutShort || isSilent);
  return [
    ...(isHeldUp ? ([{ laterRequests: 'pass' }, { laterRequests: 'reset' }] as const) : []),
    ...(mayRepeat ? [{ pastAnswer: true, confirmations: 1, hold: 0 }] : []),
  ];
}

function hangingFor(ms: number): Partial<FaultPoint> {
  return { hangsFor: `${Math.max(1, Math.ceil(ms))}ms` };
}
