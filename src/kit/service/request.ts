/** Sends a request to a service, as a client with retries does. */
import { LockstepError } from '../../base/errors.js';
import { parsePositiveDuration } from '../../base/units.js';
import { checkKeys } from '../../io/usage-errors.js';
import { headersOf } from '../../nats/jetstream/publish.js';
import { failureOf, hasNoResponders } from '../../nats/jetstream/requests.js';
import { seenInError, type Look, type Within } from '../../testbed/until.js';
import { byName, bytesOf, checkSubject } from './messages.js';
import { unlessDebugging } from './patience.js';
import { labelOf, SERVICE_ERROR } from './proxy/client-observer.js';
import type { TestParts } from './test-parts.js';

/** The options of a request to a service. */
export interface RequestOptions extends Within {
  /** The NATS headers of the request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** How long each attempt waits for the reply. Default 1s, and longer with a fault of a publish or a dependency. */
  readonly timeout?: string;
  /**
   * False: an attempt that times out is an error. A request that had no responders is still sent
   * again, because no service has received it. Default true.
   */
  readonly retry?: boolean;
}

/** The reply of a service. */
export interface Reply {
  readonly body: Uint8Array;
  readonly text: string;
  /** By name in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  json(): unknown;
}

/** @internal */
export async function sendRequest(
  parts: TestParts,
  { subject, body }: { readonly subject: string; readonly body: unknown },
  options: RequestOptions,
): Promise<Reply> {
  const { client, traffic, beforeSend, requestTimeout, pausedMsOf, waits, patience } = parts;
  checkKeys('request', options, ['within', 'headers', 'timeout', 'retry']);
  checkSubject('request: subject', subject);
  const { headers, timeout = requestTimeout(), retry = true } = options;
  const attempt = {
    timeout: parsePositiveDuration('request: timeout', unlessDebugging(timeout)),
    ...(headers && { headers: headersOf(Object.entries(headers)) }),
  };
  const payload = bytesOf(body);
  const label = labelOf({ subject, payload });
  const look = (): Promise<Look<Reply | null>> =>
    client.ask(async ({ connection }) => {
      try {
        const reply = await connection.request(subject, payload, attempt);
        traffic.replies++;
        traffic.withoutResponders.delete(label);
        const pairs = [...(reply.headers ?? [])].map(([name, all]) => [name, all.at(-1)!] as const);
        const json = (): unknown => reply.json();
        return { value: { body: reply.data, text: reply.string(), headers: byName(pairs), json } };
      } catch (error) {
        const failure = failureOf(subject, error);
        const seen = seenInError(failure);
        if (hasNoResponders(failure)) {
          traffic.withoutResponders.add(label);
          return seen;
        }
        traffic.withoutResponders.delete(label);
        if (!retry) return { value: null };
        traffic.lateReplies++;
        return seen;
      }
    });
  await waits.guard(beforeSend(parts.rejected.positionOf(label), subject));
  const { within = parts.defaultWithin() } = options;
  const pausedMs = pausedMsOf(options);
  const reply = await waits.guard(
    patience.until(`a reply on ${subject}`, { within }, () => look().catch(seenInError), {
      pausedMs,
    }),
  );
  if (reply === null)
    throw new LockstepError('timeout', `the request on ${subject} got no reply within ${timeout}`);
  const isRejected = Object.keys(reply.headers).some((name) => SERVICE_ERROR.test(`${name}:`));
  if (isRejected && parts.isUnderFault()) parts.rejected.add(label);
  return reply;
}
