/**
 * What services have asked of their dependencies. No protocol is known, so an exchange is whatever a
 * service sends on one connection until the dependency responds. Only its size and digests of its words are kept.
 */
import { maxOf } from '../../../base/collections.js';

export type ExchangePart = 'request' | 'response';

export interface Exchange {
  readonly service: string;
  readonly dependency: string;
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** The exchange before it on its connection; null: none. */
  readonly previous: { readonly bytes: number; readonly atMs: number } | null;
  /** The size of the request so far. */
  bytes: number;
  /** The size of its first piece, and how long after that the last one came, if that was well after it. */
  pause?: { readonly bytes: number; readonly ms: number };
  /** Requests with the same words, or the same leading ones, share one of these. Empty: TLS hides them. */
  wordings: readonly string[];
  /** The size of the first piece of the response; 0: none has come. */
  responseBytes: number;
  /** When that piece came. */
  respondedMs?: number;
  /** How long after that piece the last one came, if that was well after it and before the next request. */
  restMs?: number;
  /** The label of the message that the service had in hand; null: none. */
  label: string | null;
  /** Its place among the exchanges of that message, from 1. */
  nth: number;
  /** What the fault that withholds it does to the connection. Nothing more passes one that hangs. Default: `reset`. */
  ending?: 'reset' | 'close' | 'hang';
  /** What a fault has withheld, and when; null: nothing. */
  lost: { readonly part: ExchangePart; readonly atMs: number } | null;
}

const EXCHANGES_MAX = 100_000;
/** Ids, times and counters differ a little in length. */
const SLACK = { bytes: 2, part: 0.05 };

export class Exchanges {
  /** The first ones in order, and any that met a fault. */
  readonly all: Exchange[] = [];
  /** Sees each piece of a request and the first of a response, and returns whether it passes. */
  intercept: (exchange: Exchange, part: ExchangePart) => boolean = () => true;
  /** From now on each request of that service to that dependency ends so; null: none does. */
  withheld: Required<Pick<Exchange, 'service' | 'dependency' | 'ending'>> | null = null;

  add(exchange: Exchange): void {
    if (this.all.length < EXCHANGES_MAX) this.all.push(exchange);
  }

  /** The longest `restMs` among the requests of about this size to the same dependency. */
  restMsOf({ dependency, bytes }: Exchange): number {
    const alike = this.all.filter(
      (each) => each.dependency === dependency && isNear(each.bytes, bytes),
    );
    return maxOf([0, ...alike.map(({ restMs = 0 }) => restMs)]);
  }

  /** The longest `pause` among the requests to the same dependency that began like this one. */
  pauseMsOf({ dependency, bytes }: Exchange): number {
    const pauses = this.all.flatMap(({ dependency: own, pause }) =>
      own === dependency && pause !== undefined && isNear(pause.bytes, bytes) ? pause.ms : [],
    );
    return maxOf([0, ...pauses]);
  }

  /** Returns whether this part passes. */
  pass(exchange: Exchange, part: ExchangePart, atMs: number): boolean {
    const { withheld } = this;
    if (
      part === 'request' &&
      exchange.service === withheld?.service &&
      exchange.dependency === withheld.dependency
    )
      exchange.ending = withheld.ending;
    else if (this.intercept(exchange, part)) return true;
    exchange.lost = { part, atMs };
    if (!this.all.includes(exchange)) this.all.push(exchange);
    return false;
  }
}

export function isNear(bytes: number, expected: number): boolean {
  return Math.abs(bytes - expected) <= Math.max(SLACK.bytes, SLACK.part * expected);
}
