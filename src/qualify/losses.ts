/**
 * Decides by sequence which of the messages that a copy lacks are lost. The stream's own limits
 * explain a message only from the time at which they can have removed it. The limits of a mirror's
 * origin explain it only if they can have removed it before the mirror came to it.
 */
import { countsBy, getOrInsert, maxOf, minOf, sumOf } from '../base/collections.js';
import { replicasOf } from './config.js';
import type { Published } from './ledger.js';
import { removalsOf, type Entry, type LimitPeriod, type Removal, type Stay } from './limits.js';
import { goneAt, passedAt, seenHeld, windowOf } from './sightings.js';
import type { Sighting, Watched, Window } from './sightings.js';

/** The messages that one server holds. */
export interface Copy {
  readonly server: string;
  /** By sequence, in rising order. Null: such a message was never published to this stream. */
  readonly held: ReadonlyMap<number, Published | null>;
  /** Messages are required up to this sequence. It is finite for a replica that fell behind. */
  readonly upTo: number;
  /** The last sequence that was asked for. Default: not known. */
  readonly readTo?: number;
}

export interface Placed extends Entry {
  /** Null: the sequence may have held an unanswered message, or a marker of the server. */
  readonly message: Published | null;
}

export interface History {
  readonly periods: readonly LimitPeriod[];
  readonly watched: Watched;
  /** From when on clients have allowed the stream to remove a message. Infinite: they have not. */
  readonly releasedMs: (seq: number, message: Published | null) => number;
  /** By when the servers had confirmed a client's removal of a message. Infinite: they have not. */
  readonly goneMs?: (seq: number, message: Published) => number;
  /** By sequence: until when a delete marker that was read has to stay. */
  readonly markersUntilMs?: ReadonlyMap<number, number>;
  /** For a mirror: the earliest time at which its origin can have removed a sequence. */
  readonly origin: { readonly removedMs: (seq: number) => number } | null;
}

/** `removed`: by the stream's own limits or clients. `overtaken`: by those of its origin. */
export type Fate = 'matched' | 'removed' | 'overtaken' | 'lost';

export interface Fates {
  /** One for each entry; null: it is not required of this copy. */
  readonly fates: readonly (Fate | null)[];
  /** Further lost messages, of which the server's reports show only the number and the range. */
  readonly shortfall: (Pick<Sighting, 'first' | 'last'> & { readonly count: number }) | null;
}

/** Messages that a copy lacked for a time, by its own reports. */
export interface Gap {
  readonly count: number;
  readonly forMs: number;
}

/** A store that is being rebuilt may lack messages for a shorter time, or in fewer reports. */
const GAP_MIN = { forMs: 3_000, reports: 3 };

/** A follower that catches up may have the removals of a leader whose progress no poll has shown yet. */
const SEEN_WITHIN_MS = 2_000;

export class Losses {
  readonly #entries: readonly Placed[];
  readonly #seqs: readonly number[];
  readonly #watched: Watched;
  readonly #removals: readonly Removal[];
  readonly #markersUntilMs: ReadonlyMap<number, number>;
  /** Whether any subject can have exceeded its limit. */
  readonly #limitsSubjects: boolean;
  /** Whether it has always had one replica, and no origin. */
  readonly #isAlone: boolean;
  /** For each entry: whether the mirror may never have got it. */
  readonly #isOvertaken: readonly boolean[];

  /** For each entry of a mirror: until when no replica was seen to have come to it. 0: not known. */
  readonly #awaitedMs: readonly number[];
  /** For each entry: until when it or an earlier one has to stay. */
  readonly #anyKeptUntilMs: readonly number[];

  /** @param entries  in rising order of sequence */
  constructor(entries: readonly Placed[], history: History, copies: readonly Copy[]) {
    const seqs = entries.map(({ seq }) => seq);
    this.#entries = entries;
    this.#seqs = seqs;
    this.#watched = history.watched;
    this.#markersUntilMs = history.markersUntilMs ?? new Map();
    this.#isOvertaken = overtaken(seqs, history, copies);
    const releasesMs = entries.map(({ seq, message }) => history.releasedMs(seq, message));
    const stays = entries.map(({ seq, message }, at): Stay => ({
      leastMs: this.#isOvertaken[at] === true ? 0 : releasesMs[at]!,
      mostMs: (message && history.goneMs?.(seq, message)) ?? Infinity,
    }));
    this.#removals = removalsOf(history.periods, entries, stays, history.watched.sightings);
    for (const [at, removal] of this.#removals.entries())
      removal.inAnyOrderMs = Math.min(removal.inAnyOrderMs, releasesMs[at]!);
    const most = mostOnOneSubject(entries);
    this.#limitsSubjects = history.periods.some(
      ({ facts }) => facts.maxPerSubject > 0 && most > facts.maxPerSubject,
    );
    this.#isAlone =
      history.origin === null &&
      history.periods.every(({ facts }) => replicasOf(facts.config) === 1);
    const passedMs = history.origin === null ? [] : passedAt(seqs, history.watched.sightings);
    this.#awaitedMs = passedMs.map((atMs) => (atMs === Infinity ? 0 : atMs - SEEN_WITHIN_MS));
    let latestMs = -Infinity;
    this.#anyKeptUntilMs = seqs.map(
      (_, at) => (latestMs = Math.max(latestMs, this.#keptUntilMs(at))),
    );
  }

  readonly removedMs = (seq: number): number => {
    const { from, to } = windowOf(this.#seqs, { first: seq, last: seq });
    if (from === to) return Infinity;
    const { message, sentMs } = this.#entries[from]!;
    // The subject of an unknown message is unknown too.
    const isUnknown = message === null && this.#limitsSubjects;
    return Math.min(this.expiredMs(seq), isUnknown ? sentMs : this.#removals[from]!.fromSubjectMs);
  };

  readonly expiredMs = (seq: number): number => {
    const { from, to } = windowOf(this.#seqs, { first: seq, last: seq });
    if (from === to) return Infinity;
    const { asOldestMs, inAnyOrderMs } = this.#removals[from]!;
    return Math.min(asOldestMs, inAnyOrderMs);
  };

  of({ server, held, upTo }: Copy): Fates {
    const own = this.#watched.sightings.get(server) ?? [];
    const holes = this.#watched.holes.get(server);
    const gonesMs = goneAt(this.#seqs, own);
    const [first = Infinity] = held.keys();
    const heldSubjects = new Set<string | null>();
    const fates = this.#entries.map(({ seq, subject, message }, at): Fate | null => {
      if (message === null || seq > upTo) return null;
      if (held.get(seq) === message) {
        heldSubjects.add(subject);
        return 'matched';
      }
      // A sequence that was acknowledged twice has lost one of its messages, whatever the limits are.
      if (held.has(seq) || this.#seqs[at - 1] === seq || this.#seqs[at + 1] === seq) return 'lost';
      const { asOldestMs, inAnyOrderMs } = this.#removals[at]!;
      const goneMs = Math.min(gonesMs[at]!, holes?.get(seq) ?? Infinity);
      if (isBy(inAnyOrderMs, goneMs)) return 'removed';
      // Other limits remove the oldest message first, so they explain no hole after one that stayed.
      if (seq < first && isBy(asOldestMs, goneMs)) return 'removed';
      if (!heldSubjects.has(subject) && isBy(this.#replacedMs(at), goneMs)) return 'removed';
      return this.#isOvertaken[at] === true ? 'overtaken' : 'lost';
    });
    return { fates, shortfall: this.#shortfall(own, fates) };
  }

  /**
   * The largest gap of a server's copy, even if that was filled again or has left the stream's group.
   *
   * @param known  the messages whose loss is counted already
   */
  gapOf(server: string, known = 0): Gap | null {
    const own = (this.#watched.sightings.get(server) ?? []).flatMap((seen) =>
      seen.untilMs === undefined ? seen : [seen, { ...seen, atMs: seen.untilMs }],
    );
    let reached = 0;
    const counts = own.map((seen) => {
      // A mirror, or one of several replicas, may go back, and catch up again.
      reached = Math.max(this.#isAlone ? reached : 0, seen.last);
      return Math.max(0, this.#lacking(seen, reached) - known);
    });
    let [gap, from]: [Gap | null, number] = [null, 0];
    for (const [at, { atMs }] of own.entries()) {
      if (counts[at] === 0) from = at + 1;
      if (at + 1 - from < GAP_MIN.reports) continue;
      const forMs = atMs - own[from]!.atMs;
      const count = minOf(counts.slice(at + 1 - GAP_MIN.reports, at + 1));
      if (forMs >= GAP_MIN.forMs && count >= (gap?.count ?? 0)) gap = { count, forMs };
    }
    return gap;
  }

  /** How many messages a report lacks, up to that sequence. */
  #lacking({ first, last, messages, atMs }: Sighting, upTo: number): number {
    const { from, to } = windowOf(this.#seqs, {
      first: messages === 0 ? last + 1 : first,
      last: upTo,
    });
    let below = 0;
    for (let at = from - 1; (this.#anyKeptUntilMs[at] ?? -Infinity) > atMs; at--)
      if (this.#keptUntilMs(at) > atMs) below++;
    const within = messages >= to - from ? 0 : this.#required({ from, to }, atMs) - messages;
    return below + Math.max(0, within);
  }

  /** Until when every copy that has come to an entry has to hold it. */
  #keptUntilMs(at: number): number {
    const { seq, message } = this.#entries[at]!;
    if (this.#isOvertaken[at] === true) return -Infinity;
    const livesMs = message === null ? (this.#markersUntilMs.get(seq) ?? -Infinity) : Infinity;
    return Math.min(livesMs, this.removedMs(seq));
  }

  #shortfall(own: readonly Sighting[], fates: Fates['fates']): Fates['shortfall'] {
    const sizeOf = counterOf(fates);
    const lost = sizeOf(['lost'], { from: 0, to: fates.length });
    const holes = own.map((seen) => {
      const window = windowOf(this.#seqs, seen);
      // A hole that was filled again is a gap at most.
      const gone = sizeOf(['lost', 'removed'], window);
      return gone === 0 ? 0 : Math.min(gone, this.#required(window, seen.atMs) - seen.messages);
    });
    const counts = own.map((seen, at) => {
      // A mirror once had more messages than remain, so its origin does not explain them all.
      const window = windowOf(this.#seqs, seen);
      const dropped = seen.messages - sizeOf(['matched', 'removed', null], window);
      const unexplained = Math.min(dropped, sizeOf(['lost', 'overtaken'], window));
      return Math.max(unexplained, Math.min(holes[at]!, holes[at + 1] ?? 0)) - lost;
    });
    const count = maxOf([0, ...counts]);
    if (count === 0) return null;
    const { first, last } = own[counts.indexOf(count)]!;
    return { first, last, count };
  }

  /** When the limit of its subject can have removed an entry. A mirror that stands still replaces nothing, whatever its origin gets. */
  #replacedMs(at: number): number {
    const { fromSubjectMs, replacedBy } = this.#removals[at]!;
    return Math.max(fromSubjectMs, this.#awaitedMs[replacedBy] ?? 0);
  }

  /** How many messages a copy that begins and ends with this window must hold at that time. */
  #required({ from, to }: Window, atMs: number): number {
    let count = 0;
    for (let at = from; at < to; at++) {
      const { inAnyOrderMs } = this.#removals[at]!;
      const isDue =
        Math.min(this.#replacedMs(at), inAnyOrderMs) > atMs && this.#isOvertaken[at] !== true;
      const { seq, message } = this.#entries[at]!;
      // A replica counts its markers as messages.
      if (isDue && (message !== null || (this.#markersUntilMs.get(seq) ?? 0) > atMs)) count++;
    }
    return count;
  }
}

/** An unknown message can be on any subject. */
function mostOnOneSubject(entries: readonly Entry[]): number {
  const counts = countsBy(entries, ({ subject }) => subject);
  const unknown = counts.get(null) ?? 0;
  counts.delete(null);
  return unknown + maxOf([0, ...counts.values()]);
}

function overtaken(
  seqs: readonly number[],
  { watched: { sightings, held }, origin }: History,
  copies: readonly Copy[],
): boolean[] {
  if (origin === null) return [];
  const [passedMs, wasHeld] = [passedAt(seqs, sightings), seenHeld(seqs, sightings)];
  return seqs.map((seq, at) => {
    const hasArrived = wasHeld[at]! || held.has(seq) || copies.some((copy) => copy.held.has(seq));
    return !hasArrived && isBy(origin.removedMs(seq), passedMs[at]!);
  });
}

/** Whether something happened at all, and not after the deadline. */
function isBy(atMs: number, deadlineMs: number): boolean {
  return atMs < Infinity && atMs <= deadlineMs;
}

/** Counts the entries of a window that have one of the given fates. */
function counterOf(fates: Fates['fates']): (kinds: Fates['fates'], window: Window) => number {
  const positions = new Map<Fate | null, number[]>();
  for (const [at, fate] of fates.entries()) getOrInsert(positions, fate, () => []).push(at);
  return (kinds, { from, to }) =>
    sumOf(kinds, (kind) => {
      const own = windowOf(positions.get(kind) ?? [], { first: from, last: to - 1 });
      return own.to - own.from;
    });
}
