/** A stream on one server in memory. It loses drawn requests and answers, and may have one bug. */
import type { MsgHdrs, MsgHdrsImpl } from 'nats';
import { LockstepError } from '../../../../src/base/errors.js';
import { numberOf, textOf, type Json } from '../../../../src/base/json.js';
import type { Prng } from '../../../../src/base/prng.js';
import type { StoredMessage } from '../../../../src/core/stream/types.js';
import { API_ERROR } from '../../../../src/nats/assumptions.js';
import { JetStreamApi } from '../../../../src/nats/jetstream/api.js';
import type { TestedConsumer } from '../../../../src/qualify/workloads/consumer.js';
import { ttlMs } from '../../../../src/verify/retention.js';
import { matches } from '../../../../src/verify/selection.js';

export interface Stored {
  readonly seq: number;
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly headers: MsgHdrs | undefined;
  readonly timestamp: bigint;
  readonly expiresMs: number;
}

type Message = Pick<Stored, 'subject' | 'payload'> & { readonly headers?: MsgHdrs | undefined };

export const REFUSAL = 'it is refused for good';
const REFUSED = { error: { code: 400, description: REFUSAL } };

export class Model {
  readonly messages = new Map<number, Stored>();
  /** Whether its bug has acted. */
  isDamaged = false;
  /** False: the faults are over. */
  isLossy = true;
  #refusals = 0;
  readonly connection = {
    request: (subject: string, payload: Uint8Array, { headers }: Pick<Message, 'headers'>) =>
      this.#ask(() => this.#take({ subject, payload, headers })).then((answer) => {
        this.#unanswered.delete(numberOf(answer['seq']));
        return { json: () => answer };
      }),
    publish: (subject: string, payload: Uint8Array, { headers }: Pick<Message, 'headers'>) => {
      if (!this.#loses()) this.#take({ subject, payload, headers });
    },
  };
  readonly firstStored = JetStreamApi.prototype.firstStored;
  readonly #config: Json;
  readonly #bug: string | null;
  readonly #prng: Prng;
  readonly #firstSeqs = new Map<string, number>();
  readonly #ids = new Map<string, Pick<Stored, 'seq' | 'subject'> & { readonly atMs: number }>();
  readonly #batches = new Map<string, Message[]>();
  /** By name. */
  readonly #streams = new Map<string, Json>();
  readonly #consumers = new Map<string, Json>();
  readonly #createdMs = new Map<string, number>();
  readonly #ghosts: string[] = [];
  /** The ids whose answer has not left yet. */
  readonly #inFlight = new Set<string>();
  /** `books 17`, for each acknowledgement. */
  readonly #acked = new Set<string>();
  /** The deliveries, by the same key. */
  readonly #counts = new Map<string, number>();
  readonly #unanswered = new Set<number>();
  readonly #purgedWhole = new Set<string | undefined>();
  /** The subjects that got a request since the faults. */
  readonly #written = new Set<string>();
  /** By subject: the latest write with a wrong revision. */
  readonly #refused = new Map<string, Message>();
  #last = 0;
  readonly #deliveries = new Map<string, number>();
  /** The last sequence from before the end of the faults. */
  #overSeq = Infinity;

  constructor(config: Json, bug: string | null, prng: Prng) {
    this.#config = config;
    this.#bug = bug;
    this.#prng = prng;
  }

  /** Whether the time to live of this message ends within a second, or has ended since the last tick. */
  isExpiring(seq: number): boolean {
    const { expiresMs = Infinity } = this.messages.get(seq) ?? {};
    return expiresMs <= Date.now() + 1_000 && !this.#has('keeps what is spent');
  }

  /** Expires messages, and lets each consumer deliver what is open. */
  tick(consumers: readonly TestedConsumer[]): void {
    for (const { seq, subject, payload: data, expiresMs, ...rest } of this.messages.values()) {
      const own = consumers.filter(
        ({ settings }) => (settings.sent['filter_subject'] ?? subject) === subject,
      );
      const open = own.filter(({ name }) => !this.#acked.has(`${name} ${seq}`));
      const { retention } = this.#config;
      const isTaken = retention === 'interest' || (retention === 'workqueue' && own.length > 0);
      const isSpent = expiresMs <= Date.now() || (isTaken && open.length === 0);
      if (isSpent && !this.#has('keeps what is spent')) this.messages.delete(seq);
      for (const consumer of own) {
        const isOpen = open.includes(consumer);
        if (isOpen ? seq === 7 && this.#has('skips a message') : !this.#has('forgets acks'))
          continue;
        if (seq === 7 && this.#has('jumps over a message')) continue;
        if (this.#unanswered.has(seq) && this.#has('skips what it has not answered')) continue;
        const nth = (this.#counts.get(`${consumer.name} ${seq}`) ?? 0) + 1;
        if (isOpen && nth > 2 && this.#has('delivers only twice')) continue;
        if (nth > 1 && this.#overSeq < seq && this.#has('repeats nothing new after the faults'))
          continue;
        if (this.#loses()) continue;
        this.#counts.set(`${consumer.name} ${seq}`, nth);
        const ack = (): Promise<boolean> =>
          this.#ask(() => this.#acked.add(`${consumer.name} ${seq}`)).then(
            () => seq === 1 || !this.#has('confirms no more acks'),
            () => false,
          );
        const deliverySeq = (this.#deliveries.get(consumer.name) ?? 0) + 1;
        this.#deliveries.set(consumer.name, deliverySeq);
        const fields = { seq, deliverySeq, ...rest };
        const pulledMs = 'deliver_subject' in consumer.settings.sent ? null : Date.now();
        consumer.worker.take({ subject, data, ...fields, pulledMs, ack, nak: () => undefined });
      }
    }
  }

  /** The faults have changed every consumer. */
  endFaults(): void {
    this.#written.clear();
    this.#overSeq = this.#last;
    for (const { seq, subject } of this.messages.values())
      if (this.#purgedWhole.has(subject) && this.#has('replays a purge without a sequence'))
        this.messages.delete(seq);
    for (const [name, config] of this.#has('changes consumers') ? this.#consumers : [])
      this.#consumers.set(name, { ...config, ...('ack_wait' in config && { ack_wait: 9 }) });
  }

  monitor(): Promise<Json> {
    const described = ([name, config]: [string, Json]): Json => ({ name, config });
    const state = {
      delivered: {
        stream_seq: this.#has('records no deliveries')
          ? 1
          : this.#last + Number(this.#has('is beyond its stream')),
        consumer_seq: this.#counts.size,
      },
      num_ack_pending: this.#has('records no acks') ? this.#acked.size : 0,
    };
    const consumers = [...this.#consumers].map((each) => ({ ...described(each), ...state }));
    const own = { name: 'S', state: { last_seq: this.#last }, consumer_detail: consumers };
    const streams = [own, ...[...this.#streams].map(described)];
    return Promise.resolve({ account_details: [{ stream_detail: streams }] });
  }

  consumerInfo(): Promise<Json> {
    const cluster = { replicas: [{ name: 'n2', current: !this.#has('has a silent follower') }] };
    return Promise.resolve({
      cluster,
      num_ack_pending: Number(this.#has('counts a message for ever')),
    });
  }

  messageFrom(_: string, from: number): Promise<Stored | null> {
    const isSeen = (seq: number): boolean => !(seq === 7 && this.#has('jumps over a message'));
    return Promise.resolve(
      [...this.messages.values()].find(({ seq }) => seq >= from && isSeen(seq)) ?? null,
    );
  }

  messageAt(_: string, seq: number): Promise<StoredMessage | null> {
    const stored = this.messages.get(seq);
    return Promise.resolve(stored === undefined ? null : this.#asRead(stored));
  }

  async lastMessage(_: string, subject: string): Promise<StoredMessage | null> {
    const last = await this.#ask(() => this.#on(subject).at(-1));
    if (last === undefined) return null;
    const payload = this.#has('reads a wrong value') ? Buffer.from('other') : last.payload;
    const unstored = this.#refused.get(subject);
    if (unstored && !this.#unanswered.has(last.seq) && this.#has('reads what it has refused'))
      return this.#asRead({ ...last, ...unstored });
    return this.#asRead({ ...last, payload });
  }

  #asRead({ subject, payload, ...last }: Stored): StoredMessage {
    const headers = Buffer.from((last.headers as MsgHdrsImpl | undefined)?.encode() ?? []);
    return { ...last, subject: Buffer.from(subject), headers, payload };
  }

  deleteMessage(_: string, seq: number, erases: boolean): Promise<boolean> {
    if (this.#has(erases ? 'refuses to erase' : 'only erases'))
      return Promise.reject(new LockstepError('timeout', REFUSAL));
    if (seq < this.#overSeq - 30 && !this.isLossy && this.#has('cannot delete an old message'))
      return Promise.reject(new LockstepError('timeout', REFUSAL));
    if (seq < this.#last && this.messages.has(seq) && this.#has('finds only the newest message'))
      return Promise.resolve(false);
    if (
      this.isLossy &&
      seq < this.#last - 60 &&
      this.messages.has(seq) &&
      this.#has('deletes only new messages')
    )
      return Promise.resolve(true);
    const isCold = this.#overSeq < Infinity && seq < this.#overSeq - 30 && this.#refusals === 0;
    if (isCold && erases && this.#has('erases the message before an old one too'))
      this.messages.delete(seq - 1);
    if (isCold && this.#has('finds an old message only at the second attempt')) {
      this.#refusals++;
      return Promise.resolve(false);
    }
    if (this.isLossy && this.#has('deletes what it does not find'))
      return this.#ask(() => this.messages.delete(seq)).then(() => false);
    return this.#ask(
      () => this.messages.has(seq) && (this.#has('ignores removals') || this.messages.delete(seq)),
    );
  }

  purge(
    _: string,
    { seq: below = Infinity, filter, keep = 0 }: { seq?: number; filter?: string; keep?: number },
  ): Promise<void> {
    let pattern = filter ?? '>';
    if (pattern.endsWith('.>') && this.#has('purges one token for a >'))
      pattern = pattern.replace('>', '*');
    if (pattern.endsWith('.*') && this.#has('purges all tokens for a *'))
      pattern = pattern.replace('*', '>');
    if (/\.[*>]$/.test(pattern) && this.#has('purges the first subject of a wildcard'))
      pattern =
        [...this.messages.values()].find(({ subject }) => matches(filter!, subject))?.subject ??
        pattern;
    const selects = (subject: string): boolean =>
      this.#has('purges a wildcard literally')
        ? subject === (filter ?? subject)
        : matches(pattern, subject) ||
          (this.#has('purges the subject before a wildcard') && filter === `${subject}.>`);
    if (below === Infinity) this.#purgedWhole.add(filter);
    const all = [...this.messages.values()];
    const selected = all.filter(({ seq, subject }) => seq < below && selects(subject));
    const { length } = selected;
    const isBetween = (seq: number): boolean =>
      below === Infinity &&
      seq > (selected[0]?.seq ?? Infinity) &&
      seq < selected.at(-1)!.seq &&
      this.#has('purges what lies between');
    const isSpared = ({ seq, subject }: Stored): boolean =>
      /\.[*>]$/.test(pattern) &&
      selected.some((each) => each.subject === subject && each.seq < seq) &&
      this.#has('purges one of each subject for a wildcard');
    const spare = keep - this.#on(filter ?? '').length;
    const keepsNothing =
      keep > 0 &&
      (this.#has('purges what it has to keep') ||
        (spare >= 0 && this.#has(`keeps nothing of ${spare > 0 ? 'too few' : 'just enough'}`)));
    if (keep > 0 && !keepsNothing) {
      const counted = this.#has('keeps the last of all subjects') ? all : selected;
      below = counted.at(-keep - Number(this.#has('keeps one too many')))?.seq ?? 0;
      if (this.#has('purges as many as it has to keep')) below = selected[keep]?.seq ?? Infinity;
      if (this.#has('keeps by sequence')) below = (selected.at(-1)?.seq ?? 0) - keep + 1;
      if (this.#has('keeps only one')) below = selected.at(-1)?.seq ?? 0;
    }
    if (this.#has('refuses purges') || (length > 1 && this.#has('purges one message at most')))
      return Promise.reject(new LockstepError('timeout', REFUSAL));
    return this.#ask(() => {
      const kind = filter === undefined ? 'all subjects' : 'one subject';
      if (this.#overSeq < Infinity && this.#has(`ignores late purges of ${kind}`)) return;
      if (this.#overSeq < Infinity && this.#has(`ends late purges of ${kind} one too soon`))
        below--;
      if (this.isLossy && filter === undefined && this.#has('forgets a purge in a fault')) return;
      for (const each of this.messages.values()) {
        const isMeant = (each.seq < below && selects(each.subject)) || isBetween(each.seq);
        if (isMeant && !isSpared(each) && !this.#has('ignores removals'))
          this.messages.delete(each.seq);
      }
      if (
        this.#overSeq < Infinity &&
        length > 1 &&
        !this.isDamaged &&
        this.messages.has(below) &&
        this.#has(`once purges one more of ${kind}`)
      )
        this.messages.delete(below);
      if (this.#has('refuses a purge that it has done'))
        throw new LockstepError('originRefused', 'the purge failed', { apiError: 10_110 });
    });
  }

  readonly createStream = (config: Json): Promise<Json> =>
    this.#put(this.#streams, textOf(config['name']), config);

  readonly updateStream = this.createStream;

  createDurable(_: string, config: Json): Promise<Json> {
    const own = {
      ...config,
      ...(this.#has('confirms another limit') && { max_deliver: 6 }),
      ...(this.#has('lets a consumer expire') && { inactive_threshold: 3_600e9 }),
    };
    return this.#put(this.#consumers, textOf(config['durable_name']), own);
  }

  deleteExisting(stream: string, consumer: string | null): Promise<unknown> {
    const kind = consumer === null ? 'stream' : 'consumer';
    const isOld = this.#createdMs.get(consumer ?? stream)! < Date.now() - 5_000;
    if (this.#has('refuses deletions') || (isOld && this.#has(`cannot delete an old ${kind}`)))
      return Promise.reject(new LockstepError('timeout', REFUSAL));
    const all = consumer === null ? this.#streams : this.#consumers;
    if (this.#has(`lists a deleted ${kind}`)) this.#ghosts.push(consumer ?? stream);
    return this.#ask(() => this.#has('ignores deletions') || all.delete(consumer ?? stream));
  }

  streamNames(): Promise<string[]> {
    const own = this.#has('lists no new stream') ? [] : this.#streams.keys();
    return Promise.resolve(
      ['S', ...own, ...this.#ghosts].slice(Number(this.#has('omits the first stream'))),
    );
  }

  consumerNames(): Promise<string[]> {
    const names = [...this.#consumers.keys(), ...this.#ghosts];
    return Promise.resolve(names.slice(Number(this.#has('omits the first consumer'))));
  }

  #put(all: Map<string, Json>, name: string, config: Json): Promise<Json> {
    const isOld = (this.#createdMs.get(name) ?? Infinity) < Date.now() - 5_000;
    if (isOld && all === this.#streams && this.#has('cannot update an old stream'))
      return Promise.reject(new LockstepError('timeout', REFUSAL));
    return this.#ask(() => {
      const isUpdate = all.has(name);
      if (!isUpdate) this.#createdMs.set(name, Date.now());
      const added = isUpdate && this.#has('adds a setting') && { max_expires: 1 };
      const moved = 'subjects' in config && this.#has('changes subjects') && { subjects: ['x'] };
      if (!this.#has(isUpdate ? 'ignores updates' : 'ignores creations'))
        all.set(name, { ...config, ...added, ...moved });
      return { config };
    });
  }

  #take(message: Message): Json {
    const header = (name: string): string => message.headers?.get(`Nats-${name}`) ?? '';
    if (header('Batch-Id') !== '') return this.#stage(message, header);
    if (this.#has('drops open batches at a plain message')) this.#batches.clear();
    const [id, expected] = [header('Msg-Id'), header('Expected-Last-Subject-Sequence')];
    if (this.#knows(id) && this.#has('names no sequence')) return { seq: 0, duplicate: true };
    if (id === 'id-2' && this.#refusals < 2 && this.#has('keeps the id of a lost message'))
      return this.#refusals++ === 0
        ? { error: { code: 503, err_code: 10_008 } }
        : { seq: 0, duplicate: true };
    if (this.#inFlight.has(id) && this.#has('knows no id in flight')) this.#ids.delete(id);
    if (id !== '') this.#inFlight.add(id);
    queueMicrotask(() => this.#inFlight.delete(id));
    const isElsewhere = this.#knows(id) && this.#ids.get(id)!.subject !== message.subject;
    if (isElsewhere && this.#has('knows ids by subject')) this.#ids.delete(id);
    const firstSeq = this.#firstSeqs.get(id);
    const isRenewed = this.#knows(id) && firstSeq !== this.#ids.get(id)!.seq;
    if (isRenewed && firstSeq !== undefined && this.#has('names the first message of an id'))
      return { seq: firstSeq, duplicate: true };
    if (this.#knows(id)) return { seq: this.#ids.get(id)!.seq, duplicate: true };
    if (id === '' && message.headers && this.#last > 5 && this.#has('swallows what has no id'))
      return { seq: this.#last, duplicate: true };
    if (id === 'id-2' && !this.isDamaged && this.#has('swallows a new id'))
      return { seq: 0, duplicate: true };
    if (id === 'id-2' && this.#refusals < 2 && this.#has('keeps the id of a refusal'))
      return this.#refusals++ === 0 ? REFUSED : { seq: 0, duplicate: true };
    if (
      id === 'id-5' &&
      !this.isDamaged &&
      this.#has('calls a new id a duplicate of an unknown message')
    )
      return { seq: ++this.#last, duplicate: true };
    if (id !== '' && this.#has('names a later sequence')) return { seq: 999_999, duplicate: true };
    if (id !== '' && this.#last > 0 && this.#has('invents duplicates'))
      return { seq: this.#last, duplicate: true };
    if (id !== '' && this.#last > 20 && this.#has('names a removed sequence'))
      return { seq: 1, duplicate: true };
    if (id !== '' && this.#last > 5 && this.#has('refuses new ids')) return REFUSED;
    if (/key[12]$/.test(message.subject) && this.#has('refuses two keys')) return REFUSED;
    if (header('TTL') === '1s' && this.#has('refuses a short TTL')) return REFUSED;
    const earlier = this.#on(message.subject);
    const isStale = expected !== '' && Number(expected) !== (earlier.at(-1)?.seq ?? 0);
    const isFirst = !this.isLossy && !this.#written.has(message.subject);
    if (!this.isLossy) this.#written.add(message.subject);
    const isLax = (): boolean =>
      (id !== '' && this.#has('ignores the revision beside an id')) ||
      (!this.isLossy && this.#has('ignores revisions after the faults')) ||
      (!this.isLossy &&
        Number(expected) === earlier.at(-2)?.seq &&
        Number(expected) < earlier.at(-1)!.seq - 1 &&
        this.#has('takes the previous revision')) ||
      (isFirst && earlier.length > 0 && this.#has('ignores the first revision of a key')) ||
      (expected === '0' &&
        earlier.at(-1)!.seq <= this.#overSeq &&
        !this.isLossy &&
        this.#has('creates an old key again'));
    const isInvented = (): boolean =>
      earlier.length === 0
        ? this.#has('takes any revision of a missing key') ||
          (/key\d$/.test(message.subject) && this.#has('takes the revision of a removed key'))
        : Number(expected) > this.#last
          ? this.#has('takes a future revision')
          : Number(expected) > earlier.at(-1)!.seq &&
            (this.#has('takes the revision of another key') ||
              (this.isLossy && this.#has('takes a later revision during the faults')));
    if (Number(expected) > 0 && !isStale && this.#last % 2 === 0 && this.#has('invents conflicts'))
      return { error: { code: 400, err_code: API_ERROR.wrongLastSequence } };
    if (expected === '0' && !isStale && this.#has('creates no key'))
      return { error: { code: 400, err_code: API_ERROR.wrongLastSequence } };
    if (isStale && !this.#has('ignores revisions') && !isLax() && !isInvented()) {
      this.#refused.set(message.subject, message);
      if (id !== '' && this.#has('keeps the id of a conflict'))
        this.#ids.set(id, { seq: 0, subject: message.subject, atMs: Date.now() });
      if (this.#has('stores what it refuses')) this.#store(message);
      if (!this.isLossy && this.#has('spends a sequence on a conflict')) this.#last++;
      return { error: { code: 400, err_code: API_ERROR.wrongLastSequence } };
    }
    const rollup = earlier.find(({ headers }) => headers?.has('Nats-Rollup'));
    if (
      header('Rollup') !== '' &&
      !this.#has('ignores rollups') &&
      !(rollup === undefined && this.#has('ignores the first rollup of a subject')) &&
      !(this.#last < 40 && this.#has('ignores early rollups'))
    )
      for (const { seq } of earlier)
        if (seq > this.#last - 50 || !this.#has('rolls up only new messages'))
          this.messages.delete(seq);
    if (rollup !== undefined && header('Rollup') === '' && this.#has('keeps rolling a subject up'))
      this.messages.delete(rollup.seq);
    if (header('Rollup') !== '' && this.isLossy && this.#has('refuses a rollup that has purged'))
      return { error: { code: 400, err_code: 10_111 } };
    const isCutShort =
      header('Rollup') !== '' && earlier.length > 0 && this.isLossy && this.#last > 20;
    if (isCutShort && this.#has('purges for a rollup that it does not store')) {
      this.messages.set(earlier.at(-1)!.seq, earlier.at(-1)!);
      return { error: { code: 503, err_code: 10_008 } };
    }
    const ttl = header('TTL');
    const lifeMs =
      (this.#has('ignores the unit of a TTL') ? 1_000 * Number.parseInt(ttl) : (ttlMs(ttl) ?? 0)) ||
      Infinity;
    const isEarly = lifeMs > 1e6 && lifeMs < Infinity && this.#has('expires early');
    const seq = this.#store(message, isEarly ? 0 : lifeMs);
    if (id !== '') this.#ids.set(id, { seq, subject: message.subject, atMs: Date.now() });
    if (firstSeq === undefined) this.#firstSeqs.set(id, seq);
    if (id === 'id-1' && this.#has('does not store what it later calls a duplicate')) {
      this.messages.delete(seq);
      return { error: { code: 503, err_code: 10_008 } };
    }
    if (lifeMs < Infinity && this.isLossy && this.#has('calls a stored TTL a conflict'))
      return { error: { code: 400, err_code: API_ERROR.wrongLastSequence } };
    if (id !== '' && this.isLossy && this.#has('has two leaders'))
      return { error: { code: 409, err_code: API_ERROR.messageIdInFlight } };
    if (id !== '' && this.#has('calls a stored message a duplicate'))
      return { seq, duplicate: true };
    if (lifeMs < Infinity && this.isLossy && this.#has('refuses a stored TTL'))
      return { error: { code: 400, err_code: 10_166 } };
    if (id !== '' && this.isLossy && this.#has('calls a new id a duplicate of nothing'))
      return { seq: 0, duplicate: true };
    if (seq % 5 > 0 || !this.isLossy) return { seq };
    if (this.#has('calls the load a duplicate')) return { seq, duplicate: true };
    if (this.#has('stores what it has no room for'))
      return { error: { code: 503, err_code: API_ERROR.insufficientResources } };
    return { seq };
  }

  #knows(id: string): boolean {
    const known = this.#ids.get(id);
    if (known === undefined || this.#has('forgets ids')) return false;
    if (!this.isLossy && id === 'id-0' && this.#has('forgets its oldest id')) return false;
    if (!this.isLossy && id === 'id-3' && this.#has('forgets an old id')) return false;
    const windowMs = numberOf(this.#config['duplicate_window']) / 1e6 || 120_000;
    const isKept = (): boolean =>
      (id === 'id-0' && this.#has('keeps its first id for ever')) ||
      (id === 'id-1' && this.#has('keeps its second id for ever'));
    const isInWindow = Date.now() < known.atMs + windowMs;
    if (isInWindow && this.#has('renews a window with each duplicate'))
      this.#ids.set(id, { ...known, atMs: Date.now() });
    return isInWindow || isKept() || this.#has('keeps ids for ever');
  }

  #stage(message: Message, header: (name: string) => string): Json {
    const staged = [...(this.#batches.get(header('Batch-Id')) ?? []), message];
    const isLatest = [...this.#batches.keys()].at(-1) === header('Batch-Id');
    if (staged.length > 1 && !isLatest && this.#has('keeps one open batch')) return REFUSED;
    this.#batches.set(header('Batch-Id'), staged);
    if (header('Batch-Commit') === '') return {};
    if (staged.length === Number(header('Batch-Sequence')))
      return { seq: staged.map((each) => this.#store(each)).at(-1) };
    const isAtEnd =
      staged.at(-2)?.headers?.get('Nats-Batch-Sequence') === '2' && staged.length === 3;
    if (
      this.#has(this.isLossy ? 'stores incomplete batches' : 'overlooks a gap after the faults') ||
      (!this.isLossy && isAtEnd && this.#has('overlooks a late gap before the commit'))
    )
      for (const each of staged) this.#store(each);
    return this.#has('drops open batches at a plain message') ? REFUSED : { error: { code: 400 } };
  }

  #store({ subject, payload, headers }: Message, lifeMs = Infinity): number {
    const seq = ++this.#last;
    this.#unanswered.add(seq);
    const storedMs = Date.now() + (this.#has('stamps another time') ? 60_000 : 0);
    this.messages.set(seq, {
      seq,
      subject,
      payload,
      headers: headers !== undefined && this.#has('drops headers') ? undefined : headers,
      timestamp: BigInt(storedMs) * 1_000_000n,
      expiresMs: Date.now() + lifeMs,
    });
    const trim = (all: readonly Stored[], key: string): void => {
      for (const each of all.slice(0, -(numberOf(this.#config[key]) || Infinity)))
        this.messages.delete(each.seq);
    };
    if (headers?.has('Nats-Batch-Id') !== true || !this.#has('lets a batch exceed a subject'))
      trim(this.#on(subject), 'max_msgs_per_subject');
    trim([...this.messages.values()], 'max_msgs');
    return seq;
  }

  #on(subject: string): Stored[] {
    return [...this.messages.values()].filter((each) => each.subject === subject);
  }

  async #ask<T>(act: () => T): Promise<T> {
    await Promise.resolve();
    if (!this.#loses()) {
      const answer = act();
      if (!this.#loses()) return answer;
    }
    throw new LockstepError('timeout', 'no answer');
  }

  #loses(): boolean {
    return this.isLossy && this.#prng.chance('lost', 1, 10);
  }

  #has(bug: string): boolean {
    this.isDamaged ||= bug === this.#bug;
    return bug === this.#bug;
  }
}
