/** One run of a searched test, with at most one fault, and what it has shown. */
import { LockstepError } from '../../../base/errors.js';
import { listed } from '../../../base/text.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { refuseIfEnded, settlesWithin, unlessAborted } from '../../../io/waits.js';
import type { NatsFixture } from '../nats-fixture.js';
import { unlessDebugging } from '../patience.js';
import { inputsIn, type Step } from '../proxy/traffic.js';
import type { SharedServers } from '../shared-servers.js';
import { captureTimeline, type Timeline } from '../timeline.js';
import type { ArmedFault, Expected } from './armed-fault.js';
import { observeBaseline, type Baseline } from './baseline.js';
import { uncheckedConsumers } from './consumers.js';
import { missedConsumers } from './missed-consumers.js';
import type { ArmOptions, FaultPoint } from './fault-point.js';
import { delaysRepeats, FAULTS, isOutage, isOutsideHandlers } from './faults.js';
import { holdsAllWork } from './holds.js';
import { neglectText } from './idle-sources.js';
import { missed, type Proof } from './injection.js';
import { connectionsMet, sourcesMet } from './late-sources.js';
import { tellingMet } from './telling-messages.js';
import { deliveryName, newInputsIn } from './paths.js';
import type { Progress } from './progress.js';
import type { Trial } from './report.js';
import { sideRelaysMet } from './side-relays.js';
import { Stock } from './stock.js';

/** The argument of a searched test. */
export interface TrialContext {
  /** A new one for each trial, without streams and services. */
  readonly nats: NatsFixture;
}

/** A test without faults. It runs once for each trial, and fails by throwing. */
export type SearchedTest = (context: TrialContext) => Promise<unknown>;

/** @internal */
export interface TrialSetup {
  readonly test: SearchedTest;
  readonly timeout: string;
  readonly arm: ArmOptions;
  readonly needsLaterWork: boolean;
  readonly progress: Progress;
  readonly signal: AbortSignal | undefined;
  /** The test sends this many messages, and they come one at a time, though there is no fault. */
  readonly paced?: number;
}

/** @internal */
export interface TrialFailure {
  readonly error: unknown;
  readonly nats: NatsFixture;
  readonly timeline: Timeline;
}

/** @internal */
export interface TrialRun {
  readonly trial: Trial;
  /** The options with which it ran. */
  readonly arm: ArmOptions;
  readonly failure: TrialFailure | null;
  /** Null: there was no fault. */
  readonly proof: Proof | null;
  /** Null: there was a fault, or the test failed. */
  readonly baseline: Baseline | null;
}

/** @internal */
export interface TrialFault {
  readonly point: FaultPoint;
  readonly expected: Expected;
}

/** Errors that prove nothing about the service. */
const UNDECIDED = ['timeout', 'undecided', 'harness'];

/**
 * Errors: harness; interrupted.
 *
 * @internal
 */
export async function runTrial(
  servers: SharedServers,
  setup: TrialSetup,
  fault: TrialFault | null,
): Promise<TrialRun> {
  refuseIfEnded(setup.signal);
  const fromMs = Date.now();
  await using nats = await servers.openFixture();
  const armed = fault && nats.armForSearch(fault.point, setup.arm, fault.expected);
  if (setup.paced !== undefined) nats.pace(setup.paced);
  const stock = new Stock(nats.parts.client);
  if (fault === null) nats.onSettled = () => stock.update();
  using _reminders = setup.progress.watch(fault?.point ?? null, nats);
  let failure: TrialFailure | null = null;
  let baseline: Baseline | null = null;
  try {
    await runTest(nats, setup);
    if (fault === null) baseline = await observeBaseline(nats, stock);
    else if (!armed!.isReached) refuseRenamed(fault, nats.parts.traffic.steps);
    else if (needsWorkAfter(fault.point, nats, setup)) refuseNeglect(armed!);
  } catch (thrown) {
    refuseIfEnded(setup.signal);
    // If the injection went wrong or a server crashed, the test's own error is only a consequence.
    const error = armed?.error ?? crashIn(nats) ?? thrown;
    failure = { error, nats, timeline: captureTimeline(nats) };
  }
  const proof = fault && proofOf(fault, nats, setup);
  const withoutFailure = (proof?.miss ?? null) === null ? 'passed' : 'undecided';
  const trial = {
    point: armed?.point ?? null,
    outcome: failure === null ? withoutFailure : outcomeOf(failure.error),
    reached: nats.parts.isUnderFault(),
    observed: proof?.text ?? null,
    recoveryMs: armed?.recoveryMs ?? null,
    idleSources: armed?.recovery.idleSources ?? [],
    earlyRedeliveries: armed?.circumstances.earlyDeliveries.length ?? 0,
    shortenedWaitMs: armed?.circumstances.shortenedMs ?? 0,
    isHelped: armed?.isHelped ?? false,
    isLate: proof?.miss === 'late',
    exits: nats.services.reduce((sum, { exits }) => sum + exits, 0),
    elapsedMs: Date.now() - fromMs,
  } as const;
  return { trial, arm: setup.arm, failure, proof, baseline };
}

async function runTest(nats: NatsFixture, { test, timeout, signal }: TrialSetup): Promise<void> {
  const running = unlessAborted(Promise.resolve(test({ nats })), signal);
  if (
    !(await settlesWithin(parsePositiveDuration('trialTimeout', unlessDebugging(timeout)), running))
  ) {
    const waits = nats.parts.waits.unfinished();
    throw new LockstepError(
      'timeout',
      [`the trial took more than ${timeout}`, ...waits].join('; '),
    );
  }
  await running;
  const [problem] = nats.problems;
  if (problem !== undefined) throw problem;
}

/** A name with the time or a random part in it lets every point miss, so the first one ends the search. Errors: undecided. */
function refuseRenamed({ point, expected }: TrialFault, steps: readonly Step[]): void {
  const streamsIn = (own: readonly Step[]): string[] => own.flatMap(({ stream }) => stream ?? []);
  const known = new Set(expected.services.flatMap((service) => streamsIn(service.steps)));
  const used = streamsIn(steps);
  const other = used.find((name) => !known.has(name));
  if (point.stream === undefined || used.includes(point.stream) || other === undefined) return;
  const text = `the first trial used the stream ${point.stream}, and this one ${other}`;
  throw new LockstepError(
    'undecided',
    `${text}; give it a fixed name, since each trial starts without streams`,
  );
}

/** Another way to try the point might not meet the handler that has stopped this work. Errors: undecided. */
function refuseNeglect(armed: ArmedFault): void {
  const neglect = armed.neglect();
  if (neglect === null) return;
  const advice =
    "if it only pauses, send it more work after nats.settled() and settle again, or pass { laterWork: 'optional' }";
  throw new LockstepError('undecided', `${neglect}; ${advice}`);
}

/** With TLS no work can be seen, and only the test's own checks show it. */
function needsWorkAfter(
  point: FaultPoint,
  { parts }: Pick<NatsFixture, 'parts'>,
  setup: TrialSetup,
): boolean {
  // An exchange outside the handlers may come after the test's last message, and an idle close just before it.
  // An outage that holds nothing back is at that message.
  return (
    setup.needsLaterWork &&
    isOutage(point.fault) &&
    !isOutsideHandlers(point) &&
    point.idleClose !== true &&
    !(point.fault === 'dependencyOutage' && point.hold === 0) &&
    !parts.traffic.isOpaque
  );
}

function proofOf(
  { point, expected }: TrialFault,
  { armed, parts }: NatsFixture,
  setup: TrialSetup,
): Proof {
  const { proof, recovery, idleSources, isSourceIdle, unpublishedKinds } = armed!;
  const neglectedSources = armed!.neglectedSources();
  const needsWork = needsWorkAfter(point, { parts }, setup);
  const { unfinishedSources, workedMs } = recovery;
  if (proof.miss !== null) return proof;
  // With a point on one source, the others need not have had a message. Nothing may ever change in a watch.
  const { hits } = FAULTS[point.fault];
  const isOnSource = hits === 'network' || (hits === 'leader' && point.consumer !== undefined);
  const source = isOnSource ? (point.stream ?? point.subject) : undefined;
  const isOfOthers = source !== undefined && point.consumer !== undefined && !isSourceIdle;
  const idle = idleSources.filter(
    (name) =>
      neglectedSources.includes(name) ||
      (!isOfOthers &&
        name === (source ?? name) &&
        !(holdsAllWork(point) && unfinishedSources.includes(name))),
  );
  if (!needsWork || (workedMs !== null && idle.length === 0)) {
    const isTimed = setup.arm.recoverWithin !== undefined;
    const unseen = unfinishedSources.map((name) =>
      needsWork && idleSources.includes(name)
        ? `new messages of ${name} after an outage`
        : `when a message of ${name} is done (no ack)`,
    );
    for (const name of needsWork ? recovery.spentSources : [])
      unseen.push(`new messages of ${name} after an outage`);
    for (const name of neglectedSources) unseen.push(neglectText(name, point));
    for (const text of uncheckedConsumers(parts.traffic)) unseen.push(text);
    for (const { name } of unpublishedKinds)
      unseen.push(`new work on ${name} after ${point.fault}`);
    for (const name of isTimed || workedMs === null ? [] : recovery.idleKinds)
      unseen.push(`new work on ${name} after some faults (only other kinds followed)`);
    for (const name of isTimed ? unfinishedSources : [])
      unseen.push(`recoverWithin for the work on ${name} (only its deliveries are timed)`);
    if (isOutsideHandlers(point) && expected.shape === null)
      unseen.push(`an exchange with ${point.dependency!} whose size differs in each trial`);
    if (!isTimed && delaysRepeats(point.fault) && isRepeatedEarly(parts.traffic.steps))
      unseen.push('a reply that comes after the test has repeated its request');
    const inputs = isOutage(point.fault)
      ? inputsIn(parts.traffic.steps)
      : newInputsIn(parts.traffic.steps);
    const later = inputs.filter(({ atMs }) => atMs >= recovery.endedMs);
    const counts = needsWork || !isOutage(point.fault);
    const { step, circumstances } = armed!;
    const struck =
      step !== null && (step.consumer ?? step.door) !== undefined ? [step] : circumstances.inHand;
    const before = parts.traffic.steps.filter(({ atMs }) => atMs <= circumstances.beganMs);
    const after = parts.traffic.steps.filter(({ atMs }) => atMs >= recovery.endedMs);
    const met = [
      sideRelaysMet(point, expected, after),
      tellingMet(point, expected, parts.traffic.steps, circumstances),
      ...(hits === 'server' ? [sourcesMet(point, expected, before)] : []),
      ...(point.fault === 'partition'
        ? [connectionsMet(point, expected, circumstances.connections)]
        : []),
    ];
    const tested = [...(proof.tested ?? []), ...met.flatMap((each) => each.tested)];
    const notTested = [
      ...proof.notTested,
      ...met.flatMap((each) => each.notTested),
      ...unseen,
      ...missedConsumers(point, expected, proof, setup.arm),
    ];
    return {
      ...proof,
      tested,
      notTested,
      deliveries: struck.map(deliveryName),
      ...(counts && { later }),
    };
  }
  const from = idleSources.length === 0 ? '' : ` from ${listed(idleSources)}`;
  return missed('noLaterWork', `it may have stopped working, because it took no later work${from}`);
}

/** Whether a request came a second time before its reply. */
function isRepeatedEarly(steps: readonly Step[]): boolean {
  const open = new Set<string>();
  for (const { kind, label } of steps) {
    if (kind === 'request' && open.has(label)) return true;
    if (kind === 'request') open.add(label);
    if (kind === 'reply' || kind === 'error') open.delete(label);
  }
  return false;
}

function crashIn({ crashed: [text] }: NatsFixture): LockstepError | null {
  return text === undefined ? null : new LockstepError('harness', text);
}

function outcomeOf(error: unknown): Trial['outcome'] {
  const isUndecided = error instanceof LockstepError && UNDECIDED.includes(error.code);
  return isUndecided ? 'undecided' : 'failed';
}
