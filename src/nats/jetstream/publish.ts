/** Publishes one message, and returns where it was stored. */
import { headers as noHeaders, type MsgHdrs, type NatsConnection } from 'nats';
import { attempt } from '../../base/errors.js';
import { numberOf } from '../../base/json.js';
import { refuseIfEnded } from '../../io/waits.js';
import { checked, failureOf, hasNoResponders } from './requests.js';
import { PATIENCE_MS, withRetries } from './retry.js';

export interface PublishedText {
  readonly subject: string;
  readonly payload?: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Stored {
  readonly stream: string;
  readonly seq: number;
  /** Set if the stream already had a message with this id, and stored nothing. */
  readonly isDuplicate?: true;
}

/** Errors: originRefused; timeout, after which the message may be stored or not. */
export async function publishOnce(
  connection: NatsConnection,
  { subject, payload, headers }: PublishedText,
  timeout: number,
): Promise<Stored> {
  const options = { timeout, ...(headers && { headers: headersOf(Object.entries(headers)) }) };
  const answer = await connection
    .request(subject, payload, options)
    .then((message) => attempt(() => message.json()))
    .catch((error: unknown) => Promise.reject(failureOf(subject, error)));
  const { stream, seq, duplicate } = checked(subject, answer);
  return {
    stream: String(stream),
    seq: numberOf(seq),
    ...(duplicate === true && { isDuplicate: true }),
  };
}

/**
 * Publishes the first message of a new stream. The answer that created the stream may overtake its
 * subscription on the way to our server. A message that nobody received is safe to send again.
 *
 * Errors: those of publishOnce; interrupted.
 */
export function publishFirst(
  connection: NatsConnection,
  message: PublishedText,
  timeout: number,
  signal?: AbortSignal,
): Promise<Stored> {
  const publish = (): Promise<Stored> => {
    refuseIfEnded(signal);
    return publishOnce(connection, message, timeout);
  };
  return withRetries(publish, PATIENCE_MS, hasNoResponders);
}

/** Headers in the client's own form. */
export function headersOf(pairs: readonly (readonly [string, string])[]): MsgHdrs {
  const all = noHeaders();
  for (const [name, value] of pairs) all.append(name, value);
  return all;
}
