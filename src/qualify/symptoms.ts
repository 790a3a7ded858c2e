/** What can speak against the servers. docs/stream-checks.md explains each symptom. */
import { countsBy } from '../base/collections.js';

export const VERDICTS = {
  shifted: 'violated',
  lost: 'violated',
  changed: 'violated',
  duplicated: 'violated',
  diverged: 'violated',
  vanished: 'violated',
  skipped: 'violated',
  redelivered: 'violated',
  exceeded: 'violated',
  overwritten: 'violated',
  misreported: 'violated',
  torn: 'violated',
  revived: 'violated',
  crashed: 'violated',
  stuck: 'stalled',
  behind: 'stalled',
  outdated: 'stalled',
  unavailable: 'stalled',
  undelivered: 'stalled',
  lingering: 'stalled',
} as const;

export type Symptom = keyof typeof VERDICTS;

/** What keeps a stream from passing. */
export interface Obstacle {
  readonly symptom: Symptom;
  /** How many messages or replicas it concerns, or the `shareOf` what fails. A comparison weighs it. */
  readonly amount: number;
  /** The consumer that it concerns. Default: the stream itself. */
  readonly consumer?: string;
  /** The workload that has found it. */
  readonly workload?: string;
  /** What exactly fails, so that a comparison does not take one failure for another: `lifecycle`, `max_age`. */
  readonly parts: readonly string[];
  /** Of the parts that have another amount than the whole. */
  readonly amounts?: Readonly<Record<string, number>>;
  /** True: no wait can remove it. */
  readonly isFinal?: boolean;
  readonly text: string;
}

/** The parts of obstacles that are reported as one, each with its own amount. */
export function partsOf(all: readonly Obstacle[]): Required<Pick<Obstacle, 'parts' | 'amounts'>> {
  const each = all.flatMap(({ parts, amount, amounts }) =>
    parts.map((part) => [part, amounts?.[part] ?? amount] as const),
  );
  const amounts = Object.fromEntries(each.sort(([, one], [, other]) => one - other));
  return { parts: [...new Set(all.flatMap(({ parts }) => parts))], amounts };
}

/** The parts of these names, each with the number of times that it is named. */
export function countedParts(
  names: readonly string[],
): Required<Pick<Obstacle, 'parts' | 'amounts'>> {
  const counts = countsBy(names, (name) => name);
  return { parts: [...counts.keys()], amounts: Object.fromEntries(counts) };
}

/** The amount of a failure of all attempts. */
export const THOUSANDTHS = 1_000;

/** The thousandths of these attempts that have failed; at least one. */
export function shareOf<Attempt>(
  attempts: readonly Attempt[],
  hasFailed: (attempt: Attempt) => boolean,
): number {
  return Math.ceil((THOUSANDTHS * attempts.filter(hasFailed).length) / attempts.length) || 1;
}

/** The extent of a copy that lacks this many sequences at its end. */
export function behindBy(sequences: number): Pick<Obstacle, 'parts' | 'amounts'> {
  return { parts: ['sequences'], amounts: { sequences } };
}

/** One final obstacle for all cases of a kind, or none. */
export function proven<Case>(
  symptom: Symptom,
  part: string,
  cases: readonly Case[],
  textOf: (first: Case, amount: number) => string,
): Obstacle[] {
  const amount = cases.length;
  if (amount === 0) return [];
  return [{ symptom, amount, parts: [part], isFinal: true, text: textOf(cases[0]!, amount) }];
}
