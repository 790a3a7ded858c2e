/** What can speak against the servers. docs/streams.md explains each symptom. */

export const VERDICTS = {
  shifted: 'violated',
  lost: 'violated',
  changed: 'violated',
  duplicated: 'violated',
  diverged: 'violated',
  vanished: 'violated',
  skipped: 'violated',
  redelivered: 'violated',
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
  /** How many messages or replicas it concerns. Default: one. */
  readonly amount?: number;
  /** The consumer that it concerns. Default: the stream itself. */
  readonly consumer?: string;
  /** The workload that has found it. */
  readonly workload?: string;
  /** What exactly fails, where the same symptom can be slight or grave: `lifecycle`, `max_age`. */
  readonly parts?: readonly string[];
  /** Of the parts that concern less than the whole amount. */
  readonly amounts?: Readonly<Record<string, number>>;
  /** True: no wait can remove it. */
  readonly isFinal?: boolean;
  readonly text: string;
}

/** The parts of obstacles that are reported as one, each with its own amount. */
export function partsOf(all: readonly Obstacle[]): Required<Pick<Obstacle, 'parts' | 'amounts'>> {
  const each = all.flatMap(({ parts = [], amount = 1 }) =>
    parts.map((part) => [part, amount] as const),
  );
  const amounts = Object.fromEntries(each.sort(([, one], [, other]) => one - other));
  return { parts: [...new Set(all.flatMap(({ parts = [] }) => parts))], amounts };
}

/** One final obstacle for all cases of a kind, or none. */
export function proven<Case>(
  symptom: Symptom,
  cases: readonly Case[],
  textOf: (first: Case, amount: number) => string,
): Obstacle[] {
  const amount = cases.length;
  return amount === 0 ? [] : [{ symptom, amount, isFinal: true, text: textOf(cases[0]!, amount) }];
}
