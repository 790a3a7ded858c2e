/** How the copies of a stream differ from the ledger: the symptoms, their parts and their words. */
import { getOrInsert, minOf, sumOf } from '../base/collections.js';
import { counted, groupedRange } from '../base/text.js';
import { rangesOf } from '../core/stream/ranges.js';
import type { Obstacle } from './symptoms.js';

/** From the gravest: a shifted stream also lacks messages under their own sequences. */
export const DATA_SYMPTOMS = ['shifted', 'lost', 'changed', 'duplicated', 'diverged'] as const;
type DataSymptom = (typeof DATA_SYMPTOMS)[number];

/** The part of every difference from the ledger. */
export const MESSAGES = 'messages';
/** The parts of a loss that was not repaired. */
const LOST = [MESSAGES, 'permanent'];
/** The part of a loss that no replica can make good. */
export const EVERYWHERE = 'every replica';
/** In a stream with delete markers: the part of a loss that no marker can have rolled up. */
export const UNMARKED = 'without a marker';

const RANGES_SHOWN = 3;

export interface Difference extends Pick<Obstacle, 'parts' | 'amounts' | 'text'> {
  readonly symptom: DataSymptom;
  /** How many messages it concerns. */
  readonly amount: number;
}

export type Report = (symptom: DataSymptom, server: string, seq: number, example?: string) => void;

/** @param everywhere  how many of its messages no replica has */
export function lostParts(everywhere: number, unmarked = 0): Pick<Difference, 'parts' | 'amounts'> {
  const own = Object.entries({ [EVERYWHERE]: everywhere, [UNMARKED]: unmarked }).filter(
    ([, count]) => count > 0,
  );
  if (own.length === 0) return { parts: LOST };
  return { parts: [...LOST, ...own.map(([part]) => part)], amounts: Object.fromEntries(own) };
}

/** Reports the losses whose sequences are not known. The smallest loss of any copy counts as lost on every replica. */
export function unnamedLosses(
  byCopy: readonly (readonly Pick<Difference, 'amount' | 'text'>[])[],
): Difference[][] {
  const shared = minOf(byCopy.map((own) => sumOf(own, ({ amount }) => amount)));
  return byCopy.map((own) =>
    own.map((each) => ({ symptom: 'lost', ...each, ...lostParts(Math.min(each.amount, shared)) })),
  );
}

const TEXTS: Readonly<Record<DataSymptom, (count: number) => string>> = {
  shifted: (count) => `holds ${counted(count, 'message')} under another sequence`,
  lost: (count) => `lacks ${counted(count, 'acknowledged message')}`,
  changed: (count) => `holds ${counted(count, 'message')} that nobody published to it`,
  duplicated: (count) => `holds ${counted(count, 'message')} a second time`,
  diverged: (count) => `lacks ${counted(count, 'unanswered message')} that a copy has stored`,
};

/** Collects the sequences for each symptom and server. */
export class Differences {
  readonly #found = new Map<
    string,
    { symptom: DataSymptom; server: string; seqs: number[]; example: string | undefined }
  >();
  readonly #unnamed: Difference[] = [];
  count = 0;
  /** The lost sequences that no copy has, if each copy has a loss. */
  readonly nowhere = new Set<number>();
  /** The lost sequences that no marker follows. */
  readonly unmarked = new Set<number>();

  readonly add: Report = (symptom, server, seq, example) => {
    this.count++;
    const first = () => ({ symptom, server, seqs: [], example });
    getOrInsert(this.#found, `${symptom} ${server}`, first).seqs.push(seq);
  };

  /** For messages whose sequences are not known. */
  addUnnamed(difference: Difference): void {
    this.count++;
    this.#unnamed.push(difference);
  }

  list(): Difference[] {
    const listed = [...this.#found.values()].map(({ symptom, server, seqs, example }) => {
      const distinct = new Set(seqs);
      const ranges = rangesOf(distinct).map(groupedRange);
      const shown = ranges.slice(0, RANGES_SHOWN).join(', ');
      const which = example === undefined ? shown : `the first is ${example}`;
      const more = example === undefined && ranges.length > RANGES_SHOWN ? ', …' : '';
      const shared = distinct.size < seqs.length ? ' (some share a sequence)' : '';
      const text = `${server} ${TEXTS[symptom](seqs.length)}: ${which}${more}${shared}`;
      const countIn = (some: ReadonlySet<number>): number =>
        seqs.filter((seq) => some.has(seq)).length;
      const parts =
        symptom === 'lost'
          ? lostParts(countIn(this.nowhere), countIn(this.unmarked))
          : { parts: [MESSAGES] };
      return { symptom, amount: seqs.length, ...parts, text };
    });
    const rank = ({ symptom }: Difference): number => DATA_SYMPTOMS.indexOf(symptom);
    return [...listed, ...this.#unnamed].sort((one, other) => rank(one) - rank(other));
  }
}
