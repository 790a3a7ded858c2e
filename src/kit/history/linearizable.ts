/** Checks each object of a history by itself, and finds a small explanation of a wrong response. */
import { sumOf } from '../../base/collections.js';
import { plain } from '../../base/one-line.js';
import { counted } from '../../base/text.js';
import type { Budget } from './budget.js';
import { isAnswered, type Call } from './operation.js';
import { shortAnswer, type Explanation, type Violation } from './report.js';
import { isRead, type Requirement } from './requirements.js';
import { search, type Outcome, type Problem, type Step } from './search.js';

/**
 * Turns the calls on one object into a search problem. `stateText` is null for a state that stands
 * for several values.
 *
 * @param probed  given if a read of any value will be added: the changes that it must tell apart
 */
export type Model = (
  calls: readonly Call[],
  probed?: readonly Call[],
) => Problem & { readonly stateText: (state: number) => string | null };

/** The calls on one object. Objects are independent, so each is searched by itself. */
export interface Partition {
  /** For people, as `aboutKey` names it. */
  readonly about: string;
  readonly calls: readonly Call[];
  readonly model: Model;
  /** Every response depends on all changes before it, so an explanation can leave out none. */
  readonly isSum?: boolean;
  /** Explains a wrong response, if the response and the possible states are not enough. */
  readonly wrongText?: (call: Call) => string;
  readonly answerText?: (call: Call) => string;
}

/** Steps for each of the three parts of an explanation. */
const EXPLANATION_STEPS = 10_000_000;
const STATES_SHOWN = 5;
/** Operations shown before a wrong response, whether they matter or not. */
const AROUND = 6;

/** Checks the smallest partitions first, so that one that is too hard does not use up the budget. */
export function checkPartitions(
  partitions: readonly Partition[],
  budget: Budget,
): { violations: Violation[]; searched: Requirement } {
  const violations: Violation[] = [];
  const undecided: string[] = [];
  let examined = 0;
  for (const partition of partitions.toSorted(
    (one, other) => one.calls.length - other.calls.length,
  )) {
    const { about, calls, model } = partition;
    const outcome = search(() => model(calls), budget);
    if (outcome.verdict === 'unknown') {
      undecided.push(`${about}: ${outcome.reason} (${counted(calls.length, 'operation')})`);
      continue;
    }
    examined += calls.length;
    if (outcome.verdict === 'violated')
      violations.push({ about, explain: () => explainViolation(partition, budget) });
  }
  const required = sumOf(partitions, ({ calls }) => calls.length);
  return {
    violations,
    searched: { unit: 'searched operations', required, examined, describe: () => undecided },
  };
}

/** When a budget runs out, the explanation stays true, but is longer or less precise. */
function explainViolation(partition: Partition, limits: Budget): Explanation {
  const budget = (): Budget => limits.withSteps(EXPLANATION_STEPS);
  const { calls, wrong, isShortest } = shortestPrefix(partition, budget());
  const text = isShortest
    ? (partition.wrongText?.(wrong) ??
      textAgainst(wrong, possibleStates(partition, calls, wrong, budget())))
    : 'no order explains the responses up to this one; an earlier one may be the wrong one';
  return {
    text,
    wrong,
    calls: partition.isSum === true ? [wrong] : minimize(partition, calls, wrong, budget()),
    around: partition.calls
      .filter(({ invoked }) => invoked <= wrong.returned)
      .sort((one, other) => one.invoked - other.invoked)
      .slice(-AROUND),
    answerText: partition.answerText,
  };
}

/**
 * The search looks ahead, so it may stop before the wrong response. The shortest prefix of the
 * history that is not linearizable ends with that response.
 */
function shortestPrefix(
  { calls, model }: Partition,
  budget: Budget,
): { calls: Call[]; wrong: Call; isShortest: boolean } {
  const answered = calls
    .filter(isAnswered)
    .sort((one, other) => one.returned - other.returned || one.invoked - other.invoked);
  const prefix = (count: number): Call[] => {
    const begun = calls.filter(({ invoked }) => invoked <= answered[count - 1]!.returned);
    return keepResponses(begun, answered.slice(0, count));
  };
  let right = 0;
  let tooLong = answered.length;
  while (tooLong - right > 1) {
    const middle = (right + tooLong) >>> 1;
    const { verdict } = search(() => model(prefix(middle)), budget);
    if (verdict === 'unknown') break;
    if (verdict === 'violated') tooLong = middle;
    else right = middle;
  }
  return {
    calls: prefix(tooLong),
    wrong: answered[tooLong - 1]!,
    isShortest: tooLong - right === 1,
  };
}

/** Removes the responses of all other calls, which may then take effect at any time, or never. */
function keepResponses(calls: readonly Call[], kept: readonly Call[]): Call[] {
  const known = new Set(kept);
  return calls.map((call) => (known.has(call) ? call : { ...call, returned: Infinity }));
}

/** The states that the object can have had during this call; empty if the budget runs out. */
function possibleStates(
  { model }: Partition,
  calls: readonly Call[],
  wrong: Call,
  budget: Budget,
): string[] {
  if (budget.exhaustedBy() !== null) return [];
  const others = calls.filter((call) => call !== wrong);
  const changes = others.filter((call) => !isRead(call));
  const problem = model(others, [
    ...changes
      .filter(isAnswered)
      .sort((one, other) => one.returned - other.returned)
      .slice(-STATES_SHOWN),
    ...changes.filter((call) => !isAnswered(call)).slice(-STATES_SHOWN),
  ]);
  const probe = (accepts: (state: number) => boolean): Outcome['verdict'] => {
    const { invoked, returned } = wrong;
    const apply = (state: number): number | null => (accepts(state) ? state : null);
    const read: Step = { invoked, returned, type: 'read', effect: '', apply };
    return search(() => ({ ...problem, steps: [...problem.steps, read] }), budget).verdict;
  };
  const reached = new Set<number>();
  const collect = (state: number): boolean => {
    reached.add(state);
    return false;
  };
  if (probe(collect) === 'unknown') return [];
  // The search reached some of them in orders that later responses exclude.
  const possible: (string | null)[] = [];
  for (const state of reached) {
    if (possible.length > STATES_SHOWN) break;
    const verdict = probe((other) => other === state);
    if (verdict === 'unknown') return [];
    if (verdict === 'ok') possible.push(problem.stateText(state));
  }
  const shown = possible
    .filter((text) => text !== null)
    .slice(0, STATES_SHOWN)
    .map(plain);
  return shown.length < possible.length ? [...shown, 'others'] : shown;
}

function textAgainst(wrong: Call, possible: readonly string[]): string {
  const { kind } = wrong.operation;
  const instead = `, ${kind === 'cas' ? 'but the value was' : 'possible:'} ${possible.join(' or ')}`;
  return `this ${kind} returned ${shortAnswer(wrong)}${possible.length === 0 ? '' : instead}`;
}

/** Leaves out the responses that the violation does not need. The rest contradict each other. */
function minimize(
  { model }: Partition,
  calls: readonly Call[],
  wrong: Call,
  budget: Budget,
): readonly Call[] {
  // Reads are left out first: changes explain more.
  const answered = calls.filter(isAnswered);
  let needed = [...answered.filter(isRead), ...answered.filter((call) => !isRead(call))];
  for (let size = needed.length; size > 1;) {
    size = Math.ceil(size / 2);
    for (let from = 0; from < needed.length;) {
      const kept = needed.filter((call, at) => call === wrong || at < from || at >= from + size);
      const { verdict } = search(() => model(keepResponses(calls, kept)), budget, calls.length);
      if (verdict === 'unknown') return needed;
      if (verdict === 'violated' && kept.length < needed.length) needed = kept;
      else from += size;
    }
  }
  return needed;
}
