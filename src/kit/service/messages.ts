/** The messages of a stream, in the form that tests use. */
import { refusal } from '../../io/usage-errors.js';
import { headerPairs } from '../../nats/jetstream/batches.js';
import type { StoredMessage } from '../../core/stream/types.js';

const DECODER = new TextDecoder();
const ENCODER = new TextEncoder();
/** Words with dots between them. A wildcard is a word of its own. */
const SUBJECT = /^(?!(.*\.)?[*>](\.|$))[^\s.]+(\.[^\s.]+)*$/;
const NS_PER_MS = 1_000_000n;
const ID = 'nats-msg-id';

/** A message that a stream has stored. */
export class StreamMessage {
  readonly seq: number;
  readonly subject: string;
  readonly body: Uint8Array;
  /** By name in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** When the stream received it, in milliseconds since 1970. */
  readonly atMs: number;

  constructor(message: Omit<StreamMessage, 'id' | 'text' | 'json'>) {
    this.seq = message.seq;
    this.subject = message.subject;
    this.body = message.body;
    this.headers = message.headers;
    this.atMs = message.atMs;
  }

  static of({ seq, subject, headers, payload, timestamp }: StoredMessage): StreamMessage {
    return new StreamMessage({
      seq,
      subject: DECODER.decode(subject),
      body: payload,
      headers: byName(headerPairs(DECODER.decode(headers))),
      atMs: Number(timestamp / NS_PER_MS),
    });
  }

  /** Its Nats-Msg-Id. */
  get id(): string | undefined {
    return this.headers[ID];
  }

  get text(): string {
    return DECODER.decode(this.body);
  }

  json(): unknown {
    return JSON.parse(this.text);
  }
}

/** Headers by their names in lower case. */
export function byName(pairs: readonly (readonly [string, string])[]): Record<string, string> {
  return Object.fromEntries(pairs.map(([name, value]) => [name.toLowerCase(), value]));
}

/** Text and bytes stay as they are. Anything else becomes JSON. */
export function bytesOf(body: unknown): Uint8Array {
  if (body instanceof Uint8Array) return Uint8Array.from(body);
  return ENCODER.encode(typeof body === 'string' ? body : JSON.stringify(body));
}

/** Errors: usage. */
export function checkSubject(where: string, subject: unknown): void {
  if (typeof subject === 'string' && SUBJECT.test(subject)) return;
  throw refusal(where, subject, 'a subject: no spaces and no wildcards');
}
