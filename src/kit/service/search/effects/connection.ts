/** Keeps a frame from arriving: by breaking the connection, or by refusing a publish on an open one. */
import { counted } from '../../../../base/text.js';
import { passes } from '../../../../io/waits.js';
import { matches } from '../../../../verify/selection.js';
import type { Step } from '../../proxy/traffic.js';
import {
  asHarness,
  missed,
  proved,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';
import { withoutIds } from '../sites.js';
import { cameAgain } from './redelivery.js';

/** Longer than the retries that a client makes by itself. Upstream: nats.go, DefaultPubRetryWait. */
const REFUSED_FOR_MS = 1_000;
/** Any stream answers so while its server is out of storage. Upstream: jetstream_cluster.go, processClusteredInboundMsg. */
const ERROR = { code: 503, err_code: 10_023, description: 'insufficient resources' };

interface Break extends Observed {
  readonly broken: number;
}

interface Refusal extends Observed {
  readonly refused: number;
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

/** @internal */
export function brokeWithTheAck(seen: Break, on: Injection): Proof {
  const proof = brokeWithTheFrame(seen);
  return proof.miss === null ? cameAgain(proof.text, on) : proof;
}

/** @internal */
export async function refusePublishes(on: Injection): Promise<Refusal> {
  const { service, step, point, parts } = on;
  const { observer } = service.proxies;
  const { subject, label } = step!;
  const pattern = point.subject ?? withoutIds(subject);
  // If the handler's next publish failed too, its retry would repair an error that it has ignored.
  if (point.response === 'error')
    observer.refuse(
      (each) => each.label === label,
      REFUSED_FOR_MS,
      errorResponse(subject, parts.traffic.steps),
    );
  else observer.refuse((each) => matches(pattern, each.subject), REFUSED_FOR_MS, null);
  parts.faults.add({ fault: 'refused publish', on: service.name }, parts.traffic.lastAcked);
  await passes(REFUSED_FOR_MS, parts.signal);
  return { endedMs: Date.now(), refused: observer.refused };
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

/** @internal */
export function refusedOnOpenConnection({ refused }: Refusal, { point }: Injection): Proof {
  const how = point.response === 'error' ? ` as "${ERROR.description}"` : '';
  return refused > 0
    ? proved(`${counted(refused, 'attempt')} refused${how}, with the connection open`)
    : missed('noEffect', 'the client had no subscription for the response');
}
