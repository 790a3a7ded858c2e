/** One connection from a service to a dependency. It divides the bytes into exchanges. */
import { connect, type Socket } from 'node:net';
import { Transform } from 'node:stream';
import { abort } from '../../../nats/servers/passage.js';
import { timestamp } from '../clock.js';
import type { ClientProcess } from '../proxy/client-process.js';
import type { Unfinished } from '../proxy/in-hand.js';
import type { Address } from './address.js';
import type { Exchange, Exchanges } from './exchanges.js';
import { WORDING_BYTES, wordingsOf } from './wording.js';

/** A part of a request or a response that comes later was not merely split on its way. */
const LATE_MS = 5;
const LINGER_MS_MAX = 1_000;

/** The service that has connected. */
export interface Caller {
  readonly service: string;
  readonly dependency: string;
  readonly process: ClientProcess;
  readonly exchanges: Exchanges;
}

export class Passage {
  readonly #near: Socket;
  readonly #far: Socket;
  /** Null: a client of the test itself, which is not observed. */
  readonly #caller: Caller | null;
  #last: Exchange | null = null;
  /** The beginning of its request. */
  #head = Buffer.alloc(0);
  #firstBytes = 0;
  /** The message that the service had in hand at its latest request. */
  #message: Unfinished | null = null;
  #isAnswered = true;
  #answeredMs = 0;
  #isClosing = false;
  #lingers = false;

  constructor(near: Socket, { host, port }: Address, caller: Caller | null) {
    const far = connect({ host, port, noDelay: true, allowHalfOpen: true });
    this.#near = near;
    this.#far = far;
    this.#caller = caller;
    near.pipe(filter((piece) => this.#onRequest(piece))).pipe(far);
    far.pipe(filter(({ length }) => this.#onResponse(length))).pipe(near);
    far.on('error', () => abort(near));
    near.once('close', () => {
      caller?.process.asking.delete(this);
      // After an orderly close, the service's last bytes must still reach the dependency.
      if (near.readableEnded) far.resume();
      else if (!this.#lingers) abort(far);
    });
  }

  /** Closes the connection as a server that shuts down does: the service reads its end, and no error. */
  close(): void {
    this.#isClosing = true;
    this.#leaveDependency();
    // A socket that is closed with unread bytes sends a reset.
    this.#near.unpipe().resume().destroySoon();
  }

  #reset(): void {
    abort(this.#near);
    this.#leaveDependency();
  }

  #leaveDependency(): void {
    if (!this.#isAnswered) this.#caller?.process.onDependencyFailure(this.#last!.bytes);
    const last = this.#last;
    const restMs = last?.lost?.part === 'response' ? this.#caller!.exchanges.restMsOf(last) : 0;
    if (restMs === 0) return abort(this.#far);
    // The first piece may be a session ticket, or the response to BEGIN. A reset could undo the work.
    this.#lingers = true;
    this.#far.unpipe().resume().unref();
    setTimeout(() => abort(this.#far), Math.min(LINGER_MS_MAX, 2 * restMs)).unref();
  }

  #onRequest(piece: Buffer): boolean {
    if (this.#caller === null) return true;
    const { service, dependency, process, exchanges } = this.#caller;
    if (process.isKilled) return false;
    // Some requests get no response, such as a line of a log. Their exchange ends with their message.
    const isOver = this.#answeredMs === 0 || this.#message?.finishedMs !== null;
    const isNext = isOver && this.#message !== process.inHand.current;
    this.#message = process.inHand.current;
    if (this.#isAnswered || (isNext && this.#last!.lost === null)) {
      const previous = this.#last && { bytes: this.#last.bytes, atMs: this.#last.atMs };
      const start = {
        service,
        dependency,
        previous,
        atMs: timestamp(),
        bytes: 0,
        wordings: [],
        responseBytes: 0,
        lost: null,
      };
      this.#last = { ...start, ...process.onExchange() };
      this.#isAnswered = false;
      process.asking.add(this);
      this.#head = Buffer.alloc(0);
      this.#firstBytes = piece.length;
      exchanges.add(this.#last);
    }
    const ms = timestamp() - this.#last!.atMs;
    if (this.#last!.bytes > 0 && ms > LATE_MS) this.#last!.pause = { bytes: this.#firstBytes, ms };
    this.#last!.bytes += piece.length;
    if (this.#head.length < WORDING_BYTES) {
      this.#head = Buffer.concat([this.#head, piece.subarray(0, WORDING_BYTES)]);
      this.#last!.wordings = wordingsOf(this.#head);
    }
    return this.#pass('request');
  }

  #onResponse(bytes: number): boolean {
    if (this.#isAnswered) {
      const restMs = timestamp() - this.#answeredMs;
      if (this.#last !== null && restMs > LATE_MS) this.#last.restMs = restMs;
      return true;
    }
    this.#last!.responseBytes = bytes;
    this.#last!.respondedMs = timestamp();
    if (!this.#pass('response')) return false;
    this.#isAnswered = true;
    this.#answeredMs = timestamp();
    this.#caller!.process.asking.delete(this);
    this.#caller!.process.onDependencyResponse(this.#last!.bytes);
    return true;
  }

  /** TCP never loses a part of a connection that stays open. */
  #pass(part: 'request' | 'response'): boolean {
    const last = this.#last!;
    if (last.lost !== null) return false;
    if (this.#caller!.exchanges.pass(last, part, timestamp())) return true;
    const cut = (): void => {
      if (last.ending === 'hang' || this.#isClosing || this.#near.destroyed) return;
      if (last.ending === 'close') this.close();
      else this.#reset();
    };
    // The first piece may need no response, as the answer to a ping. The real request then follows it.
    const pauseMs = part === 'request' ? this.#caller!.exchanges.pauseMsOf(last) : 0;
    if (pauseMs === 0) cut();
    else setTimeout(cut, Math.min(LINGER_MS_MAX, 2 * pauseMs)).unref();
    return false;
  }
}

function filter(passes: (piece: Buffer) => boolean): Transform {
  return new Transform({
    transform: (chunk: Buffer, _, done) => done(null, passes(chunk) ? chunk : undefined),
  });
}
