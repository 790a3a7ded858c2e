/** Publishes one message, and returns where it was stored. */
import { headers as noHeaders, type MsgHdrs, type NatsConnection } from 'nats';
import { checked, failureOf } from './answers.js';

export interface PublishedText {
  readonly subject: string;
  readonly payload?: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Stored {
  readonly stream: string;
  readonly seq: number;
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
    .then((message) => message.json())
    .catch((error: unknown) => Promise.reject(failureOf(subject, error)));
  const { stream, seq } = checked(subject, answer);
  return { stream: String(stream), seq: Number(seq) };
}

/** Headers in the client's own form. */
export function headersOf(pairs: readonly (readonly [string, string])[]): MsgHdrs {
  const all = noHeaders();
  for (const [name, value] of pairs) all.append(name, value);
  return all;
}
