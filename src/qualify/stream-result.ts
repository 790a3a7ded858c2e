/** The verdict on one stream, and the reasons that it is made of. */
import { getOrInsert, sumOf } from '../base/collections.js';
import type { Verdict } from '../run/types.js';
import { VERDICTS, type Obstacle, type Symptom } from './symptoms.js';
import type { ConsumerResult } from './workloads/consumer.js';

export const UNJUDGED = 'it was not checked, because its origin';

/** One symptom of a stream, or of one of its consumers or workloads. */
export interface SymptomResult {
  readonly symptom: Symptom;
  readonly verdict: 'violated' | 'stalled';
  /** Null: it concerns the stream itself. */
  readonly consumer: string | null;
  /** The workload that has found it. */
  readonly workload?: string;
  /** Messages, summed over the copies. For `behind` and `outdated`: replicas. For a pause: seconds. For `unavailable`: thousandths. */
  readonly amount: number;
  /** What exactly fails, where the symptom can be slight or grave. */
  readonly parts?: readonly string[];
  /** The amount of each part. */
  readonly amounts?: Readonly<Record<string, number>>;
  /** The first of its reasons. */
  readonly text: string;
}

export interface StreamResult {
  readonly name: string;
  /** The stream that it mirrors, or its first source. */
  readonly origin: string | null;
  readonly traits: string;
  readonly verdict: Verdict;
  /** The gravest of `symptoms`; null: nothing speaks against the servers. */
  readonly symptom: Symptom | null;
  readonly symptoms: readonly SymptomResult[];
  readonly reasons: readonly string[];
  /** Those of the reasons that leave a part of it undecided, also beside a symptom. */
  readonly doubts: readonly string[];
  /** Counts of the published messages that the stream selects. */
  readonly acknowledged: number;
  readonly unacknowledged: number;
  /** Those of the latter that it refused because it was full. A copy has none. */
  readonly refusedAsFull: number;
  /** Those of the latter that workloads have sent. They provoke refusals, and ask for no answer within a batch. */
  readonly unacknowledgedOfWorkloads?: number;
  /** The servers whose copies were read. */
  readonly servers: readonly string[];
  /** Counts of messages, summed over these copies. */
  readonly matched: number;
  /** Missing messages that its limits or its clients can have removed. */
  readonly removedByLimits: number;
  /** Those of them that a mirror may never have got, because its origin removed them first. */
  readonly removedByOrigin: number;
  /** Its longest wait without progress after the faults, of those that ended well. */
  readonly stallMs: number;
  readonly consumers: readonly ConsumerResult[];
  /** Each with the number of its operations that the servers confirmed. */
  readonly workloads: readonly { readonly name: string; readonly confirmed: number }[];
}

export type Reason =
  | SymptomResult
  | { readonly verdict: 'inconclusive'; readonly symptom: null; readonly text: string };

/** Adds up the reasons that several copies give for the same symptom. */
export function symptomsOf(reasons: readonly Reason[]): SymptomResult[] {
  return [...groupsOf(reasons).values()].map((group) => {
    const amounts = amountsOf(group);
    const parts = Object.keys(amounts);
    return { ...group[0]!, amount: amountOf(group), ...(parts.length > 0 && { parts, amounts }) };
  });
}

/**
 * The symptoms of two readings, and the doubts of the later one. Both may see the same damage, so a
 * symptom counts once, with the larger amount of the whole and of each part.
 */
export function mergedReasons(earlier: readonly Reason[], later: readonly Reason[]): Reason[] {
  const [groups, added] = [groupsOf(earlier), groupsOf(later)];
  if (groups.size === 0) return [...later];
  const { size } = groups;
  for (const [key, group] of added) {
    const known = groups.get(key) ?? [];
    const [more, less] = amountOf(group) > amountOf(known) ? [group, known] : [known, group];
    const counted = amountsOf(more);
    const further = Object.entries(amountsOf(less)).flatMap(([part, amount]) => {
      if (amount <= (counted[part] ?? -1)) return [];
      const first = less.find(({ parts }) => parts?.includes(part))!;
      return [[first, part, amount - (counted[part] ?? 0)] as const];
    });
    const others = [...new Set(further.map(([first]) => first))].map((reason) => {
      const own = further.filter(([first]) => first === reason);
      const amounts = Object.fromEntries(own.map(([, part, amount]) => [part, amount]));
      return { ...reason, amount: 0, parts: Object.keys(amounts), amounts };
    });
    groups.set(key, [...more, ...others]);
  }
  const symptoms = [...groups.values()].flat();
  const rank = ({ symptom }: SymptomResult): number => Object.keys(VERDICTS).indexOf(symptom);
  if (groups.size > size) symptoms.sort((one, other) => rank(one) - rank(other));
  return [...symptoms, ...later.filter(({ symptom }) => symptom === null)];
}

function groupsOf(reasons: readonly Reason[]): Map<string, SymptomResult[]> {
  const groups = new Map<string, SymptomResult[]>();
  for (const reason of reasons) {
    if (reason.symptom === null) continue;
    const key = [reason.symptom, reason.consumer, reason.workload].join(' ');
    getOrInsert(groups, key, () => []).push(reason);
  }
  return groups;
}

function amountOf(group: readonly SymptomResult[]): number {
  return sumOf(group, ({ amount }) => amount);
}

function amountsOf(group: readonly SymptomResult[]): Record<string, number> {
  const sums = new Map<string, number>();
  for (const [part, amount] of group.flatMap(({ amounts = {} }) => Object.entries(amounts)))
    sums.set(part, (sums.get(part) ?? 0) + amount);
  return Object.fromEntries(sums);
}

export function symptomOf(obstacle: Obstacle): SymptomResult {
  const { symptom, text, amount, consumer = null, workload, parts } = obstacle;
  const amounts = {
    ...Object.fromEntries(parts.map((part) => [part, amount])),
    ...obstacle.amounts,
  };
  return {
    symptom,
    verdict: VERDICTS[symptom],
    consumer,
    ...(workload !== undefined && { workload }),
    amount,
    parts,
    amounts,
    text,
  };
}

export function undecided(text: string): Reason {
  return { verdict: 'inconclusive', symptom: null, text };
}
