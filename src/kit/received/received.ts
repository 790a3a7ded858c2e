/**
 * Compares what another program received, such as a service that reads the mirror, with what was
 * published: each message once, in order, unchanged. How the messages arrived does not matter.
 * Sequences, your own ids or the bodies alone identify a message.
 */
import { getOrInsert } from '../../base/collections.js';
import { LockstepError, ruleError, usageError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import type { Hasher } from '../../base/hasher.js';
import { DIGEST_BLOCK } from '../../base/limits.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { FaultMark } from './fault-marks.js';
import { Findings, type Expected, type ReceivedReport } from './received-findings.js';
import type { TestLedger } from './test-ledger.js';

export type { ReceivedReport };

/** One message: its sequence or an id, and its body. */
export interface ReceivedMessage {
  readonly seq?: number | undefined;
  readonly id?: string | undefined;
  /** Text is UTF-8. */
  readonly body?: string | Uint8Array | null | undefined;
  /** Compared if both sides have it. Published messages need it for `order: 'subject'`. */
  readonly subject?: string | undefined;
}

/** The guarantee that a service gives for the messages that it receives. */
export interface ReceivedOptions {
  /**
   * `allowed`: at-least-once delivery is enough. By default a message received twice is a finding.
   */
  readonly duplicates?: 'allowed' | undefined;
  /**
   * `ignored`: sequences or ids are enough. By default a body on one side needs one on the other.
   */
  readonly bodies?: 'ignored' | undefined;
  /** `ignored`: a message may arrive with another subject, as when a service forwards it. */
  readonly subjects?: 'ignored' | undefined;
  /**
   * The promised order: of the whole stream, of each subject, or none. Default: `total`. Only the
   * first arrival of a message counts.
   */
  readonly order?: Order | undefined;
}

export const ORDERS = ['total', 'subject', 'any'] as const;
export type Order = (typeof ORDERS)[number];

/** How many sequences one read covers. */
const READ = 4 * DIGEST_BLOCK;
const ENCODER = new TextEncoder();
const KEYS: readonly string[] = [
  'seq',
  'id',
  'body',
  'subject',
] satisfies (keyof ReceivedMessage)[];

/** Messages with the same body. */
interface SameContent {
  readonly entries: Expected[];
  /** All entries before this position have arrived. */
  unseen: number;
  /** The same messages by the digests of their subjects, created when it is first needed. */
  bySubject?: ReadonlyMap<bigint, SameContent>;
  /** The entries that were matched with the service's own ids. Such an id always names the same one. */
  byOwnId?: Map<string, Expected>;
}

/** The first arrival of a message, and its position in the received messages. */
interface Arrival {
  readonly entry: Expected;
  readonly at: number;
}

/**
 * Compares messages in the order in which they were received. A message that arrived too late or
 * too early is reordered; the fewest messages that explain the order are reported.
 *
 * @param ledger  a cluster's ledger, or the published messages in order
 * @param faults  the faults that were injected; a ledger has its own
 * Errors: usage, when a message cannot be identified.
 */
export async function compareReceived(
  received: readonly ReceivedMessage[],
  ledger: TestLedger | readonly ReceivedMessage[],
  hasher: Hasher,
  { duplicates, bodies, subjects, order = 'total' }: ReceivedOptions = {},
  faults: readonly FaultMark[] = [],
): Promise<ReceivedReport> {
  const expected = new ExpectedMessages(hasher);
  if ('report' in ledger) await expected.read(ledger);
  else expected.addPublished(ledger, order);
  const findings = new Findings('report' in ledger ? (ledger.faults?.() ?? faults) : faults);
  const arrived: Arrival[] = [];
  for (const [at, message] of received.entries()) {
    const where = `received[${at}]`;
    checkMessage(message, where);
    const subject = subjects === 'ignored' ? null : expected.subjectDigest(message, where);
    const entry = expected.find(message, subject, where);
    if (entry === undefined) {
      findings.add('phantom', `${where}: ${nameOf(message)} was never published`);
      continue;
    }
    const compared = hasSubject(entry, subject)
      ? bodies === 'ignored'
        ? EQUAL
        : expected.compareBody(message, entry, where)
      : { corrupt: `the wrong subject "${plain(message.subject!)}"` };
    if (compared.unknown !== undefined) {
      findings.unknown(`${where}: ${entry.name} ${compared.unknown}`);
    } else if (duplicates === 'allowed' && expected.isAmbiguous(message, subject, where)) {
      findings.unknown(
        `${where}: several messages have this body; add a seq or an id to tell a redelivery from a new one`,
      );
    }
    if (compared.corrupt !== undefined) {
      entry.seen = true;
      findings.add('corrupt', `${where}: ${entry.name} has ${compared.corrupt}`, entry.seq);
    } else if (!entry.seen) {
      entry.seen = true;
      arrived.push({ entry, at });
    } else if (duplicates !== 'allowed') {
      findings.addRun('duplicated', entry, at);
    }
  }
  const misplaced = misplacedIn(arrived, order);
  for (const { entry, at, text } of misplaced) {
    findings.add('reordered', `received[${at}]: ${entry.name} ${text}`, entry.seq);
  }
  for (const entry of expected.all) {
    if (!entry.seen && !entry.isOptional) findings.addRun('lost', entry, null);
  }
  return findings.report(arrived.length - misplaced.length);
}

/** The fewest arrivals that explain the order, each with the neighbour on its wrong side. */
function misplacedIn(
  arrived: readonly Arrival[],
  order: Order,
): (Arrival & { readonly text: string })[] {
  if (order === 'any') return [];
  const groups = order === 'total' ? [arrived] : bySubject(arrived);
  const misplaced: (Arrival & { readonly text: string })[] = [];
  for (const group of groups) {
    const inOrder = longestIncreasing(group.map(({ entry }) => entry.order));
    const kept = group.filter((_, position) => inOrder.has(position));
    // How many arrivals in order came before this one.
    let before = 0;
    for (const [position, arrival] of group.entries()) {
      if (inOrder.has(position)) {
        before++;
        continue;
      }
      const last = kept[before - 1]?.entry;
      const isLate = last !== undefined && last.order > arrival.entry.order;
      const text = isLate ? `came after ${last.name}` : `came before ${kept[before]!.entry.name}`;
      misplaced.push({ ...arrival, text });
    }
  }
  return misplaced.sort((one, other) => one.at - other.at);
}

function bySubject(arrived: readonly Arrival[]): Iterable<readonly Arrival[]> {
  const groups = new Map<bigint | undefined, Arrival[]>();
  for (const arrival of arrived) {
    getOrInsert(groups, arrival.entry.subjects.at(-1), () => []).push(arrival);
  }
  return groups.values();
}

/** How a body compares. Neither field is set if the bodies match or neither side has one. */
interface Compared {
  /** Describes the wrong body that the message has. */
  readonly corrupt?: string;
  /** Why the body cannot be compared. */
  readonly unknown?: string;
}

const EQUAL: Compared = {};

/** True also if one side has no subject. */
function hasSubject({ subjects }: Expected, subject: bigint | null): boolean {
  return subject === null || subjects.length === 0 || subjects.includes(subject);
}

/** A key that is not compared. In a message without a body it usually holds the content. */
function strayKeyOf(message: ReceivedMessage): string | undefined {
  return Object.keys(message).find((key) => !KEYS.includes(key));
}

/** The messages that were published, found by sequence, id or body. */
class ExpectedMessages {
  readonly all: Expected[] = [];
  readonly #hasher: Hasher;
  readonly #named = new Map<string, Expected>();
  readonly #byBody = new Map<bigint, SameContent>();
  /** Ids of messages that have a sequence, too. */
  readonly #ids = new Map<Expected, string>();
  readonly #subjectDigests = new Map<string, bigint>();
  /** The stray keys of messages that were published without a body. */
  readonly #strayKeys = new Map<Expected, string>();
  #hasIds = false;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  /** Reads the messages of a ledger that a mirror consumer delivered. */
  async read(ledger: TestLedger): Promise<void> {
    const { delivered, passedOver, sentinel } = await ledger.report();
    const over = new IntervalSet();
    for (const { first, last } of passedOver) over.add(first, last);
    for (const range of delivered.flatMap(inReads)) {
      const records = await ledger.records(range);
      let at = 0;
      for (let seq = range.first; seq <= range.last; seq++) {
        const entry = this.#add({ seq }, seq === sentinel || over.has(seq));
        for (; records[at]?.seq === seq; at++) {
          entry.subjects.push(records[at]!.subject);
          this.#addBody(entry, records[at]!.payload);
        }
      }
    }
  }

  /** Errors: usage. */
  addPublished(messages: readonly ReceivedMessage[], order: Order): void {
    for (const [at, message] of messages.entries()) {
      const where = `published[${at}]`;
      checkMessage(message, where);
      const name = nameOf(message);
      if (name === NAMELESS) throw unnamed(where, 'neither seq nor id');
      if (this.#named.has(name)) throw ruleError(where, `"${plain(name)}" is there twice`);
      this.#hasIds ||= message.seq === undefined;
      if (order === 'subject' && typeof message.subject !== 'string') {
        throw usageError(`${where}.subject`, message.subject, "a text: order: 'subject' needs it");
      }
      const entry = this.#add(message, false);
      // A message of a stream has a sequence, and may have an id as well.
      if (message.seq !== undefined && message.id !== undefined) {
        this.#named.set(`id ${message.id}`, entry);
        this.#ids.set(entry, message.id);
      }
      const digest = this.#digest(message, where);
      if (digest !== null) this.#addBody(entry, digest);
      const strayKey = digest === null ? strayKeyOf(message) : undefined;
      if (strayKey !== undefined) this.#strayKeys.set(entry, strayKey);
      const subject = this.subjectDigest(message, where);
      if (subject !== null) entry.subjects.push(subject);
    }
  }

  /**
   * Finds a message by its own name; otherwise by its body: the first one that has not arrived yet.
   */
  find(message: ReceivedMessage, subject: bigint | null, where: string): Expected | undefined {
    if (message.seq !== undefined || this.#hasIds) {
      const name = nameOf(message);
      if (name === NAMELESS) throw unnamed(where, 'neither seq nor id');
      const entry = this.#named.get(name);
      if (entry !== undefined) this.#checkId(message, entry, where);
      return entry;
    }
    const known = this.#named.get(nameOf(message));
    if (known !== undefined) return known;
    const digest = this.#digest(message, where);
    if (digest === null && message.id !== undefined && this.#ids.size > 0) return undefined;
    if (digest === null) throw unnamed(where, 'neither seq nor id nor body');
    const alike = this.#withContent(digest, subject);
    if (alike === undefined) return undefined;
    if (message.id === undefined) return firstUnseen(alike);
    alike.byOwnId ??= new Map();
    return getOrInsert(alike.byOwnId, message.id, () => firstUnseen(alike));
  }

  /** Whether the message has no name, and several messages with its content were published. */
  isAmbiguous(message: ReceivedMessage, subject: bigint | null, where: string): boolean {
    const digest = nameOf(message) === NAMELESS ? this.#digest(message, where) : null;
    return digest !== null && (this.#withContent(digest, subject)?.entries.length ?? 0) > 1;
  }

  /** The messages with this body; if some of them have this subject, only those. */
  #withContent(body: bigint, subject: bigint | null): SameContent | undefined {
    const all = this.#byBody.get(body);
    if (all === undefined || subject === null) return all;
    all.bySubject ??= groupBySubject(all.entries);
    return all.bySubject.get(subject) ?? all;
  }

  /** Errors: usage. */
  subjectDigest({ subject }: ReceivedMessage, where: string): bigint | null {
    if (subject === undefined || subject === null) return null;
    if (typeof subject !== 'string') throw usageError(`${where}.subject`, typeof subject, 'text');
    return getOrInsert(this.#subjectDigests, subject, () =>
      this.#hasher.hash64(ENCODER.encode(subject)),
    );
  }

  /** Messages of another stream have sequences of their own, which match by chance. */
  #checkId({ seq, id }: ReceivedMessage, entry: Expected, where: string): void {
    const published = this.#ids.get(entry);
    if (seq === undefined || id === undefined || published === undefined || id === published)
      return;
    const text = `seq ${seq} was published with id "${plain(published)}", not "${plain(id)}"`;
    throw new LockstepError('usage', `${where}: ${text}: give only seq or only id`);
  }

  compareBody(message: ReceivedMessage, entry: Expected, where: string): Compared {
    const { bodies } = entry;
    const digest = this.#digest(message, where);
    if (digest === null) {
      if (bodies.length === 0 && !this.#strayKeys.has(entry)) return EQUAL;
      const key = strayKeyOf(message) ?? this.#strayKeys.get(entry);
      return {
        unknown: `has no body to compare${key === undefined ? '' : `; it has ${plain(key)}`}`,
      };
    }
    if (bodies.length === 0) return { unknown: 'was published without a body to compare with' };
    if (bodies.includes(digest)) return EQUAL;
    const other = this.#byBody.get(digest)?.entries[0];
    return {
      corrupt:
        other === undefined ? 'a body that was never published' : `the body of ${other.name}`,
    };
  }

  #add(message: ReceivedMessage, isOptional: boolean): Expected {
    const { seq = null } = message;
    const name = nameOf(message);
    const order = this.all.length;
    const entry = { name, order, seq, subjects: [], bodies: [], isOptional, seen: false };
    this.all.push(entry);
    this.#named.set(name, entry);
    return entry;
  }

  #addBody(entry: Expected, digest: bigint): void {
    entry.bodies.push(digest);
    const alike = this.#byBody.get(digest);
    if (alike === undefined) this.#byBody.set(digest, { entries: [entry], unseen: 0 });
    else alike.entries.push(entry);
  }

  #digest({ body }: ReceivedMessage, where: string): bigint | null {
    if (body === undefined || body === null) return null;
    if (typeof body === 'string') return this.#hasher.hash64(ENCODER.encode(body));
    if (body instanceof Uint8Array) return this.#hasher.hash64(body);
    throw usageError(`${where}.body`, typeof body, 'text or bytes');
  }
}

function firstUnseen(alike: SameContent): Expected {
  const { entries } = alike;
  while (entries[alike.unseen]?.seen === true) alike.unseen++;
  return entries[alike.unseen] ?? entries.at(-1)!;
}

function groupBySubject(entries: readonly Expected[]): Map<bigint, SameContent> {
  const groups = new Map<bigint, SameContent>();
  for (const entry of entries) {
    for (const subject of entry.subjects) {
      getOrInsert(groups, subject, () => ({ entries: [], unseen: 0 })).entries.push(entry);
    }
  }
  return groups;
}

function checkMessage(message: unknown, where: string): void {
  if (typeof message === 'object' && message !== null) return;
  throw usageError(where, message, 'a message: { seq | id, body }');
}

const NAMELESS = 'a message';

function nameOf({ seq, id }: ReceivedMessage): string {
  if (seq !== undefined) return `seq ${seq}`;
  return id === undefined ? NAMELESS : `id ${id}`;
}

function unnamed(where: string, lacks: string): Error {
  return new LockstepError('usage', `${where}: it has ${lacks} to identify it`);
}

function inReads({ first, last }: SeqRange): SeqRange[] {
  const reads: SeqRange[] = [];
  for (let from = first; from <= last; from += READ) {
    reads.push({ first: from, last: Math.min(last, from + READ - 1) });
  }
  return reads;
}

/** Positions of a longest ascending subsequence, in O(n log n). */
function longestIncreasing(values: readonly number[]): ReadonlySet<number> {
  /** For each length: where the subsequence with the lowest last value ends. */
  const ends: number[] = [];
  const before: number[] = [];
  for (const [position, value] of values.entries()) {
    let low = 0;
    let high = ends.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (values[ends[middle]!]! < value) low = middle + 1;
      else high = middle;
    }
    before.push(low === 0 ? -1 : ends[low - 1]!);
    ends[low] = position;
  }
  const rising = new Set<number>();
  for (let at = ends.at(-1) ?? -1; at !== -1; at = before[at]!) rising.add(at);
  return rising;
}
