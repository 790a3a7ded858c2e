/** Breaks the connection of a service that goes on running, or refuses a publish on an open one. */
import { sumOf } from '../../../../base/collections.js';
import { counted, duration } from '../../../../base/text.js';
import { passes } from '../../../../io/waits.js';
import { matches } from '../../../../verify/selection.js';
import type { Refusal as Rule } from '../../proxy/client-observer.js';
import type { Step } from '../../proxy/traffic.js';
import {
  asHarness,
  missed,
  proved,
  siblingsOf,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';
import { responseOf } from '../responses.js';
import { isAlike, withoutIds } from '../sites.js';
import { cameAgain } from './redelivery.js';

/** Longer than the retries that a client makes by itself. Upstream: nats.go, DefaultPubRetryWait. */
export const REFUSED_FOR_MS = 1_000;
/**
 * Followers wait up to 9 s for a leader that has crashed, and a leader 10 s for its quorum. Upstream: raft.go,
 * maxElectionTimeoutDefault and lostQuorumIntervalDefault.
 */
export const OUTAGE_MS = 10_000;
/** Any stream answers so while its server is out of storage. Upstream: jetstream_cluster.go, processClusteredInboundMsg. */
const ERROR = { code: 503, err_code: 10_023, description: 'insufficient resources' };

interface Break extends Observed {
  readonly broken: number;
}

interface BreakAtWork extends Break {
  /** From the trigger to the end of its message; null: that was unfinished. */
  readonly handlerMs: number | null;
}

interface Refusal extends Observed {
  readonly refused: number;
  /** Whether it has also met another kind of subject. */
  readonly metOthers?: boolean;
}

/**
 * TCP never loses a single frame of a connection that stays open.
 *
 * @internal
 */
export async function breakConnections({ service }: Injection): Promise<Break> {
  const { connections } = service.proxies.observer;
  await asHarness(service.disconnect());
  return { endedMs: Date.now(), broken: connections.filter(({ isEnded }) => isEnded).length };
}

export function brokeWithTheFrame({ broken }: Break): Proof {
  return broken > 0
    ? proved('the frame was lost, and the connection broke')
    : missed('noEffect', 'no connection broke');
}

/**
 * The proxy withholds the response. A stream's leader can crash after it has stored a message.
 *
 * @internal
 */
export function loseResponse(on: Injection): Promise<Break | Refusal> {
  const { point, service, parts } = on;
  if (point.staysOpen !== true) return breakConnections(on);
  parts.faults.add({ fault: 'lost response', on: service.name }, parts.traffic.lastAcked);
  if (point.response !== undefined) return refusePublishes(on);
  return Promise.resolve({ endedMs: Date.now(), refused: 0 });
}

/** @internal */
export function lostTheResponse(seen: Break | Refusal, on: Injection): Proof {
  if ('broken' in seen) return brokeWithTheFrame(seen);
  const { point, step } = on;
  if (!wasWithheld(on)) return missed('noEffect', 'no response was lost');
  if (seen.refused > 0)
    return proved(`the response was lost, then ${refusedOnOpenConnection(seen, on).text}`);
  const retry = `a refused retry of a stored publish to ${step!.stream!}`;
  return proved(
    'the response was lost, with the connection open',
    point.response === undefined ? [] : [retry],
  );
}

/**
 * On an open connection the proxy withholds the ack or the term. The leader of a consumer can crash before it has replicated one.
 *
 * @internal
 */
export function loseAck(on: Injection): Promise<Break | Observed> {
  const { point, service, step, parts } = on;
  if (point.staysOpen !== true) return breakConnections(on);
  parts.faults.add({ fault: `lost ${step!.kind}`, on: service.name }, parts.traffic.lastAcked);
  return Promise.resolve({ endedMs: Date.now() });
}

/** @internal */
export function lostTheAck(seen: Break | Observed, on: Injection): Proof {
  const { kind } = on.step!;
  if ('broken' in seen) {
    const proof = brokeWithTheFrame(seen);
    return proof.miss === null ? cameAgain(proof.text, on) : proof;
  }
  return wasWithheld(on)
    ? cameAgain(`the ${kind} was lost, with the connection open`, on)
    : missed('noEffect', `no ${kind} was lost`);
}

function wasWithheld({ step, parts }: Injection): boolean {
  return parts.traffic.steps.some(
    ({ kind, label, isLost }) => isLost && kind === step!.kind && label === step!.label,
  );
}

/** @internal */
export async function breakInHandler(on: Injection): Promise<BreakAtWork> {
  const { message, triggeredMs } = on;
  const finishedMs = message === null ? triggeredMs : message.finishedMs;
  const handlerMs = finishedMs === null ? null : Math.max(0, finishedMs - triggeredMs);
  return { ...(await breakConnections(on)), handlerMs };
}

/** @internal */
export function brokeAtWork(seen: BreakAtWork, { step }: Injection): Proof {
  const { handlerMs } = seen;
  const proof = brokeWithTheFrame(seen);
  if (proof.miss !== null) return proof;
  if (step === null) return proved('the connection broke');
  const { label } = step;
  return handlerMs === null
    ? proved(`the connection broke while it had ${label} in hand`)
    : { ...missed('handlerDone', `the handler was done with ${label}`), handlerMs };
}

/** @internal */
export async function refusePublishes(on: Injection): Promise<Refusal> {
  const { service, step, point, parts } = on;
  const { subject } = step!;
  const { isLong: isOutage, unanswered } = responseOf(point);
  const forMs = isOutage ? OUTAGE_MS : REFUSED_FOR_MS;
  const untilMs = Date.now() + forMs;
  const fits = refusedBy(on);
  let metOthers = false;
  const refusal: Rule = {
    fits: (publish) => {
      if (!fits(publish)) return false;
      metOthers ||= !isAlike(publish.subject, subject, parts.traffic);
      return true;
    },
    untilMs,
    isOutage,
    ...(point.response === 'error' && { body: errorResponse(subject, parts.traffic.steps) }),
  };
  // Another instance would get its redelivery through.
  const observers = [service, ...siblingsOf(service, on.services)].map(
    ({ proxies }) => proxies.observer,
  );
  for (const [at, observer] of observers.entries()) {
    const counts = { none: 0, first: Number(at === 0), all: Infinity };
    observer.refuse({ ...refusal, unanswered: counts[unanswered] });
  }
  parts.faults.add({ fault: 'refused publish', on: service.name }, parts.traffic.lastAcked);
  await passes(forMs, parts.signal);
  return { endedMs: Date.now(), refused: sumOf(observers, ({ refused }) => refused), metOthers };
}

/**
 * Fits the message that the point has struck, or all publishes on its kind of subject.
 *
 * @internal
 */
export function refusedBy({ point, step, parts }: Injection): Rule['fits'] {
  if (responseOf(point).isForOne) return repeatsOf(step!.label);
  const pattern = point.subject ?? withoutIds(step!.subject, parts.traffic.kindNames);
  return ({ subject }) => matches(pattern, subject);
}

/**
 * Fits the first message with this label, and its retries.
 *
 * @internal
 */
export function repeatsOf(label: string): Rule['fits'] {
  let identity: string | undefined;
  return (each) => {
    if (each.label === label) identity ??= each.identity;
    return each.label === label || each.identity === identity;
  };
}

/** Clients go by the error, so the stream's name may be empty until it has confirmed such a subject. */
function errorResponse(subject: string, steps: readonly Step[]): string {
  const isConfirmation = (step: Step): boolean =>
    step.kind === 'publishAck' && withoutIds(step.subject) === withoutIds(subject);
  return JSON.stringify({
    error: ERROR,
    stream: steps.findLast(isConfirmation)?.stream ?? '',
    seq: 0,
  });
}

/**
 * A service may turn to another subject after an error, such as that of its dead letters. An election can end in between.
 *
 * @internal
 */
export function refusedWithFallback(seen: Refusal, on: Injection): Proof {
  const proof = refusedOnOpenConnection(seen, on);
  const hasFallback = seen.metOthers === true && on.point.response === undefined;
  return hasFallback ? { ...proof, further: [{ response: 'electionEnds' }] } : proof;
}

function refusedOnOpenConnection({ refused }: Refusal, { point }: Injection): Proof {
  const [attempts, length] = [counted(refused, 'attempt'), duration(OUTAGE_MS, 0)];
  const seen = {
    noResponders: `${attempts} refused`,
    longNoResponders: `${attempts} refused in ${length}`,
    electionEnds: `${attempts} of one message refused`,
    longElection: `${attempts} of one message refused in ${length}`,
    error: `${attempts} refused as "${ERROR.description}"`,
    noLeader: `1 attempt unanswered and ${refused - 1} refused in ${length}`,
    dropped: `${attempts} of one message unanswered in ${length}`,
    noQuorum: `${attempts} unanswered in ${length}`,
  }[point.response ?? 'noResponders'];
  return refused > 0
    ? proved(`${seen}, with the connection open`)
    : missed('noEffect', 'the client had no subscription for the response');
}
