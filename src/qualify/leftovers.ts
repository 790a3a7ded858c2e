/** Finds what a stream has to remove by itself and still keeps, and replicas that end differently. */
import { getOrInsert, maxOf, minOf, sumOf } from '../base/collections.js';
import { counted, grouped, listed } from '../base/text.js';
import type { SeqRange } from '../core/stream/types.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import { discardsOld } from '../verify/retention.js';
import { factsOfConfig, firstSeqOf, isQueue, limitOf } from './config.js';
import { heldSince } from './excess.js';
import type { Copy } from './losses.js';
import type { TestedStream } from './stream.js';
import { partsOf, type Obstacle } from './symptoms.js';
import type { Seen } from './workloads/workload.js';

/** Returns what a server holds of these sequences, and adds its delete markers to `markers`. Errors: timeout, originRefused. */
export type ReadCopy = (
  server: string,
  range: SeqRange,
  markers?: Map<number, string>,
) => Promise<Copy['held']>;

export interface LeftoversOptions {
  readonly admin: JetStreamAdmin;
  readonly monitor: ClusterMonitor;
  /** Those that hold its replicas. */
  readonly servers: readonly string[];
  readonly read: ReadCopy;
}

const SPENT = 'spent messages';

export class Leftovers {
  readonly #stream: TestedStream;
  readonly #seen: Seen;
  readonly #options: LeftoversOptions;
  /** In rising order, with the delete markers whose time is over. */
  readonly #spent: readonly number[];
  /** By server, in rising order. */
  readonly #expired: ReadonlyMap<string, readonly number[]>;
  /** By server: the overdue messages that it was seen to have removed. They are due in any order. */
  readonly #cleared = new Map<string, Set<number>>();

  constructor(stream: TestedStream, seen: Seen, options: LeftoversOptions) {
    this.#stream = stream;
    this.#seen = seen;
    this.#options = options;
    const ageNs = maxOf(stream.revisions.possible.map((each) => limitOf(each, 'max_age')));
    const dueMs = Date.now() - ageNs / 1e6;
    this.#expired = new Map(
      seen.copies.map(({ server, held }) => [
        server,
        heldSince(dueMs, held, stream.watch.sightings.get(server) ?? []),
      ]),
    );
    const markers = stream.expiredMarkers.filter((seq) => !seen.held.has(seq));
    this.#spent = [...this.#spentIn(seen.held), ...markers].sort((one, other) => one - other);
  }

  /** The messages of all copies. */
  get total(): number {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    return sumOf([...copies.values()], ({ messages }) => messages);
  }

  /** The messages that had outlived `max_age` at the start of this wait. Errors: timeout, originRefused. */
  async findExpired(): Promise<Obstacle | null> {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    return await onEach([...this.#expired.keys()], async (server) => {
      const { first = 1 } = copies.get(server) ?? {};
      const seqs = this.#expired.get(server)!.filter((seq) => seq >= first);
      const { length: amount } = await this.#stillOn(server, seqs);
      const text = `${server} holds ${counted(amount, 'message')} beyond its max_age`;
      return { symptom: 'lingering', amount, parts: ['max_age'], text };
    });
  }

  /** Errors: timeout, originRefused. */
  async find(): Promise<Obstacle | null> {
    const { clients, origin, ownsMarkers } = this.#stream;
    const isSpending = clients.some((each) => 'isSpent' in each);
    if (!isSpending && !ownsMarkers) return this.#orphans();
    const overdue = await this.#overdue();
    if (overdue !== null) return overdue;
    const kept = (await this.#kept()) ?? (await this.#keptByReplicas());
    // The replicas of a copy may differ in their counts.
    const uneven = origin === null ? this.#uneven() : null;
    return together([kept, uneven, this.#orphans()]) ?? this.#beyondUnspent();
  }

  #spentIn(held: Copy['held']): number[] {
    const { clients } = this.#stream;
    return [...held].flatMap(([seq, message]) =>
      message && clients.some((client) => client.isSpent?.(seq, message)) ? seq : [],
    );
  }

  async #overdue(): Promise<Obstacle | null> {
    const { clients } = this.#stream;
    for (const { server, held } of this.#seen.copies) {
      const cleared = getOrInsert(this.#cleared, server, () => new Set());
      const isOverdue = (seq: number): boolean =>
        !cleared.has(seq) &&
        clients.some((client) => (client.overdueMs?.(held.get(seq)!) ?? Infinity) < Date.now());
      const seqs = this.#spentIn(held).filter(isOverdue);
      const [seq] = await this.#stillOn(server, seqs);
      if (seq !== undefined) {
        const text = `${server} keeps message ${grouped(seq)} long after its time to live`;
        return { symptom: 'lingering', ...(await this.#spentOnAll()), isFinal: true, text };
      }
      for (const each of seqs) cleared.add(each);
    }
    return null;
  }

  /** The first overdue message ends the wait, so all that are spent count. */
  async #spentOnAll(): Promise<Pick<Obstacle, 'amount' | 'parts' | 'amounts'>> {
    const counts: number[] = [];
    // A copy that cannot be read must not hide what another has shown.
    for (const { server, held } of this.#seen.copies)
      counts.push((await this.#stillOn(server, this.#spentIn(held)).catch(() => [])).length);
    const amount = sumOf(counts, (count) => count) || 1;
    return { amount, parts: ['time to live', SPENT], amounts: { [SPENT]: amount } };
  }

  /** @param seqs  in rising order */
  async #stillOn(server: string, seqs: readonly number[]): Promise<number[]> {
    if (seqs.length === 0) return [];
    const now = await this.#options.read(server, { first: seqs[0]!, last: seqs.at(-1)! });
    return seqs.filter((seq) => now.has(seq));
  }

  async #kept(): Promise<Obstacle | null> {
    const { admin, monitor } = this.#options;
    const { name } = this.#stream;
    const seq = await admin.firstStored(name, this.#spent);
    if (seq === null) return null;
    const { held, markers, removedMs } = this.#seen;
    const text = markers.has(seq)
      ? `it keeps the delete marker ${grouped(seq)}, which has expired`
      : `it keeps message ${grouped(seq)}, which was acknowledged or has expired`;
    const required = [...held.keys()].filter((each) => removedMs(each) === Infinity).length;
    // The later ones may be gone, which only the count of each replica shows.
    const later = this.#spent.length - this.#spent.indexOf(seq);
    const amount =
      sumOf([...monitor.copiesOf(name).values()], ({ messages }) =>
        Math.max(0, Math.min(later, messages - required)),
      ) || 1;
    return { symptom: 'lingering', amount, parts: [SPENT], text };
  }

  /** Equal counts can hide what a follower keeps, so each replica is read. That of a queue cannot be. */
  async #keptByReplicas(): Promise<Obstacle | null> {
    const { servers, read } = this.#options;
    return await onEach(isQueue(this.#stream.config) ? [] : servers, async (server) => {
      const own = this.#seen.copies.find((copy) => copy.server === server);
      const seqs = [...new Set([...this.#spent, ...this.#spentIn(own?.held ?? new Map())])];
      const [range, markers] = [
        { first: minOf(seqs), last: maxOf(seqs) },
        new Map<number, string>(),
      ];
      const held = seqs.length === 0 ? new Map() : await read(server, range, markers);
      const messages = this.#spentIn(held).filter((seq) => own?.held.has(seq));
      const { length: marked } = this.#spent.filter((seq) => markers.has(seq));
      const [amount, what, part] =
        marked > 0
          ? [marked, 'delete marker', 'markers']
          : [messages.length, 'message', 'replicas'];
      const text = `${server} keeps ${counted(amount, what)} beyond its time`;
      return { symptom: 'lingering', amount, parts: [part], text };
    });
  }

  /**
   * Each replica applies new limits at its own time. It also ends a time to live by its own clock,
   * so a limit can meet a message on one replica that is already gone on another.
   */
  get #mayDiffer(): boolean {
    const { clients, config, revisions } = this.#stream;
    const facts = factsOfConfig(config);
    const makesRoom = discardsOld(facts) || facts.maxPerSubject > 0;
    return (
      revisions.hasChangedLimits || (makesRoom && clients.some((client) => 'overdueMs' in client))
    );
  }

  /**
   * The most that a replica may keep, also one that cannot be read.
   *
   * @param isGone  whether the replica is known to have removed a sequence
   */
  #unspent(isGone: (seq: number) => boolean = () => false): number {
    const { name, config, ledger, clients, origin, mayHoldMarkers } = this.#stream;
    if (origin !== null || mayHoldMarkers) return Infinity;
    const named = new Set<number>();
    let [open, unanswered] = [0, 0];
    for (const message of ledger.messages) {
      const seq = this.#seen.seqOf(message);
      if (seq !== null) named.add(seq);
      if (seq === null) unanswered += Number(message.isRejected !== true);
      else
        open += Number(!isGone(seq) && !clients.some((client) => client.isSpent?.(seq, message)));
    }
    // One that was stored has a sequence which nothing names.
    const used = this.#options.monitor.furthest(name).last + 1 - firstSeqOf(config);
    const unnamed = used - named.size;
    return open + Math.min(unanswered, Math.max(0, unnamed));
  }

  /** The messages that each replica reports. */
  get #counts(): number[] {
    const reports = this.#options.monitor.copiesOf(this.#stream.name);
    return this.#options.servers.map((server) => reports.get(server)?.messages ?? 0);
  }

  #uneven(): Obstacle | null {
    const { monitor, servers } = this.#options;
    const reports = monitor.copiesOf(this.#stream.name);
    const counts = this.#counts;
    const amount = sumOf(counts, (count) => count - minOf(counts));
    if (amount === 0) return null;
    const keepsTooMany = ({ server, held }: Copy): boolean => {
      const { last = 0, messages = 0 } = reports.get(server) ?? {};
      const newer = last - maxOf([0, ...held.keys()]);
      return messages > held.size - this.#spentIn(held).length + newer;
    };
    const { copies, held, removedMs } = this.#seen;
    const spent = new Set(this.#spentIn(held));
    const required = [...held.keys()].filter(
      (seq) => !spent.has(seq) && removedMs(seq) === Infinity,
    ).length;
    const isExplained =
      !copies.some(keepsTooMany) && minOf(counts) >= required && maxOf(counts) <= this.#unspent();
    if (this.#mayDiffer && isExplained) return null;
    const each = servers.map((server, at) => `${grouped(counts[at]!)} on ${server}`);
    const text = `its replicas keep different numbers of messages: ${listed(each)}`;
    return { symptom: 'lingering', amount, parts: ['replicas'], text };
  }

  /** Equal counts can all be too high, and a queue that reports messages is never checked as empty. */
  #beyondUnspent(): Obstacle | null {
    if (!isQueue(this.#stream.config)) return null;
    const counts = this.#counts;
    const { held, copies } = this.#seen;
    const end = maxOf([0, ...copies.map(({ readTo = 0 }) => readTo)]);
    // A limit also removes messages that nobody has acknowledged.
    const extra = minOf(counts) - this.#unspent((seq) => seq <= end && !held.has(seq));
    if (extra <= 0) return null;
    const text = `it reports ${counted(extra, 'message')} beyond those that await an acknowledgement`;
    return { symptom: 'lingering', amount: extra * counts.length, parts: ['counts'], text };
  }

  /** A copy outside the stream's group takes room, and may answer direct gets. */
  #orphans(): Obstacle | null {
    const { monitor, servers } = this.#options;
    const holders = [...monitor.copiesOf(this.#stream.name).keys()];
    const others = holders.filter((server) => !servers.includes(server));
    if (others.length === 0) return null;
    const text = `it has a copy on ${listed(others)}, beside its ${counted(servers.length, 'replica')}`;
    return { symptom: 'lingering', amount: others.length, parts: ['copies'], text };
  }
}

/** Adds up what the copies keep. One that cannot be read does not hide what another has shown. */
async function onEach(
  servers: readonly string[],
  find: (server: string) => Promise<Obstacle>,
): Promise<Obstacle | null> {
  const [found, errors] = [[] as Obstacle[], [] as unknown[]];
  // Each reading takes a consumer, and the stream may have room for only one.
  for (const server of servers) {
    await find(server).then(
      (own) => own.amount > 0 && found.push(own),
      (error: unknown) => errors.push(error),
    );
  }
  if (found.length > 0) return { ...found[0]!, amount: sumOf(found, ({ amount }) => amount) };
  if (errors.length > 0) throw errors[0];
  return null;
}

/** One must not hide another. */
export function together(found: readonly (Obstacle | null)[]): Obstacle | null {
  const all = found.filter((each) => each !== null);
  if (all.length < 2) return all[0] ?? null;
  return {
    symptom: 'lingering',
    amount: sumOf(all, ({ amount }) => amount),
    ...partsOf(all),
    text: all.map(({ text }) => text).join(', and '),
  };
}
