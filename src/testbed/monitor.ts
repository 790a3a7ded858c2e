/** Polls each server's monitoring port for its own copies of the streams. */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import type { StreamState } from '../core/stream/types.js';
import { passes } from '../io/waits.js';
import { complaintOf, streamsOn, type ConfiguredStream } from '../nats/servers/monitor.js';
import type { NatsServer } from '../nats/servers/server.js';
import { ACCOUNT } from './testbed.js';

export const POLL_MS = 500;

type Progress = Pick<StreamState, 'last' | 'messages'>;

/** A restart erases a copy in memory, a kill also what was not written yet, and a wipe the files. */
export type Storage = 'memory' | 'buffer' | 'file';

export class ClusterMonitor {
  /** Null: all accounts. */
  readonly account: string | null;
  readonly #servers: readonly NatsServer[];
  /** By server. One that is down or does not answer has no entry. */
  readonly #views = new Map<string, ReadonlyMap<string, ConfiguredStream>>();
  /** By server that was down or frozen at the last poll: the time of that, in milliseconds since 1970. */
  readonly #downMs = new Map<string, number>();
  readonly #furthest = new Map<string, Progress>();
  /** By server: the streams that it had when it last answered. */
  readonly #held = new Map<string, readonly string[]>();
  /** Servers that lost their copies and have not been healthy since, with those streams. */
  readonly #erased: Record<Storage, Map<string, readonly string[]>> = {
    memory: new Map(),
    buffer: new Map(),
    file: new Map(),
  };
  readonly #erasedAtOnce: Record<Storage, Map<string, number>> = {
    memory: new Map(),
    buffer: new Map(),
    file: new Map(),
  };
  /** The total time by which this thread was late. The routes between the servers wait for it. */
  lateMs = 0;
  /** The same at each look, with the milliseconds since 1970. */
  readonly #lateness: { readonly atMs: number; readonly lateMs: number }[] = [];

  constructor(servers: readonly NatsServer[], account: string | null = ACCOUNT) {
    this.account = account;
    this.#servers = servers;
  }

  /** The servers that answered at the last poll. */
  get answering(): string[] {
    return [...this.#views.keys()];
  }

  get silent(): string[] {
    return this.#servers.map(({ name }) => name).filter((name) => !this.#views.has(name));
  }

  get answersEverywhere(): boolean {
    return this.silent.length === 0;
  }

  /** When all servers that did not answer were last seen down or frozen; null: one of them may run. */
  get restWasDownMs(): number | null {
    const { silent } = this;
    const timesMs = silent.flatMap((name) => this.#downMs.get(name) ?? []);
    return timesMs.length === silent.length ? minOf(timesMs) : null;
  }

  /** @param onPoll  called after each round, and never after the signal */
  async run(signal: AbortSignal, onPoll: () => void): Promise<void> {
    void this.#measureLateness(signal);
    do {
      await this.refresh();
      if (signal.aborted) return;
      onPoll();
    } while (await passes(POLL_MS, signal));
  }

  /** It has a timer of its own, because the thread can also be held up during a poll. */
  async #measureLateness(signal: AbortSignal): Promise<void> {
    for (;;) {
      const dueMs = performance.now() + POLL_MS;
      if (!(await passes(POLL_MS, signal))) return;
      this.lateMs += Math.max(0, performance.now() - dueMs);
      this.#lateness.push({ atMs: Date.now(), lateMs: this.lateMs });
    }
  }

  /** `lateMs` as it was at that time. */
  lateMsAt(atMs: number): number {
    return this.#lateness.findLast((each) => each.atMs <= atMs)?.lateMs ?? 0;
  }

  async refresh(): Promise<void> {
    await Promise.all(this.#servers.map((server) => this.#poll(server)));
  }

  gone(server: string): void {
    this.#views.delete(server);
  }

  erased(server: string, storage: Storage): void {
    const erased = this.#erased[storage];
    const streams = new Set([...(erased.get(server) ?? []), ...(this.#held.get(server) ?? [])]);
    erased.set(server, [...streams]);
    for (const stream of streams) {
      const count = [...erased.values()].filter((names) => names.includes(stream)).length;
      this.#erasedAtOnce[storage].set(stream, Math.max(count, this.erasedAtOnce(stream, storage)));
    }
  }

  /** The most copies of a stream that were erased at the same time. */
  erasedAtOnce(stream: string, storage: Storage): number {
    return this.#erasedAtOnce[storage].get(stream) ?? 0;
  }

  /** By server: its own copy. */
  copiesOf(stream: string): Map<string, StreamState & Pick<ConfiguredStream, 'config' | 'bytes'>> {
    const copies = [...this.#views].flatMap(([server, view]) => {
      const seen = view.get(stream);
      if (seen === undefined) return [];
      return [[server, { ...seen.state, config: seen.config, bytes: seen.bytes }] as const];
    });
    return new Map(copies.sort(([one], [other]) => one.localeCompare(other)));
  }

  /** Asks one server now. The polls overlap, so a view can be older than the last `refresh()`. */
  async currentCopyOn(
    name: string,
    stream: string,
  ): Promise<(StreamState & Pick<ConfiguredStream, 'bytes'>) | null> {
    const server = this.#servers.find((each) => each.name === name);
    const seen = server && (await streamsOn(server, this.account))?.get(stream);
    return seen === undefined ? null : { ...seen.state, bytes: seen.bytes };
  }

  /** The server that most copies name as their leader. A server alone names none. */
  leaderOf(stream: string): string | null {
    const votes = new Map<string, number>();
    for (const [server, view] of this.#views) {
      const leader = this.#servers.length === 1 ? server : (view.get(stream)?.leader ?? null);
      if (leader !== null) votes.set(leader, (votes.get(leader) ?? 0) + 1);
    }
    const most = maxOf(votes.values());
    return [...votes].find(([, count]) => count === most)?.[0] ?? null;
  }

  /** The furthest state that any server has reported. */
  furthest(stream: string): Progress {
    return getOrInsert(this.#furthest, stream, () => ({ last: 0, messages: 0 }));
  }

  /** The servers that had a copy when they last answered. */
  holdersOf(stream: string): string[] {
    return [...this.#held].flatMap(([server, streams]) => (streams.includes(stream) ? server : []));
  }

  async #poll(server: NatsServer): Promise<void> {
    const { name } = server;
    if (server.isUp) this.#downMs.delete(name);
    else this.#downMs.set(name, Date.now());
    const isRunning = (): boolean => server.isUp && !server.isInTransition;
    const view = isRunning() ? await streamsOn(server, this.account) : null;
    if (view === null || !isRunning()) {
      this.gone(name);
      return;
    }
    this.#views.set(name, view);
    this.#held.set(name, [...view.keys()]);
    for (const [stream, { state }] of view)
      if (state.last > this.furthest(stream).last) this.#furthest.set(stream, state);
    if (!this.#erased.memory.has(name) || (await complaintOf(server)) !== null) return;
    if (isRunning()) for (const erased of Object.values(this.#erased)) erased.delete(name);
  }
}
