/**
 * The most load that lockstep puts on servers which others use too. docs/servers.md names these
 * limits, and test/integration/nats/client/load-limits.test.ts counts what arrives at a server.
 */
import { setTimeout as sleep } from 'node:timers/promises';

/** JetStream requests through one connection, from all parts of lockstep. */
export const REQUESTS_A_SECOND = 2_000;
/** Bytes that a run reads from an existing stream, or publishes to a user's cluster. */
export const RUN_BYTES_A_SECOND = 100 * 1024 * 1024;
/** Added to the size of each message published there, which allows 100,000 messages a second. */
export const PUBLISHED_BESIDE = 1_024;

/** After a pause, the rate may catch up by this much time. */
const BURST_MS = 20;

/** By connection: when the next request is due. */
const dueMs = new WeakMap<object, number>();

/** Resolves when the rate allows one more request. */
export async function requestTurn(connection: object): Promise<void> {
  const now = performance.now();
  const turn = Math.max(dueMs.get(connection) ?? 0, now - BURST_MS);
  dueMs.set(connection, turn + 1_000 / REQUESTS_A_SECOND);
  if (turn > now) await sleep(turn - now);
}

/** Limits bytes to a rate, by the caller's clock. */
export class ByteBudget {
  readonly #bytesPerMs: number;
  /** When there is room again. A single item may be larger than the room that is left. */
  dueMs = Number.NEGATIVE_INFINITY;

  /** @param bytesPerSecond  null: no limit */
  constructor(bytesPerSecond: number | null) {
    this.#bytesPerMs = (bytesPerSecond ?? Infinity) / 1_000;
  }

  hasRoom(nowMs: number): boolean {
    return nowMs >= this.dueMs;
  }

  take(bytes: number, nowMs: number): void {
    this.dueMs = Math.max(this.dueMs, nowMs - BURST_MS) + bytes / this.#bytesPerMs;
  }
}
