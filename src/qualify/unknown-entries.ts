/** The sequences that may have held an unanswered message or a delete marker, which take room like any other. */
import { maxOf } from '../base/collections.js';
import type { Disturbances } from './disturbances.js';
import { bytesOf, type Published } from './ledger.js';
import { MARKER_BYTES } from './limits.js';
import type { History, Placed } from './losses.js';

/** Beyond one for each message, since faults can repeat a marker. A wrong last sequence must not fill the memory. */
const SPARE_MARKERS = 10_000;

export interface Clues extends Pick<History, 'watched'>, Pick<Disturbances, 'isVoid'> {
  /** A message's subject in this stream; null: the stream does not select the message. */
  readonly subjectOf: (message: Published) => string | null;
  /** The delete markers that were read, by sequence. */
  readonly markers?: ReadonlyMap<number, { readonly subject: string }>;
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

export function unknownEntries(
  { subjectOf, watched, markers, excluded, reached = 0, isVoid }: Clues,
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
  const bytes = maxOf([hasMarkers ? MARKER_BYTES : 0, ...sizes]);
  const subjects = new Set(open.flatMap((each) => subjectOf(each) ?? []));
  return holesIn(placed, last, messagesMax + 2 * markersMax).flatMap((hole) => {
    const marked = markers?.get(hole.seq)?.subject;
    if (marked === undefined && excluded?.has(hole.seq) === true) return [];
    const candidates =
      marked === undefined ? subjects : new Set(subjects.has(marked) ? [marked] : []);
    return { ...hole, subject: null, candidates, bytes, size: 0, message: null };
  });
}

/** The highest sequences without a known message, at most `count`, each with its earliest time. They go on up to `last`. */
function holesIn(
  placed: Messages['placed'],
  last: number,
  count: number,
): Pick<Placed, 'seq' | 'sentMs'>[] {
  const holes = [];
  for (let at = placed.length; at > 0; at--) {
    const before = placed[at - 1]!;
    for (
      let seq = (placed[at]?.seq ?? last + 1) - 1;
      seq > before.seq && holes.length < count;
      seq--
    )
      holes.push({ seq, sentMs: before.message.sentMs });
  }
  return holes;
}
