/**
 * Compares the copies of one stream with the ledger. An acknowledged message must be on every
 * replica under its sequence, unless a limit or a client can have removed it. An unanswered message
 * may be stored, but then on all replicas and only once.
 */
import { getOrInsert, minOf } from '../base/collections.js';
import type { Evidence } from '../base/decision.js';
import { counted, duration, grouped, groupedRange } from '../base/text.js';
import type { SeqRange } from '../core/stream/types.js';
import { firstSeqOf, retentionOf } from './config.js';
import { withCopiedMarkers } from './copied-markers.js';
import {
  Differences,
  MESSAGES,
  unnamedLosses,
  type Difference,
  type Report,
} from './differences.js';
import type { Disturbances } from './disturbances.js';
import { foreignSequences } from './foreign.js';
import { bytesOf, hasTtl, type Published } from './ledger.js';
import { periodsOn, writesMarkers } from './limits.js';
import { Losses, type Copy, type History, type Placed } from './losses.js';
import { unknownEntries, type Clues } from './unknown-entries.js';

/** A marker can overtake a message for about as long as a publish may take. */
const MARKER_RACE_MS = 5_000;

export const EARLIER = 'during the run, a replica';

export interface Expectation extends History, Clues, Pick<Disturbances, 'overMs'> {
  readonly published: readonly Published[];
  /** The servers whose files a fault has damaged. They may take their time to repair that. */
  readonly damaged?: ReadonlySet<string>;
  /** For a mirror: the check of its origin. */
  readonly origin: Checked | null;
}

export interface Checked {
  readonly evidence: Evidence;
  /** The gravest first. */
  readonly differences: readonly Difference[];
  /** Messages that were found as they were published, summed over the copies. */
  readonly matched: number;
  /** Missing messages that a limit or a client can have removed, summed over the copies. */
  readonly removed: number;
  /** Those of them that only the limits of a mirror's origin explain. */
  readonly overtaken: number;
  /** The sequences of unanswered messages that were stored. */
  readonly found: ReadonlyMap<Published, number>;
  /** Whether the server adds delete markers, which take sequences. */
  readonly hasMarkers: boolean;
  /** Sequences that no published message can have taken. */
  readonly foreign: readonly SeqRange[];
  /** The earliest time at which the stream's own limits or clients can have removed a sequence. */
  readonly removedMs: (seq: number) => number;
  /** The same on a leader, without the limit for each subject. */
  readonly expiredMs: (seq: number) => number;
}

export function checkCopies(expectation: Expectation, copies: readonly Copy[]): Checked {
  const { periods, origin } = expectation;
  const differences = new Differences();
  const found = placeMessages(expectation, copies, differences.add);
  placeStrays(expectation, copies, found);
  const hasMarkers = origin?.hasMarkers ?? periods.some(writesMarkers);
  const { entries, foreign } = entriesOf(expectation, found, hasMarkers);
  reportStrays(expectation, copies, found, differences.add);
  const lossesWith = (own: History['periods']): Losses =>
    new Losses(entries, withCopiedMarkers({ ...expectation, periods: own }, entries), copies);
  const losses = lossesWith(periods);
  const counts = { matched: 0, removed: 0, overtaken: 0, lost: 0 };
  const byServer = new Map<string, Losses>();
  const lossesOn = (server: string): Losses =>
    getOrInsert(byServer, server, () => {
      const own = periodsOn(server, periods);
      return own === null ? losses : lossesWith(own);
    });
  const leaders = [...(periods[0]?.leaders ?? [])];
  const mayBeRolledUp = rollupRule(hasMarkers ? entries : [], expectation.markers);
  /** By server: how many messages it lacks in the end. */
  const lasting = new Map<string, number>();
  const shortfalls = copies.map((copy) => {
    const { fates, shortfall } = lossesOn(copy.server).of(copy);
    const { length: lost } = fates.filter((fate) => fate === 'lost');
    lasting.set(copy.server, lost + (shortfall?.count ?? 0));
    for (const [at, fate] of fates.entries()) {
      if (fate !== null) counts[fate]++;
      if (fate !== 'lost') continue;
      const { seq, message } = entries[at]!;
      if (copies.every(({ held }) => held.get(seq) !== message)) differences.nowhere.add(seq);
      if (hasMarkers && !mayBeRolledUp(entries[at]!)) differences.unmarked.add(seq);
      differences.add(
        message!.seq === null ? 'diverged' : 'lost',
        copy.server,
        seq,
        ownSubjectOf(message!, seq),
      );
    }
    if (shortfall === null) return [];
    const { count: amount, ...range } = shortfall;
    const text = `${copy.server} lost ${counted(amount, 'message')} of ${groupedRange(range)}`;
    return [{ amount, text }];
  });
  // A limit may have removed the messages from a sound replica since. Markers can hide the losses of a follower.
  if (
    !hasMarkers &&
    copies.some(({ server, upTo }) => upTo === Infinity && lasting.get(server) === 0)
  )
    differences.nowhere.clear();
  for (const each of unnamedLosses(shortfalls).flat()) differences.addUnnamed(each);
  for (const server of copies.length === 0 ? [] : withoutGaps(expectation)) {
    const gap = lossesOn(server).gapOf(server, lasting.get(server));
    if (gap === null) continue;
    const text = `${server} lacked ${counted(gap.count, 'message')} for ${duration(gap.forMs, 0)}`;
    differences.addUnnamed({ symptom: 'lost', amount: gap.count, parts: [MESSAGES], text });
  }
  const { matched, overtaken, lost } = counts;
  const removed = counts.removed + overtaken;
  const examined = matched + removed;
  const violations = differences.count;
  // A marker takes the place of a message that is gone.
  const mayHaveMarkers =
    hasMarkers &&
    (origin !== null ||
      expectation.published.some(hasTtl) ||
      entries.some(({ seq }) => losses.expiredMs(seq) < Infinity));
  return {
    evidence: { unit: 'messages', required: examined + lost, examined, violations },
    differences: differences.list(),
    matched,
    removed,
    overtaken,
    found,
    hasMarkers,
    foreign: mayHaveMarkers ? [] : foreign,
    removedMs: losses.removedMs,
    expiredMs: (seq) =>
      leaders.length === 0
        ? losses.expiredMs(seq)
        : minOf(
            leaders.map(([server, fromMs]) => Math.max(fromMs, lossesOn(server).expiredMs(seq))),
          ),
  };
}

/**
 * The servers whose copies may not lack a message even for a time. A replica of an interest stream stores
 * nothing while it lacks the consumers. Upstream: stream.go, noInterest.
 */
function withoutGaps({ periods, watched, damaged }: Expectation): string[] {
  if (periods.some(({ facts }) => retentionOf(facts.config) === 'interest')) return [];
  return [...watched.sightings.keys()].filter((server) => damaged?.has(server) !== true);
}

/** Returns whether a marker can have come right after a message, on its subject. One that was not read can be on any. */
function rollupRule(
  entries: readonly Placed[],
  markers: Expectation['markers'],
): (entry: Placed) => boolean {
  const nextMs = new Map<string | null, number>();
  const followed = new Set<Placed>();
  for (const entry of entries.toReversed()) {
    const { seq, subject, message, sentMs } = entry;
    const isNear = (on: string | null): boolean =>
      (nextMs.get(on) ?? Infinity) <= sentMs + MARKER_RACE_MS;
    if (message === null) nextMs.set(markers?.get(seq)?.subject ?? null, sentMs);
    else if (isNear(subject) || isNear(null)) followed.add(entry);
  }
  return (entry) => followed.has(entry);
}

/** The subject of a workload's message tells which client has lost it. */
function ownSubjectOf({ headerBytes, subject }: Published, seq: number): string | undefined {
  return headerBytes === undefined ? undefined : `${grouped(seq)} on ${subject}`;
}

/** The messages that the stream selects, and the sequences that may have held an unknown one. */
function entriesOf(
  expectation: Expectation,
  found: Checked['found'],
  hasMarkers: boolean,
): { entries: Placed[]; foreign: SeqRange[] } {
  const { published, subjectOf, periods, passedUntilMs, overMs } = expectation;
  const placed = published
    .flatMap((message) => {
      const seq = message.seq ?? found.get(message);
      return seq === undefined ? [] : [{ seq, sentMs: message.sentMs, message }];
    })
    .sort((one, other) => one.seq - other.seq);
  const unplaced = published.filter((message) => message.seq === null && !found.has(message));
  const entries = [
    ...unknownEntries(expectation, { placed, unplaced, hasMarkers }),
    ...placed.flatMap(({ seq, message }): Placed[] => {
      const subject = subjectOf(message);
      const { sentMs, size } = message;
      return subject === null
        ? []
        : [{ seq, subject, bytes: bytesOf(message, subject), size, sentMs, message }];
    }),
  ];
  entries.sort((one, other) => one.seq - other.seq);
  // During a fault, one leader may reject what another stores.
  const unplacedMs = unplaced.flatMap(({ sentMs, isRejected }) =>
    isRejected === true && sentMs > overMs ? [] : sentMs,
  );
  const start = firstSeqOf(periods[0]?.facts.config ?? {});
  return { entries, foreign: foreignSequences(placed, unplacedMs, passedUntilMs, start) };
}

/** Reports messages that are not where they belong. Returns the sequences of unanswered ones. */
function placeMessages(
  { origin, subjectOf }: Expectation,
  copies: readonly Copy[],
  report: Report,
): Map<Published, number> {
  const found = new Map(origin?.found);
  for (const { server, held } of copies) {
    for (const [seq, message] of held) {
      if (message === null || subjectOf(message) === null) {
        report('changed', server, seq);
        continue;
      }
      const own = message.seq ?? getOrInsert(found, message, () => seq);
      if (own === seq) continue;
      const symptom = held.get(own) === message ? 'duplicated' : 'shifted';
      report(symptom, server, seq, `message ${grouped(own)} as ${grouped(seq)}`);
    }
  }
  return found;
}

/** An unanswered message that was read during the run has to stay, unless its sequence went to another. */
function placeStrays(
  { watched, published }: Expectation,
  copies: readonly Copy[],
  found: Map<Published, number>,
): void {
  const taken = new Set([...published.map(({ seq }) => seq), ...found.values()]);
  for (const [seq, message] of watched.strays) {
    const isFree = !taken.has(seq) && !copies.some(({ held }) => held.has(seq));
    if (isFree && message?.seq === null && !found.has(message)) found.set(message, seq);
  }
}

/** Reports the wrong messages that a replica held, and that are gone or replaced since. */
function reportStrays(
  { watched, published, origin }: Expectation,
  copies: readonly Copy[],
  found: Checked['found'],
  report: Report,
): void {
  const places = new Map(found);
  const acknowledged = new Set(published.map(({ seq }) => seq));
  for (const [seq, message] of watched.strays) {
    if (message === null) {
      if (!copies.some(({ held }) => held.get(seq) === null)) report('changed', EARLIER, seq);
      continue;
    }
    if (copies.some(({ held }) => held.get(seq) === message)) continue;
    const isTaken = acknowledged.has(seq) || copies.some(({ held }) => held.has(seq));
    if (message.seq === null && isTaken) {
      if (origin === null) report('diverged', EARLIER, seq);
      continue;
    }
    const own = message.seq ?? getOrInsert(places, message, () => seq);
    const symptom = origin === null ? 'duplicated' : 'shifted';
    if (own !== seq) report(symptom, EARLIER, seq, `message ${grouped(own)} as ${grouped(seq)}`);
  }
}
