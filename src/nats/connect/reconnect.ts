/**
 * Keeps a connection alive without harm to its servers. It leaves a server that hangs, reconnects
 * at growing intervals, and gives up if a login is refused again and again. By itself, nats 2.29
 * notices a hung server only after four to six minutes, and never gives up.
 */
import { DebugEvents, ErrorCode, Events, type NatsConnection } from 'nats';
import type { LockstepError } from '../../base/errors.js';
import { ClientInsides } from './client-internals.js';

const LOOK_EVERY_MS = 1_000;
/** A server that sends nothing for this long, not even an answer to a ping, hangs. */
const SILENCE_MAX_MS = 3_000;
const PAUSE_MIN_MS = 250;
const PAUSE_MAX_MS = 2_000;
/** A starting server may briefly refuse a login that it accepted before. */
const REFUSED_MAX_MS = 3_000;

/** Errors with which a server refuses a login. */
const LOGIN_REFUSED: readonly unknown[] = [
  ErrorCode.AuthorizationViolation,
  ErrorCode.BadAuthentication,
  ErrorCode.AuthenticationExpired,
  ErrorCode.AccountExpired,
];

/** Why connections were given up. */
const reasons = new WeakMap<NatsConnection, LockstepError>();

/** Why lockstep closed the connection; undefined: it did not. */
export function whyGivenUp(connection: NatsConnection): LockstepError | undefined {
  return reasons.get(connection);
}

/** Ends when the connection is closed. */
export async function onEachBreak(connection: NatsConnection, note: () => void): Promise<void> {
  for await (const { type } of connection.status()) if (type === Events.Disconnect) note();
}

export class Reconnector {
  #servers = 1;
  /** Attempts to reconnect since the connection was lost. */
  #attempts = 0;
  #refusedSinceMs: number | null = null;

  /** The shortest time between two attempts at the same server. */
  readonly pauseMs = (): number => {
    const rounds = Math.floor(this.#attempts / this.#servers);
    return Math.min(PAUSE_MAX_MS, PAUSE_MIN_MS * 2 ** Math.max(0, rounds - 1));
  };

  /** @param refusalOf  makes the error to report if the server keeps refusing the login */
  hold(connection: NatsConnection, refusalOf: (code: string) => LockstepError): void {
    void this.#watchEvents(connection, refusalOf);
    const insides = new ClientInsides(connection);
    let lookedMs = performance.now();
    let heardMs = lookedMs;
    let bytes = 0;
    const timer = setInterval(() => {
      const nowMs = performance.now();
      // A thread that was busy has not read the data that arrived during that time.
      const wasBusy = nowMs - lookedMs > 2 * LOOK_EVERY_MS;
      lookedMs = nowMs;
      this.#servers = Math.max(1, insides.servers);
      if (!insides.isConnected || insides.bytesRead !== bytes || wasBusy) heardMs = nowMs;
      bytes = insides.bytesRead;
      if (!insides.isConnected) return;
      if (nowMs - heardMs > SILENCE_MAX_MS) insides.drop();
      else connection.flush().catch(() => undefined);
    }, LOOK_EVERY_MS);
    timer.unref();
    void connection.closed().then(() => {
      clearInterval(timer);
    });
  }

  async #watchEvents(
    connection: NatsConnection,
    refusalOf: (code: string) => LockstepError,
  ): Promise<void> {
    for await (const { type, data } of connection.status()) {
      if (type === DebugEvents.Reconnecting) this.#attempts++;
      if (type === Events.Reconnect) {
        this.#attempts = 0;
        this.#refusedSinceMs = null;
      }
      if (type !== Events.Error || !LOGIN_REFUSED.includes(data)) continue;
      this.#refusedSinceMs ??= performance.now();
      if (performance.now() - this.#refusedSinceMs < REFUSED_MAX_MS) continue;
      reasons.set(connection, refusalOf(data as string));
      await connection.close();
    }
  }
}
