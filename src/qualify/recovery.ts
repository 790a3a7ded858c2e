/**
 * Waits after the faults until a stream takes messages again and all its replicas have the last
 * one. Each step forward starts the limit on progress again.
 */
import { minOf, sumOf } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { counted, duration, grouped, listed } from '../base/text.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { apiErrorOf } from '../nats/jetstream/requests.js';
import { POLL_MS, type ClusterMonitor } from '../testbed/monitor.js';
import { streamFacts } from '../verify/stream-facts.js';
import type { Copy } from './check.js';
import type { TestedStream } from './stream.js';

export type ProgressSymptom =
  'vanished' | 'unavailable' | 'stuck' | 'behind' | 'outdated' | 'undelivered' | 'skipped';

export interface Obstacle {
  readonly symptom: ProgressSymptom;
  readonly text: string;
}

export interface RecoveryOptions {
  readonly admin: JetStreamAdmin;
  readonly monitor: ClusterMonitor;
  readonly stallAtMostMs: number;
  readonly signal: AbortSignal;
}

export class Recovery {
  readonly #stream: TestedStream;
  readonly #options: RecoveryOptions;
  /** The servers that hold the replicas; null: they have not all caught up. */
  servers: readonly string[] | null = null;

  constructor(stream: TestedStream, options: RecoveryOptions) {
    this.#stream = stream;
    this.#options = options;
  }

  /** Like the other steps, it returns what stood in its way; null: nothing did. */
  lift(): Promise<Obstacle | null> {
    return this.#until(async () => {
      const failure = await this.#stream.liftRefusingLimits();
      return failure === null ? null : this.#unavailable(`it takes no update (${failure})`);
    });
  }

  mark(): Promise<Obstacle | null> {
    const { publisher } = this.#stream;
    return this.#until(async () =>
      (await publisher.mark())
        ? null
        : this.#unavailable(`it takes no messages (${publisher.lastError})`),
    );
  }

  catchUp(): Promise<Obstacle | null> {
    return this.#until(() =>
      this.#lag().catch((error: unknown) => this.#unavailable(toErrorData(error).message)),
    );
  }

  /** @param held  the messages of one copy */
  async deliver(held: Copy['held']): Promise<Obstacle | null> {
    for (const consumer of this.#stream.consumers) {
      const attempt = (): Promise<Obstacle | null> => consumer.obstacle(this.#options.admin, held);
      const obstacle = await this.#until(attempt, () => consumer.result.delivered);
      if (obstacle !== null) return obstacle;
    }
    return null;
  }

  async #lag(): Promise<Obstacle | null> {
    const { admin, monitor } = this.#options;
    const { name, origin, publisher, subjectOf, replicas } = this.#stream;
    const marker = publisher.markers.findLast((message) => subjectOf(message) !== null)!;
    const info = await admin.streamInfo(name);
    const { leader, followers } = placementOf(info);
    const copies = monitor.copiesOf(name);
    const servers = [leader ?? monitor.leaderOf(name), ...followers.map(({ server }) => server)]
      .filter((server) => server !== null)
      .sort();
    if (!replicas.includes(servers.length)) {
      const text = `it has ${counted(servers.length, 'replica')} instead of ${replicas.at(-1)!}`;
      return { symptom: 'behind', text };
    }
    const { state, reported } = streamFacts(info);
    // A mirror that shifts its sequences stores the marker too early. The comparison shows that.
    const newest =
      state.last_seq < marker.seq! && (await admin.messageAt(name, state.last_seq || 1));
    const hasMarker = newest && this.#stream.ledger.identify(newest.payload) === marker;
    const end = hasMarker ? state.last_seq : marker.seq!;
    const behind = servers.filter((server) => (copies.get(server)?.last ?? 0) < end);
    if (behind.length === 0) {
      const stale = servers.filter((server) => !this.#stream.isCurrent(copies.get(server)!));
      if (stale.length > 0)
        return {
          symptom: 'outdated',
          text: `its copy on ${listed(stale)} has other limits than were set`,
        };
      this.servers = servers;
      return null;
    }
    if (origin !== null && state.last_seq < end) {
      const reports = `lag ${reported?.lag ?? 'unknown'} and ${reported?.error ?? 'no error'}`;
      const text = `it stays at ${grouped(state.last_seq)} of ${grouped(end)}, with ${reports}`;
      return { symptom: 'stuck', text };
    }
    const least = minOf(behind.map((server) => copies.get(server)?.last ?? 0));
    const stay = behind.length === 1 ? 'stays' : 'stay';
    const text = `${listed(behind)} ${stay} at ${grouped(least)} of ${grouped(end)}`;
    return { symptom: 'behind', text };
  }

  async #unavailable(text: string): Promise<Obstacle> {
    const { admin, monitor } = this.#options;
    const { name } = this.#stream;
    const error = await admin.streamInfo(name).then(() => null, apiErrorOf);
    const hasNoCopy = monitor.answersEverywhere && monitor.copiesOf(name).size === 0;
    if (error !== API_ERROR.streamNotFound && !hasNoCopy) return { symptom: 'unavailable', text };
    const last = grouped(monitor.furthest(name).last);
    return { symptom: 'vanished', text: `no server has it; it had reached ${last}` };
  }

  readonly #stored = (): number =>
    sumOf([...this.#options.monitor.copiesOf(this.#stream.name).values()], ({ last }) => last);

  /** Errors: interrupted. */
  async #until(
    attempt: () => Promise<Obstacle | null>,
    progressOf = this.#stored,
  ): Promise<Obstacle | null> {
    const { monitor, stallAtMostMs, signal } = this.#options;
    const now = (): number => performance.now() - monitor.lateMs;
    let best = { progress: -1, atMs: 0 };
    for (;;) {
      const startedMs = now();
      const obstacle = await attempt();
      // No wait can bring a skipped message, but a limit could remove it and so hide the loss.
      if (obstacle === null || obstacle.symptom === 'skipped') return obstacle;
      const progress = progressOf();
      if (progress > best.progress) best = { progress, atMs: now() };
      if (startedMs > best.atMs + stallAtMostMs)
        return { ...obstacle, text: `after ${duration(stallAtMostMs)} ${obstacle.text}` };
      await passes(POLL_MS, signal);
      refuseIfEnded(signal);
    }
  }
}
