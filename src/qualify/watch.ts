/**
 * Watches a stream during the run, because the traces of damage may be gone by its end. The monitor
 * gives the range of every copy. The leader is asked which sequences within it are gone, and for
 * the messages that no acknowledgement names. Where messages can be removed, each one is read as it
 * is stored.
 */
import { getOrInsert } from '../base/collections.js';
import { objectOf } from '../base/json.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { tailUntil } from '../nats/jetstream/tail.js';
import type { Received } from '../nats/jetstream/consume.js';
import { seenOf } from '../nats/servers/monitor.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import { replicasOf } from './config.js';
import { foundInDelivery, foundInStore } from './ledger.js';
import type { Identify, Ledger, Published } from './ledger.js';
import type { Report, Sighting, Watched } from './sightings.js';
import { Stays } from './stays.js';
import { TailOrder } from './tail-order.js';

/** A wider range of sequences is not asked for in detail. */
const RANGE_MAX = 50_000;
/** The most messages that one look requests. */
const REQUESTS_MAX = 100;

export interface WatchOptions {
  readonly name: string;
  readonly admin: JetStreamAdmin;
  /** Null: it is a mirror, so nobody publishes to it. */
  readonly ledger: Ledger | null;
  readonly identify: Identify;
}

export class StreamWatch implements Watched {
  readonly sightings = new Map<string, Sighting[]>();
  readonly held = new Set<number>();
  readonly holes = new Map<string, Map<number, number>>();
  readonly strays = new Map<number, Published | null>();
  readonly stays = new Stays();
  readonly order = new TailOrder();
  /** When its leader was seen to change. */
  readonly electionsMs: number[] = [];
  #leader: string | null = null;
  /** By server that is outside the stream's group: the report of the fullest copy. */
  readonly #outside = new Map<string, Report>();
  readonly #options: WatchOptions;
  /** Whether it reads each message as that is stored. */
  isTailed = false;
  #isAsking = false;
  /** Sequences up to this one have been compared with the acknowledgements. */
  #comparedUpTo = 0;

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  /** Whether a server was seen to leave the stream's group. */
  get hasFormerReplica(): boolean {
    return [...this.sightings.values()].flat().some(({ left }) => left !== undefined);
  }

  /** Whether a server had been seen with a copy by this time, and had not left the stream's group since. */
  mayHold(server: string, atMs: number): boolean {
    const latest = this.sightings.get(server)?.findLast((each) => each.atMs <= atMs);
    return latest !== undefined && atMs < (latest.left?.atMs ?? Infinity);
  }

  /** Call it after each poll of the monitor. */
  observe(monitor: ClusterMonitor): void {
    const atMs = Date.now();
    for (const [server, { first, last, messages, bytes }] of monitor.copiesOf(this.#options.name)) {
      const own = getOrInsert(this.sightings, server, () => []);
      const joined = this.#outside.get(server);
      this.#outside.delete(server);
      const now = { first, last, messages, bytes, atMs, ...(joined && { joined }) };
      // Keeps a state twice, because a single report proves no loss.
      const isKept = !joined && own.length > 1 && own.slice(-2).every((each) => isSame(each, now));
      own.push(isKept ? { ...own.pop()!, untilMs: atMs } : now);
    }
    this.#noteOutside(monitor, atMs);
    const leader = monitor.leaderOf(this.#options.name);
    if (leader !== this.#leader && this.#leader !== null) this.electionsMs.push(atMs);
    this.#leader = leader;
  }

  /** A server that starts also answers without a copy, but then its group is not complete. */
  #noteOutside(monitor: ClusterMonitor, atMs: number): void {
    const { name } = this.#options;
    const copies = monitor.copiesOf(name);
    const all = [...copies.values()].sort((one, other) => other.messages - one.messages);
    if (all.length === 0 || all.some(({ config }) => replicasOf(config) > all.length)) return;
    const { first, last, messages, bytes } = all[0]!;
    for (const server of monitor.answering.filter((each) => !copies.has(each))) {
      const own = this.sightings.get(server) ?? [];
      const left = { last: monitor.furthest(name).last, atMs };
      if (own.length > 0 && !this.#outside.has(server)) own.push({ ...own.pop()!, left });
      this.#outside.set(server, { first, last, messages, bytes });
    }
  }

  /** Reads from this sequence on. Resolves after the signal. */
  tail(reader: JetStreamAdmin, from: number, signal: AbortSignal): Promise<void> {
    const { name: stream, identify } = this.#options;
    this.isTailed = true;
    const onStart = (startSeq: number): void => this.order.begin(startSeq, Date.now());
    const onMessage = (received: Received, deliverySeq: number): void => {
      this.order.add({ seq: received.seq, deliverySeq, atMs: Date.now() });
      const message = identify(foundInDelivery(received));
      this.#note(received.seq, message);
      if (message) this.held.add(received.seq);
    };
    const onMalformed = (): void => {
      this.order.malformed++;
    };
    return tailUntil(reader, { stream, from }, { onStart, onMessage, onMalformed }, signal);
  }

  /**
   * Asks the leader, unless a request is under way. During a fault it may get no answer.
   *
   * @param removes  false: nothing may remove a message, so the last reading shows every hole
   */
  async ask(monitor: ClusterMonitor, removes: boolean): Promise<void> {
    const { name, admin } = this.#options;
    const leader = monitor.leaderOf(name);
    const copy = monitor.copiesOf(name).get(leader ?? '');
    if (this.#isAsking || copy === undefined) return;
    this.#isAsking = true;
    const { first, last, messages, deleted } = copy;
    if (messages === last - first + 1) this.stays.add({ first, last, atMs: Date.now() });
    const looks = [
      removes &&
        deleted > 0 &&
        last - first < RANGE_MAX &&
        admin.fitsDeleted(2 * deleted, last) &&
        this.#lookAtHoles(leader!),
      this.#lookAtStrays(first, last),
    ];
    await Promise.allSettled(looks.filter((look) => look !== false));
    this.#isAsking = false;
  }

  /** A later reading does not make up for a wrong message. */
  #note(seq: number, message: ReturnType<Identify>): void {
    if (message !== undefined && this.strays.get(seq) !== null) this.strays.set(seq, message);
  }

  /** @param assumed  a server alone does not name itself */
  async #lookAtHoles(assumed: string): Promise<void> {
    const { name, admin } = this.#options;
    const info = await admin.streamInfo(name, true);
    const atMs = Date.now();
    const { first, last, messages } = seenOf(info).state;
    const { deleted: listed } = objectOf(info['state']);
    const deleted = new Set<unknown>(Array.isArray(listed) ? listed : []);
    const { leader, followers } = placementOf(info);
    const server = leader ?? (followers.length === 0 ? assumed : null);
    const range = Array.from({ length: messages && last - first + 1 }, (_, at) => first + at);
    const isConsistent = range.filter((seq) => !deleted.has(seq)).length === messages;
    if (server === null || !isConsistent) return;
    const gone = range.filter((seq) => deleted.has(seq));
    this.stays.add({ first, last, atMs }, gone);
    const holes = getOrInsert(this.holes, server, () => new Map());
    for (const seq of range) {
      if (deleted.has(seq)) {
        // The first report proves no loss.
        holes.set(seq, holes.has(seq) ? Math.min(holes.get(seq)!, atMs) : Infinity);
      } else {
        holes.delete(seq);
        this.held.add(seq);
      }
    }
  }

  async #lookAtStrays(first: number, last: number): Promise<void> {
    const { name, admin, ledger, identify } = this.#options;
    if (ledger === null) return;
    let seq = Math.max(first, this.#comparedUpTo + 1);
    for (let left = REQUESTS_MAX; seq <= last && left > 0; seq++) {
      if (!ledger.acknowledged.has(seq)) {
        left--;
        const stored = await admin.messageAt(name, seq);
        const message = stored === null ? undefined : identify(foundInStore(stored));
        this.#note(seq, message);
      }
      this.#comparedUpTo = seq;
    }
  }
}

function isSame(one: Report, other: Report): boolean {
  return (['first', 'last', 'messages', 'bytes'] as const).every((key) => one[key] === other[key]);
}
