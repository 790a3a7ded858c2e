/**
 * Compares the copies of one stream with the ledger. An acknowledged message must be on every
 * replica under its sequence, unless a limit can have removed it. An unanswered message may be
 * stored, but then on all replicas and only once.
 */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import type { Evidence } from '../base/decision.js';
import { counted, grouped, groupedRange } from '../base/text.js';
import { rangesOf } from '../core/stream/ranges.js';
import type { Published } from './ledger.js';
import {
  removable,
  removesMessages,
  writesMarkers,
  type Entry,
  type LimitPeriod,
} from './limits.js';

/** From the gravest: a shifted stream also lacks messages under their own sequences. */
const DATA_SYMPTOMS = ['shifted', 'lost', 'changed', 'duplicated', 'diverged'] as const;
export type DataSymptom = (typeof DATA_SYMPTOMS)[number];

const RANGES_SHOWN = 3;

/** The messages that one server holds. */
export interface Copy {
  readonly server: string;
  /** By sequence, in rising order. Null: such a message was never published to this stream. */
  readonly held: ReadonlyMap<number, Published | null>;
  /** Messages are required up to this sequence. It is finite for a replica that fell behind. */
  readonly upTo: number;
}

export interface Expectation {
  readonly published: readonly Published[];
  /** A message's subject in this stream; null: the stream does not select the message. */
  readonly subjectOf: (message: Published) => string | null;
  readonly periods: readonly LimitPeriod[];
  /** For a mirror: the check of its origin. */
  readonly origin: Checked | null;
  /** The furthest state that a server reported before any message was seen to go. */
  readonly seen: { readonly last: number; readonly messages: number };
}

export interface Difference {
  readonly symptom: DataSymptom;
  readonly text: string;
}

export interface Checked {
  readonly evidence: Evidence;
  /** The gravest first. */
  readonly differences: readonly Difference[];
  /** Messages that were found as they were published, summed over the copies. */
  readonly matched: number;
  /** Missing messages that a limit can have removed, summed over the copies. */
  readonly removed: number;
  /** The sequences of unanswered messages that were stored. */
  readonly found: ReadonlyMap<Published, number>;
  /** Whether the server adds delete markers, which take sequences. */
  readonly hasMarkers: boolean;
  /** Whether more sequences are unaccounted for than messages went unanswered. */
  readonly hasForeignSequences: boolean;
  /** Sequences that the stream's own limits can have removed. */
  readonly mayBeGone: (seq: number) => boolean;
}

type Report = (symptom: DataSymptom, server: string, seq: number, example?: string) => void;

export function checkCopies(expectation: Expectation, copies: readonly Copy[]): Checked {
  const { published, subjectOf, periods, origin, seen } = expectation;
  const differences = new Differences();
  const found = placeMessages(expectation, copies, differences.add);
  const placed = published
    .flatMap((message) => {
      const seq = message.seq ?? found.get(message);
      return seq === undefined ? [] : [{ ...message, seq, message }];
    })
    .sort((one, other) => one.seq - other.seq);
  const entries = placed.flatMap((entry) => {
    const subject = subjectOf(entry.message);
    return subject === null ? [] : [{ ...entry, subject }];
  });
  const hasMarkers = origin?.hasMarkers ?? periods.some(writesMarkers);
  const unplaced = hasMarkers ? Infinity : published.length - placed.length;
  const holes = holesIn(placed, unplaced + 1);
  const hasForeignSequences = holes.length > unplaced;
  const unknown = holes.slice(Number(hasForeignSequences));
  const largest = maxOf([0, ...published.map(({ size }) => size)]);
  const { asOldest, fromSubject } = removable(periods, entries, unknown, largest);
  // A sequence that was acknowledged twice has lost one of its messages, whatever the limits are.
  const reused = new Set(placed.flatMap(({ seq }, at) => (placed[at + 1]?.seq === seq ? seq : [])));
  const counts = { required: 0, matched: 0, removed: 0 };
  for (const { server, held, upTo } of copies) {
    const heldSubjects = new Set<string>();
    const first = minOf(held.keys());
    // A limit removes the oldest message first, so it explains no hole after a message that stayed.
    const isRemoved = ({ seq, subject }: Entry): boolean =>
      (asOldest.has(seq) && seq < first) ||
      (fromSubject.has(seq) && !heldSubjects.has(subject)) ||
      origin?.mayBeGone(seq) === true;
    for (const entry of entries.filter(({ seq }) => seq <= upTo)) {
      const { seq, message } = entry;
      counts.required++;
      if (held.get(seq) === message) {
        counts.matched++;
        heldSubjects.add(entry.subject);
      } else if (!held.has(seq) && !reused.has(seq) && isRemoved(entry)) counts.removed++;
      else differences.add(message.seq === null ? 'diverged' : 'lost', server, seq);
    }
    // The origin's limits do not excuse the loss of what the mirror had already stored.
    if (origin === null || periods.some(removesMessages) || seen.last > upTo) continue;
    const kept = [...held.keys()].filter((seq) => seq <= seen.last).length;
    if (kept < seen.messages) differences.addShortfall(server, seen, kept);
  }
  const { required, matched, removed } = counts;
  const violations = differences.count;
  return {
    evidence: { unit: 'messages', required, examined: matched + removed, violations },
    differences: differences.list(),
    matched,
    removed,
    found,
    hasMarkers,
    hasForeignSequences,
    mayBeGone: (seq) => asOldest.has(seq) || fromSubject.has(seq),
  };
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

/** The highest sequences without a known message. At most `count` of them can have had one. */
function holesIn(placed: readonly { readonly seq: number }[], count: number): number[] {
  const holes: number[] = [];
  for (let at = placed.length - 1; at > 0; at--) {
    for (let seq = placed[at]!.seq - 1; seq > placed[at - 1]!.seq && holes.length < count; seq--)
      holes.push(seq);
  }
  return holes.reverse();
}

const TEXTS: Readonly<Record<DataSymptom, (count: number) => string>> = {
  shifted: (count) => `holds ${counted(count, 'message')} under another sequence`,
  lost: (count) => `lacks ${counted(count, 'acknowledged message')}`,
  changed: (count) => `holds ${counted(count, 'message')} that nobody published to it`,
  duplicated: (count) => `holds ${counted(count, 'message')} a second time`,
  diverged: (count) => `lacks ${counted(count, 'unanswered message')} that another copy holds`,
};

/** Collects the sequences for each symptom and server. */
class Differences {
  readonly #found = new Map<
    string,
    { symptom: DataSymptom; server: string; seqs: number[]; example: string | undefined }
  >();
  readonly #shortfalls: Difference[] = [];
  count = 0;

  readonly add: Report = (symptom, server, seq, example) => {
    this.count++;
    const first = () => ({ symptom, server, seqs: [], example });
    getOrInsert(this.#found, `${symptom} ${server}`, first).seqs.push(seq);
  };

  addShortfall(server: string, seen: Expectation['seen'], kept: number): void {
    this.count++;
    const before = `${counted(seen.messages, 'message')} up to ${grouped(seen.last)}`;
    const text = `${server} holds ${grouped(kept)} of the ${before} that the mirror once had`;
    this.#shortfalls.push({ symptom: 'lost', text });
  }

  list(): Difference[] {
    const listed = [...this.#found.values()].map(({ symptom, server, seqs, example }) => {
      const ranges = rangesOf(new Set(seqs)).map(groupedRange);
      const shown = ranges.slice(0, RANGES_SHOWN).join(', ');
      const which = example === undefined ? shown : `the first is ${example}`;
      const more = example === undefined && ranges.length > RANGES_SHOWN ? ', …' : '';
      return { symptom, text: `${server} ${TEXTS[symptom](seqs.length)}: ${which}${more}` };
    });
    const rank = ({ symptom }: Difference): number => DATA_SYMPTOMS.indexOf(symptom);
    return [...listed, ...this.#shortfalls].sort((one, other) => rank(one) - rank(other));
  }
}
