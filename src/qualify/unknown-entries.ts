/** The sequences that may have held an unanswered message or a delete marker, which take room like any other. */
import { maxOf } from '../base/collections.js';
import type { Disturbances } from './disturbances.js';
import { bytesOf, type Published } from './ledger.js';
import { MARKER_BYTES } from './limits.js';
import type { History, Placed } from './losses.js';
import { windowOf } from './sightings.js';

/** Beyond one for each message, since faults can repeat a marker. A wrong last sequence must not fill the memory. */
const SPARE_MARKERS = 10_000;

export interface Clues
  extends Pick<History, 'watched'>, Pick<Disturbances, 'isVoid' | 'passedUntilMs'> {
  /** A message's subject in this stream; null: the stream does not select the message. */
  readonly subjectOf: (message: Published) => string | null;
  /** The delete markers that were read, by sequence. */
  readonly markers?: ReadonlyMap<number, { readonly subject: string; readonly bytes?: number }>;
  /** For a mirror: the sequences of its origin's markers that its filter excludes. */
  readonly excluded?: ReadonlySet<number>;
  /** The highest sequence that a server has reported, also since the last sighting. */
  readonly reached?: number;
}

interface Messages {
  /** Those whose sequences are known, in their order. */
  readonly placed: readonly { readonly seq: number; readonly message: Published }[];
  readonly unplaced: readonly Published[];
  readonly hasMarkers: boolean;
}

/** Sequences without a known message, and when the messages around them were sent. */
interface Gap {
  readonly last: number;
  readonly length: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

export function unknownEntries(
  { subjectOf, watched, markers, excluded, reached = 0, isVoid, passedUntilMs }: Clues,
  { placed, unplaced, hasMarkers }: Messages,
): Placed[] {
  const open = unplaced.filter((each) => !isVoid(each));
  // A refusal may use up a sequence, so an open message can lie in any of those.
  const messagesMax = 1 + (open.length === 0 ? 0 : unplaced.length);
  const markersMax = hasMarkers ? placed.length + unplaced.length + SPARE_MARKERS : 0;
  // The markers after the last message push out older ones too.
  const lasts = [...watched.sightings.values()].flat().map(({ last }) => last);
  const last = Math.min(maxOf([reached, ...lasts]), (placed.at(-1)?.seq ?? 0) + markersMax);
  const sizes = open.map((each) => bytesOf(each, subjectOf(each)));
  const bytesMax = maxOf([hasMarkers ? MARKER_BYTES : 0, ...sizes]);
  const subjects = new Set(open.flatMap((each) => subjectOf(each) ?? []));
  const openIn = counterOf(open, passedUntilMs);
  const voidIn = counterOf(hasMarkers ? [] : unplaced.filter(isVoid), passedUntilMs);
  const gaps = gapsIn(placed, last).map((gap) => {
    // Sequences that only refusals explain have held nothing.
    const used = Math.max(openIn(gap), gap.length - voidIn(gap));
    return { ...gap, length: Math.min(gap.length, used) };
  });
  return holesIn(gaps, messagesMax + 2 * markersMax).flatMap((hole) => {
    const { subject: marked, bytes = bytesMax } = markers?.get(hole.seq) ?? {};
    if (marked === undefined && excluded?.has(hole.seq) === true) return [];
    const candidates =
      marked === undefined ? subjects : new Set(subjects.has(marked) ? [marked] : []);
    return { ...hole, subject: null, candidates, bytes, size: 0, message: null };
  });
}

/** They go on up to `end`. */
function gapsIn(placed: Messages['placed'], end: number): Gap[] {
  return placed.flatMap(({ seq, message }, at) => {
    const next = placed[at + 1];
    const last = next === undefined ? end : next.seq - 1;
    const untilMs = next?.message.sentMs ?? Infinity;
    return last > seq ? { last, length: last - seq, fromMs: message.sentMs, untilMs } : [];
  });
}

/** Returns how many of these messages, in the order of their sending, can have come in a gap. */
function counterOf(
  messages: readonly Published[],
  passedUntilMs: Clues['passedUntilMs'],
): (gap: Gap) => number {
  const sentMs = messages.map((each) => each.sentMs);
  const passedMs = sentMs.map(passedUntilMs);
  return ({ fromMs, untilMs }) => {
    const span = { first: fromMs, last: passedUntilMs(untilMs) };
    return Math.max(0, windowOf(sentMs, span).to - windowOf(passedMs, span).from);
  };
}

/** Their highest sequences, at most `count`, each with its earliest time. */
function holesIn(gaps: readonly Gap[], count: number): Pick<Placed, 'seq' | 'sentMs'>[] {
  const holes = [];
  for (const { last, length, fromMs } of gaps.toReversed())
    for (let seq = last; seq > last - length && holes.length < count; seq--)
      holes.push({ seq, sentMs: fromMs });
  return holes;
}
