/** The text of a search that a trial has ended. */
import { stripVTControlCharacters } from 'node:util';
import { getOrInsert } from '../../../base/collections.js';
import { LockstepError, toErrorData } from '../../../base/errors.js';
import { counted, printable } from '../../../base/text.js';
import { IntervalSet } from '../../../core/stream/intervals.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { Step, TimedStep } from '../proxy/traffic.js';
import { sequencesText } from '../records.js';
import type { ArmedFault } from './armed-fault.js';
import type { Circumstances } from './circumstances.js';
import { FAULTS } from './faults.js';
import { pointText } from './point-text.js';
import type { SearchFailure, Trial } from './report.js';
import type { TrialRun } from './trial.js';

const ERROR_LINES_MAX = 12;
/** The most newer messages of a point, its redelivery, and a few more. */
const ORDER_MAX = 30;
const IN_SET_UP = 'no service had started, so the cause is in the set-up of the test';
const UNSETTLED =
  'the test had not called nats.settled(): make sure that it waits for its service before a check';

/**
 * @param wasBesideOthers  other trials ran at the same time, though not during the repeats
 * @internal
 */
export function failureLines(
  run: TrialRun,
  failure: SearchFailure,
  wasBesideOthers: boolean,
): string[] {
  const { error, timeline, nats } = run.failure!;
  const { pin } = failure;
  const message = nats.parts.traffic.redactor.redact(
    stripVTControlCharacters(toErrorData(error).message),
  );
  // Neither the point nor a wait has a part in what fails before any service has started.
  const isInSetUp = nats.services.length === 0;
  const mayBeEarly =
    !isInSetUp && nats.parts.traffic.quietMs === null && !(error instanceof LockstepError);
  return [
    headOf(run.trial, failure),
    ...message.split('\n', ERROR_LINES_MAX).map((line) => `  | ${line}`),
    ...(isInSetUp ? [IN_SET_UP] : []),
    ...(mayBeEarly ? [UNSETTLED] : []),
    ...timeline.summary(),
    ...(nats.armed?.isReached === true
      ? [
          ...circumstanceLines(nats.armed.circumstances),
          ...orderLines(failure, nats.parts.traffic.steps, nats.armed),
          ...silenceLines(failure, nats.parts.traffic.steps, nats.armed.circumstances),
        ]
      : []),
    ...(pin === null || isInSetUp ? [] : [`pin it: ${pin}`]),
    ...doubtsAbout(run.trial, failure, wasBesideOthers),
  ].map(printable);
}

/** Amid newer messages, the order of the deliveries is the fault. */
function orderLines(
  { point }: SearchFailure,
  steps: readonly TimedStep[],
  { step: struck, circumstances }: Pick<ArmedFault, 'step' | 'circumstances'>,
): string[] {
  if (point?.amidNewer === undefined || struck === null) return [];
  const later = steps.filter(
    (step) =>
      step.kind === 'delivery' &&
      sourceKey(step) === sourceKey(struck) &&
      step.atMs > circumstances.beganMs,
  );
  const order = later
    .slice(0, ORDER_MAX)
    .map(({ seq, attempt = 1 }) => `${seq!}${attempt > 1 ? ' again' : ''}`);
  if (later.length > ORDER_MAX) order.push('…');
  return order.length === 0
    ? []
    : [
        `after the fault it received from ${struck.stream!}, in this order: seq ${order.join(', ')}`,
      ];
}

/** A service that pauses for long after an error looks like one that has dropped its message. */
function silenceLines(
  { point }: SearchFailure,
  steps: readonly TimedStep[],
  { beganMs, inHand }: Circumstances,
): string[] {
  if (point === null || FAULTS[point.fault].hits !== 'publish' || inHand.length > 0) return [];
  const hasGoneOn = steps.some(
    ({ service, kind, atMs, isLost }) =>
      service === point.service && kind === 'publish' && !isLost && atMs > beganMs,
  );
  const advice = 'if it retries only after a pause, give settled() a longer quiet';
  return hasGoneOn ? [] : [`${point.service!} published nothing after the fault: ${advice}`];
}

function headOf(
  { outcome, reached }: Trial,
  { point, repeats, failedAgain }: SearchFailure,
): string {
  const verb = outcome === 'failed' ? 'failed' : 'did not pass';
  if (point === null) return `${verb} without any fault`;
  const place = `${reached ? 'at' : 'before it reached'} ${pointText(point)}`;
  const again =
    repeats === 0 ? '' : `, and again in ${failedAgain} of ${counted(repeats, 'repeat')}`;
  return `${verb} ${place}${again}`;
}

function doubtsAbout(
  { reached, outcome }: Trial,
  { repeats, failedAgain }: SearchFailure,
  wasBesideOthers: boolean,
): string[] {
  const chance = 'so the pinned test can pass with the bug in place';
  if (repeats === 0)
    return reached && outcome === 'undecided'
      ? [`it was not repeated, and may be a race, ${chance}`]
      : [];
  if (failedAgain === 0 && wasBesideOthers) {
    return [
      'it failed only beside other trials. If they share a database or a file, give each its own with nats.index and nats.dir',
      `otherwise that point is a race, ${chance}`,
    ];
  }
  return failedAgain < repeats ? [`that point is a race, ${chance}`] : [];
}

function circumstanceLines({
  acknowledged,
  lastReply,
  inHand,
  acknowledgedLater,
  inShutdown,
  afterNotice,
  earlyDeliveries,
  remark,
}: Circumstances): string[] {
  const atFault = [...acknowledged, ...inHand];
  const isShared = ({ stream, consumer }: Step): boolean =>
    atFault.some((each) => each.stream === stream && each.consumer !== consumer) &&
    atFault.some((each) => each.stream === stream && each.consumer === consumer);
  const textOf = (steps: readonly Step[]): string => messagesText(steps, isShared);
  const before = [
    ...(acknowledged.length === 0 ? [] : [`acknowledged ${textOf(acknowledged)}`]),
    ...(inHand.length === 0 ? [] : [`not finished ${textOf(inHand)}`]),
  ];
  // A service may publish after its reply, and then has nothing in hand.
  const replied =
    lastReply === null
      ? []
      : [`before the fault, ${lastReply.service} last replied to ${lastReply.label}`];
  const early = `${textOf(earlyDeliveries)} would have come again after the ack wait, which lockstep cut short`;
  return [
    ...(before.length === 0 ? replied : [`at the fault it had ${before.join(', and had ')}`]),
    ...(acknowledgedLater.length === 0
      ? []
      : [`then it acknowledged ${textOf(acknowledgedLater)} without another delivery`]),
    ...(inShutdown.length === 0 ? [] : [`in its shutdown it received ${textOf(inShutdown)}`]),
    ...(afterNotice.length === 0
      ? []
      : [`after the lame-duck notice it received ${textOf(afterNotice)}`]),
    ...(earlyDeliveries.length === 0 ? [] : [`${early}; { redelivery: 'ackWait' } keeps it`]),
    ...(remark === null ? [] : [remark]),
  ];
}

/**
 * `seq 1 to 3 of ORDERS and 2 requests`. A single request is named.
 *
 * @param isShared  whether the service has another consumer on that stream
 */
function messagesText(steps: readonly Step[], isShared: (step: Step) => boolean): string {
  const streams = new Map<string, IntervalSet>();
  for (const step of steps) {
    const { stream, consumer, seq } = step;
    if (stream === undefined) continue;
    const name = isShared(step) ? `${stream} (${consumer!})` : stream;
    getOrInsert(streams, name, () => new IntervalSet()).add(seq!, seq!);
  }
  const requests = steps.filter(({ stream }) => stream === undefined);
  return [
    ...Array.from(streams, ([name, seqs]) => `${sequencesText(seqs)} of ${name}`),
    ...(requests.length > 1
      ? [counted(requests.length, 'request')]
      : requests.map(({ label }) => label)),
  ].join(' and ');
}
