/**
 * Compares the copies of a stream that has sources with the ledgers of its origins. It gives the
 * messages sequences of its own, so only its replicas can be compared by sequence. Each
 * acknowledged message arrives once and in order, unless a limit or a client can have removed it.
 */
import { maxOf, pushAll, sumOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { EARLIER, type Checked } from './check.js';
import { lostParts, unnamedLosses, MESSAGES, type Difference } from './differences.js';
import type { Published } from './ledger.js';
import { writesMarkers, type LimitPeriod } from './limits.js';
import type { Copy } from './losses.js';
import { newestMarkers } from './markers.js';
import type { ReportedCopy } from './misreports.js';
import { countBelow, windowOf, type Watched } from './sightings.js';
import { SourceCounts } from './source-counts.js';
import { removalOf } from './source-limits.js';

export interface Source {
  readonly name: string;
  /** The messages that the stream selects from it. */
  readonly selected: readonly Published[];
  /** The sequences of the unanswered messages that it was seen to store. */
  readonly found: Checked['found'];
  /** The earliest time at which the source can have removed a sequence. */
  readonly removedMs: (seq: number) => number;
}

export interface SourcesExpectation extends Pick<Watched, 'sightings' | 'strays'> {
  readonly sources: readonly Source[];
  readonly periods: readonly LimitPeriod[];
  readonly subjectOf: (message: Published) => string | null;
  /** Whether it or a source can have written delete markers, which take sequences and leave holes. */
  readonly hasMarkers: boolean;
  /** The earliest time of those. Default: any. */
  readonly markersFromMs?: number;
  /** Those that were read, by sequence. */
  readonly markers?: ReadonlyMap<number, { readonly subject: string }>;
  /** Whether a fault can have made it fetch again what it had removed. */
  readonly mayCopyAgain?: boolean;
  /** Messages that were acknowledged before this time must have arrived. So must those that a copy has passed. */
  readonly dueMs: number;
}

type CheckedCopy = Copy & Partial<Pick<ReportedCopy, 'before'>>;

export function checkSources(
  expectation: SourcesExpectation,
  copies: readonly CheckedCopy[],
): Checked {
  const hidden = unnamedLosses(copies.map(hiddenLossesOf(expectation)));
  const differences: Difference[] = [];
  const counts = { matched: 0, removed: 0, overtaken: 0, lost: 0 };
  const anywhere = new Set(copies.flatMap(({ held }) => [...held.values()]));
  // The marker of a source can remove its subject here too, as a rollup.
  const mayReplace = expectation.hasMarkers && isReplacing(expectation);
  const arrived = new Set([
    ...withoutMarked(expectation, copies),
    ...(mayReplace ? [] : expectation.strays.values()),
  ]);
  for (const [at, copy] of copies.entries()) {
    const { server, held, upTo } = copy;
    const own = new Set(held.values());
    const end = maxOf([0, ...held.keys(), copy.before?.last ?? 0]);
    const passed = new Set(
      copies.flatMap((each) =>
        [...each.held].flatMap(([seq, message]) => (seq <= end ? [message] : [])),
      ),
    );
    const lostBefore = counts.lost;
    const mayRemove = removalOf(expectation, copy);
    for (const { name, selected, found, removedMs } of expectation.sources) {
      const kept = selected.filter((message) => own.has(message));
      const isRemoved = mayRemove(kept);
      const latest = maxOf(kept.map(({ seq }) => seq ?? 0));
      const passedMs = mayReplace ? () => Infinity : passingRule(expectation, copy, selected);
      const lost = new Map<Published, number>();
      for (const message of selected) {
        const seq = message.seq ?? found.get(message) ?? null;
        const { acknowledgedMs = message.sentMs } = message;
        if (own.has(message)) counts.matched++;
        else if (seq === null || upTo < Infinity) continue;
        else if (acknowledgedMs >= expectation.dueMs && seq > latest && !passed.has(message))
          continue;
        else if (isRemoved(message, seq)) counts.removed++;
        else if (removedMs(seq) < passedMs(seq) && !arrived.has(message)) counts.overtaken++;
        else lost.set(message, seq);
      }
      counts.lost += lost.size;
      const [first] = lost.values();
      if (first === undefined) continue;
      const text = `${server} lacks ${counted(lost.size, 'stored message')} of ${name}, the first is ${grouped(first)} there`;
      const parts = lostParts([...lost.keys()].filter((each) => !anywhere.has(each)).length);
      differences.push({ symptom: 'lost', amount: lost.size, ...parts, text });
    }
    pushAll(differences, beyondNamed(hidden[at]!, counts.lost - lostBefore, server));
    pushAll(differences, wrongIn(copy, copies[0]!));
    for (const source of expectation.sources) pushAll(differences, reorderedIn(copy, source));
  }
  const gone = [...expectation.strays].filter(
    ([seq, message]) => message === null && !copies.some(({ held }) => held.get(seq) === null),
  );
  const earlier = { server: EARLIER, held: new Map(gone), upTo: 0 };
  pushAll(differences, wrongIn(earlier, earlier));
  const tail = { ...earlier, held: new Map([...expectation.strays].sort(([a], [b]) => a - b)) };
  if (!differences.some(({ symptom }) => symptom === 'shifted'))
    for (const source of expectation.sources)
      pushAll(differences, reorderedIn(tail, source, expectation.mayCopyAgain));
  const mayGo = removalOf(expectation, null)([]);
  const keepsAll =
    !expectation.hasMarkers &&
    expectation.sources.every(({ selected }) => !selected.some((each) => mayGo(each, 0)));
  const isHeld = (seq: number): boolean => copies.some(({ held }) => held.has(seq));
  const { matched, overtaken, lost } = counts;
  const removed = counts.removed + overtaken;
  const [examined, violations] = [matched + removed, sumOf(differences, ({ amount }) => amount)];
  return {
    evidence: { unit: 'messages', required: examined + lost, examined, violations },
    differences,
    matched,
    removed,
    overtaken,
    found: new Map(),
    hasMarkers: false,
    foreign: [],
    removedMs: (seq) => (keepsAll ? Infinity : isHeld(seq) ? expectation.dueMs : 0),
    expiredMs: () => 0,
  };
}

/** For a sequence of a source, returns since when the copy has held a later message of that source, or Infinity. */
function passingRule(
  { sightings }: SourcesExpectation,
  { server, held }: Copy,
  selected: readonly Published[],
): (seq: number) => number {
  const own = sightings.get(server) ?? [];
  let lowest = Infinity;
  const kept = own
    .toReversed()
    .map(({ last }) => (lowest = Math.min(lowest, last)))
    .reverse();
  const ofSource = new Set<Published | null>(selected);
  const placed = [...held].filter(([, each]) => ofSource.has(each));
  let furthest = 0;
  const reached = placed.map(([, each]) => (furthest = Math.max(furthest, each!.seq ?? 0)));
  return (seq) => {
    const [place = Infinity] = placed[countBelow(reached, seq)] ?? [];
    return own[countBelow(kept, place)]?.atMs ?? Infinity;
  };
}

/** Whether a marker can remove the messages of its subject from this stream. */
function isReplacing({ periods }: Pick<SourcesExpectation, 'periods'>): boolean {
  return periods.some(
    (each) => writesMarkers(each) || each.facts.maxPerSubject > 0 || each.facts.allowsRollup,
  );
}

/** What any copy holds, unless a later marker can have replaced it before the next copy was read. */
function withoutMarked(
  { markers, periods, subjectOf }: SourcesExpectation,
  copies: readonly CheckedCopy[],
): Published[] {
  const newest = newestMarkers(isReplacing({ periods }) ? (markers ?? []) : []);
  // A copy that had come to the marker and kept the message shows that it does not replace it.
  return copies.flatMap(({ held, before }) =>
    [...held].flatMap(([seq, message]) =>
      message === null || (newest.get(subjectOf(message)) ?? 0) > (before?.last ?? seq)
        ? []
        : message,
    ),
  );
}

/** Finds the losses that a limit would hide in the last reading. */
function hiddenLossesOf(
  expectation: SourcesExpectation,
): (copy: Copy) => Pick<Difference, 'amount' | 'text'>[] {
  const {
    sources,
    periods,
    subjectOf,
    sightings,
    hasMarkers,
    markersFromMs = 0,
    dueMs,
  } = expectation;
  const all = sources.flatMap(({ selected }) => selected);
  const counts = new SourceCounts(all, periods, subjectOf);
  const due = sources.flatMap(({ selected, removedMs }) =>
    selected.filter(
      ({ seq, acknowledgedMs = Infinity }) =>
        acknowledgedMs < dueMs && removedMs(seq!) === Infinity,
    ),
  );
  return ({ server, held, upTo }) => {
    const own = sightings.get(server) ?? [];
    const last = maxOf([own.at(-1)?.last ?? 0, ...held.keys()]);
    const later = [...held.values()].filter((each) => each !== null && each.sentMs >= dueMs);
    const never = upTo < Infinity ? 0 : due.length + later.length - counts.stored({ last });
    const losses = [
      [never, 'of its sources that it never stored'],
      [
        counts.goneEarly(own, sightings.size > 1, hasMarkers ? markersFromMs : Infinity),
        'that no limit could remove at the time',
      ],
    ] as const;
    return losses
      .filter(([amount]) => amount > 0)
      .map(([amount, which]) => {
        return { amount, text: `${server} lost ${counted(amount, 'message')} ${which}` };
      });
  };
}

/** The hidden losses of a copy may include those that it is known to lack. */
function beyondNamed(hidden: readonly Difference[], named: number, server: string): Difference[] {
  if (named === 0) return [...hidden];
  const amount = sumOf(hidden, (each) => each.amount) - named;
  const text = `${server} lost ${counted(amount, 'more message')}, by the counts that it reported`;
  return amount > 0 ? [{ symptom: 'lost', amount, parts: [MESSAGES], text }] : [];
}

function wrongIn({ server, held }: Copy, other: Copy): Difference[] {
  const seen = new Set<Published | null>();
  const ofOther = new Set(other.held.values());
  const isElsewhere = (seq: number, message: Published): boolean =>
    other.held.has(seq) ? other.held.get(seq) !== message : ofOther.has(message);
  const seqs = { changed: [] as number[], duplicated: [] as number[], shifted: [] as number[] };
  for (const [seq, message] of held) {
    if (message === null) seqs.changed.push(seq);
    else if (seen.has(message)) seqs.duplicated.push(seq);
    else if (other.held.get(seq) !== null && isElsewhere(seq, message)) seqs.shifted.push(seq);
    seen.add(message);
  }
  const how = {
    changed: 'that nobody published to its sources',
    duplicated: 'a second time',
    shifted: `under another sequence than ${other.server}`,
  };
  return (['changed', 'duplicated', 'shifted'] as const).flatMap((symptom) => {
    const { length: amount, 0: first } = seqs[symptom];
    if (first === undefined) return [];
    const text = `${server} holds ${counted(amount, 'message')} ${how[symptom]}, the first is ${grouped(first)}`;
    return { symptom, amount, parts: [MESSAGES], text };
  });
}

/** @param mayCopyAgain  a message may then be the repetition of one that nobody read at its place */
function reorderedIn(
  { server, held }: Copy,
  { name, selected, found }: Source,
  mayCopyAgain = false,
): Difference[] {
  const unseen = new Set<Published | null>(selected);
  const own = [...held].flatMap(([place, each]) => {
    const seq = unseen.delete(each) ? (each!.seq ?? found.get(each!)) : undefined;
    return seq === undefined ? [] : { place, seq };
  });
  const places = [...held.keys()];
  let furthest = 0;
  const reached = own.map(({ seq }) => (furthest = Math.max(furthest, seq)));
  const mayBeRepeated = (seq: number): boolean => {
    const next = countBelow(reached, seq);
    const between = { first: (own[next - 1]?.place ?? 0) + 1, last: own[next]!.place - 1 };
    const { from, to } = windowOf(places, between);
    return mayCopyAgain && to - from <= between.last - between.first;
  };
  const seqs = own.map(({ seq }) => seq);
  const first = seqs.find((seq, at) => seq < (seqs[at - 1] ?? 0) && !mayBeRepeated(seq));
  if (first === undefined) return [];
  const { length: amount } = seqs.filter((seq, at) => seq < reached[at]! && !mayBeRepeated(seq));
  const what = `${counted(amount, 'message')} of ${name} after a later one`;
  const text = `${server} holds ${what}, the first is ${grouped(first)} there`;
  return [{ symptom: 'shifted', amount, parts: ['order'], text }];
}
