/** Waits until each replica of one copy holds the messages that its origins got last. */
import { listed } from '../base/text.js';
import type { SeqRange } from '../core/stream/types.js';
import { withRetries } from '../nats/jetstream/retry.js';
import { streamFacts } from '../verify/stream-facts.js';
import { holds, isLate } from './arrivals.js';
import { hasSources, limitOf } from './config.js';
import type { Published } from './ledger.js';
import { CLOCK_SLACK_MS } from './limits.js';
import type { Copy } from './losses.js';
import { StallWatch, type RecoveryOptions } from './stall-watch.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import { SKIPPABLE } from './untested.js';

/** By origin. */
export type Newest = Map<TestedStream, Published>;

export interface NewestOptions extends RecoveryOptions {
  /** Returns what a server holds of these sequences. Errors: timeout, originRefused. */
  readonly read: (copy: TestedStream, server: string, range: SeqRange) => Promise<Copy['held']>;
}

const PART = 'newest message';

export class NewestWait {
  readonly #copy: TestedStream;
  readonly #options: NewestOptions;
  /** Those that its leader lacks. */
  readonly #awaited: Newest = new Map();
  /** Those that its leader has come to, each with its sequence there, until all replicas have them. */
  readonly #arrived = new Map<TestedStream, { message: Published; seq: number }>();
  /** Its last sequence before they were sent; null: it gave none. */
  #end: number | null = null;

  constructor(copy: TestedStream, options: NewestOptions) {
    this.#copy = copy;
    this.#options = options;
  }

  async begin(): Promise<void> {
    this.#end = await withRetries(() => this.#last()).catch(() => null);
  }

  async until(newest: Newest): Promise<Obstacle | null> {
    for (const [origin, message] of newest) {
      if (message.seq === null || this.#end === null) this.#leaveOut(origin);
      else this.#awaited.set(origin, message);
    }
    const watch = new StallWatch(this.#copy, this.#options);
    const attempt = async (): Promise<Obstacle | null> =>
      (await this.#onLeader()) ?? (await this.#onReplicas());
    return await watch.until(
      () => watch.orUnavailable(attempt()),
      () => -2 * this.#awaited.size - this.#arrived.size,
    );
  }

  /** Errors: timeout, originRefused. */
  async #onLeader(): Promise<Obstacle | null> {
    const awaited = this.#awaited;
    if (awaited.size === 0) return null;
    const { seqOf, hasHoles } = await this.#stored();
    for (const [origin, message] of awaited) {
      const seq = seqOf(origin, message);
      // A delete marker can have pushed it on, or a limit can have removed it.
      const mayHide = seq === null ? hasHoles : origin.mayHoldMarkers;
      if (isLate(message) && (mayHide || !(await holds(origin, message, this.#options.admin))))
        this.#leaveOut(origin);
      else if (seq !== null && awaited.delete(origin)) this.#arrived.set(origin, { message, seq });
    }
    if (awaited.size === 0) return null;
    const text = `it does not get the newest message of ${listed(Array.from(awaited.keys(), ({ name }) => name))}`;
    return { symptom: 'stuck', amount: awaited.size, parts: [PART], text };
  }

  /** A skip raises the last sequence too, so each replica is read. Errors: timeout, originRefused. */
  async #onReplicas(): Promise<Obstacle | null> {
    const { admin, monitor, read } = this.#options;
    for (const [origin, { message, seq }] of this.#arrived) {
      const reports = [...monitor.copiesOf(this.#copy.name)];
      const behind = reports.flatMap(([server, { last }]) => (last < seq ? server : []));
      const lacking: string[] = [];
      for (const [server] of behind.length === 0 ? reports : []) {
        const held = await read(this.#copy, server, { first: seq, last: seq });
        if (held.get(seq) !== message) lacking.push(server);
      }
      const servers = [...behind, ...lacking];
      const mayBeGone = lacking.length > 0 && this.#mayHaveRemoved(message);
      const extent = { amount: servers.length, parts: [PART] };
      const text = `the newest message of ${origin.name} is not on ${listed(servers)}`;
      if (servers.length === 0) this.#arrived.delete(origin);
      else if (behind.length > 0 && !isLate(message)) return { symptom: 'behind', ...extent, text };
      else if (mayBeGone || !(await holds(origin, message, admin))) this.#leaveOut(origin);
      else if (behind.length > 0) return { symptom: 'behind', ...extent, text };
      else return { symptom: 'lost', ...extent, isFinal: true, text };
    }
    return null;
  }

  /** Only time, a marker or the message of another source can remove the newest one. */
  #mayHaveRemoved({ sentMs }: Published): boolean {
    const { config, mayHoldMarkers, mayHaveReachedLimits, origins } = this.#copy;
    const expiresMs = sentMs + limitOf(config, 'max_age') / 1e6 - CLOCK_SLACK_MS;
    return (
      expiresMs <= Date.now() || mayHoldMarkers || (origins.length > 1 && mayHaveReachedLimits)
    );
  }

  /** Finds the messages that its leader has stored in this turn. Errors: timeout, originRefused. */
  async #stored(): Promise<{
    seqOf: (origin: TestedStream, message: Published) => number | null;
    hasHoles: boolean;
  }> {
    const { name, config } = this.#copy;
    const [end, last] = [this.#end!, await this.#last()];
    if (!hasSources(config))
      return { seqOf: (_, { seq }) => (seq! <= last ? seq : null), hasHoles: false };
    const found: { seq: number; payload: Uint8Array }[] = [];
    for (let seq = end + 1; seq <= last; seq++) {
      const stored = await this.#options.admin.messageAt(name, seq);
      if (stored !== null) found.push({ seq, payload: stored.payload });
    }
    return {
      seqOf: ({ ledger }, message) =>
        found.find(({ payload }) => ledger.identify(payload) === message)?.seq ?? null,
      hasHoles: found.length < last - end,
    };
  }

  async #last(): Promise<number> {
    return streamFacts(await this.#options.admin.streamInfo(this.#copy.name)).state.last_seq;
  }

  #leaveOut(origin: TestedStream): void {
    this.#copy.untested.push(SKIPPABLE.newestOfOrigin);
    this.#awaited.delete(origin);
    this.#arrived.delete(origin);
  }
}
