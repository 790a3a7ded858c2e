/** Keeps a publish from being confirmed: by breaking the connection, or by refusing it on an open one. */
import { counted } from '../../../../base/text.js';
import { passes } from '../../../../io/waits.js';
import {
  asHarness,
  missed,
  proved,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';

/** Longer than the retries that a client makes by itself. Upstream: nats.go, DefaultPubRetryWait. */
const REFUSED_FOR_MS = 1_000;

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
export async function refusePublishes({ service, step, parts }: Injection): Promise<Refusal> {
  const { observer } = service.proxies;
  observer.refuse(step!.subject, REFUSED_FOR_MS);
  parts.faults.add({ fault: 'refused publish', on: service.name }, parts.traffic.lastAcked);
  await passes(REFUSED_FOR_MS, parts.signal);
  return { endedMs: Date.now(), refused: observer.refused };
}

export function refusedOnOpenConnection({ refused }: Refusal): Proof {
  return refused > 0
    ? proved(`${counted(refused, 'attempt')} refused, with the connection open`)
    : missed('noEffect', 'the client had no subscription for the response');
}
