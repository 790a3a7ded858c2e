/** Loses a reply on its way to the client, so that the process that sent it gets the request again. */
import { proved, type Injection, type Observed, type Proof } from '../injection.js';

/**
 * The proxy withholds the frame. The service's connection to NATS stays open, as when that of the client breaks.
 *
 * @internal
 */
export function loseReply({ service, parts }: Injection): Promise<Observed> {
  parts.faults.add({ fault: 'lost reply', on: service.name }, parts.traffic.lastAcked);
  return Promise.resolve({ endedMs: Date.now() });
}

/**
 * A client need not repeat its request, and another instance may get it.
 *
 * @internal
 */
export function askedAgain(_: Observed, { service, step, parts }: Injection): Proof {
  const own = parts.traffic.steps.filter(
    (each) =>
      each.service === service.name &&
      each.label === step!.label &&
      each.headersDigest === step!.headersDigest,
  );
  const lostAt = own.findIndex(({ kind, isLost }) => kind === 'reply' && isLost);
  const isAgain = own.some(({ kind, isLost }, at) => at > lostAt && kind === 'request' && !isLost);
  return lostAt >= 0 && isAgain
    ? proved('the reply was lost, and the request came again')
    : proved('the reply was lost', [`a request that ${service.group} gets again after its reply`]);
}
