/** Checks the proof of a kill during a hang, and chooses the trials that follow it. */
import { duration } from '../../../../base/text.js';
import { messageKey } from '../../proxy/in-hand.js';
import type { FaultPoint } from '../fault-point.js';
import type { Injection, Proof } from '../injection.js';
import { isAlike } from '../sites.js';
import { withheld } from './dependency.js';
import { awaitsRepeat, hangMsOf, longHangMs, UNDER_WAY_MS, type Hang } from './hang.js';
import { placesAmong } from './refused-kill.js';

type Further = Partial<FaultPoint>[];

/** At this part of the time that it took to answer, a service has not repeated its request yet. */
const BEFORE_THE_RETRY = 0.5;
/** A service that fails each repeat would call for trials without end. */
const REPEATS_MAX = 3;
/** It holds no message back, because any of them may be a repeat, or meet a state that the fault has left. */
const WHOLE_TIME = { pastAnswer: true, hold: 0 } as const;
/** A later request that hangs may keep it from a confirmation: the next one of its handler, or a retry before it gives up. */
const PASSING = { laterRequests: 'pass' } as const;
const FAILING = { laterRequests: 'reset' } as const;

/** @internal */
export function hungUntilTheKill(hang: Hang, on: Injection): Proof {
  const { point, step, service } = on;
  const proof = withheld(hang, on);
  if (proof.miss !== null || point.hangsFor === undefined) return proof;
  const text = `${proof.text}, after ${duration(hang.hungMs)}`;
  if (point.confirmations === undefined) {
    const further = point.resetFirst === true ? afterReset(hang, on) : afterHang(hang, on);
    return { ...proof, text, further };
  }
  const isMet = hang.confirmed.length >= point.confirmations;
  if (awaitsRepeat(point) && step?.kind === 'request') {
    const isHeldUp = hang.heldLater && point.laterRequests === undefined;
    const further = [
      ...(isHeldUp ? [PASSING, FAILING] : []),
      ...(isMet ? atNextRepeat(hang, on) : []),
    ];
    return { ...proof, text: isMet ? text : `${text} without that confirmation`, further };
  }
  const unmet = `a kill of ${service.group} at a confirmation during a hang`;
  return { ...proof, text, notTested: isMet ? [] : [unmet] };
}

function afterHang(hang: Hang, on: Injection): Further {
  const { pastAnswer, allHang } = on.point;
  const first = atConfirmations(hang, on, () => [1]);
  if (allHang !== true) return pastAnswer === true ? first : [...first, ...aroundAnswer(hang, on)];
  // It may answer only once its retries have hung too, and save its work soon afterwards.
  const isLate = hang.isAnswered && hang.heldLater && hang.endedAfterMs! > UNDER_WAY_MS;
  return pastAnswer === true && isLate ? [...first, { pastAnswer: false }] : first;
}

/**
 * A service that went on in spite of the hang has left three moments untried: before it did, since it may have
 * repeated the request by then, soon after its answer, and long after it, when a time-out of the request has fired.
 * By then a retry may have got through, so one trial lets none. Of a relay, only a later request shows that it went on.
 * And one whose next message was held back has had no chance to.
 */
function aroundAnswer(hang: Hang, { point, options }: Injection): Further {
  const { endedAfterMs, hungMs, wasCutShort, wentOn, askedAgain, wasShielded } = hang;
  const allHang = { ...WHOLE_TIME, allHang: true };
  const isLong = hangMsOf(point) >= longHangMs(options);
  if (endedAfterMs === null)
    return wentOn || (isLong && (askedAgain || wasShielded)) ? [allHang] : [];
  const earlierMs = Math.floor(BEFORE_THE_RETRY * endedAfterMs) - UNDER_WAY_MS;
  return [
    ...(endedAfterMs > UNDER_WAY_MS ? [hangingFor(earlierMs)] : []),
    ...(wasCutShort ? [{ ...hangingFor(hungMs), pastAnswer: true }, WHOLE_TIME] : []),
    allHang,
  ];
}

/**
 * A confirmation is a promise from its first moment on, and a later time-out may make up for it. Kills come at
 * these places among them, and at the first of a message of the same kind, such as a repeat.
 */
function atConfirmations(
  { confirmed, hungMs }: Hang,
  { step, parts }: Injection,
  placesOf: (count: number) => number[],
): Further {
  const early = confirmed.filter(({ afterMs }) => hungMs - afterMs > 2 * UNDER_WAY_MS);
  const firstAlike = early.findIndex(({ subject }) =>
    isAlike(subject, step!.subject, parts.traffic),
  );
  const places = placesOf(early.length);
  return early.flatMap((_, at) =>
    places.includes(at + 1) || at === firstAlike ? { confirmations: at + 1, pastAnswer: true } : [],
  );
}

/**
 * Errors can leave a state in memory, such as an open circuit breaker, from which a service confirms a repeated
 * request or later messages. So in one trial all its requests fail for the whole time. No repeat has come yet if it
 * has sent nothing, or a reply, which may have been an error.
 */
function afterReset(hang: Hang, on: Injection): Further {
  const { point, options, step } = on;
  const { heldLater, isAnswered, wasCutShort, endedAfterMs } = hang;
  if (point.pastAnswer === true) {
    const atAnswer = isAnswered && heldLater ? [{ pastAnswer: false }] : [];
    return [...atAnswer, ...atConfirmations(hang, on, placesAmong)];
  }
  const isFirst = point.laterRequests === undefined;
  const isHeldUp = isFirst && heldLater;
  const mayRepeat =
    step?.kind === 'request' && (wasCutShort || (endedAfterMs === null && !isHeldUp));
  const long = hangingFor(Math.max(hangMsOf(point), longHangMs(options)));
  return [
    ...(isHeldUp ? [PASSING] : []),
    ...(mayRepeat ? [{ ...WHOLE_TIME, confirmations: 1 }] : []),
    ...(isFirst ? [{ ...WHOLE_TIME, ...FAILING, ...long }] : []),
  ];
}

/** If the test asks once more, the reply that brought the kill had an error in its body. */
function atNextRepeat({ endedAtStep }: Hang, { point, step, parts }: Injection): Further {
  const isAskedAgain = parts.traffic.steps
    .slice(endedAtStep)
    .some((each) => each.kind === 'request' && messageKey(each) === messageKey(step!));
  const count = point.confirmations!;
  return isAskedAgain && count < REPEATS_MAX ? [{ confirmations: count + 1 }] : [];
}

function hangingFor(ms: number): Partial<FaultPoint> {
  return { hangsFor: `${Math.max(1, Math.ceil(ms))}ms` };
}
