/**
 * A set for each key. Each of its elements is an object by itself that is there or not, so a long
 * history of large responses is checked in a time that grows with the responses.
 */
import { getOrInsert } from '../../base/collections.js';
import { plain } from '../../base/one-line.js';
import { checkKeys } from '../../io/usage-errors.js';
import { Budget, LIMITS, type Limits } from './budget.js';
import { checkPartitions, type Partition } from './linearizable.js';
import {
  aboutKey,
  argumentOf,
  callsOf,
  isAnswered,
  membersOf,
  type Call,
  type History,
} from './operation.js';
import { decideHistory, type Explanation, type HistoryReport, type Violation } from './report.js';
import { isRead, requireChange, requireFinalReads, requireSome } from './requirements.js';
import { valueModel, type Effect } from './values.js';

/**
 * Whether each read returns the elements that were added and not removed, each once. Order does not
 * matter.
 */
export function checkSet(history: History, options: Limits = {}): HistoryReport {
  checkKeys('checkSet', options, LIMITS);
  const all = callsOf('set', history);
  const budget = new Budget(options);
  const repeated: Violation[] = [];
  const partitions: Partition[] = [];
  const reads = requireSome(all, 'successful reads', isRead);
  let examined = 0;
  for (const [key, calls] of all.byKey) {
    const elements = new Elements(calls);
    for (const read of readsOf(calls)) {
      if (budget.exhaustedBy() !== null) break;
      examined++;
      const twice = elements.addRead(read);
      if (twice === null) continue;
      const text = `this read has ${plain(twice)} more than once`;
      const explain = (): Explanation => ({ text, calls: [read], wrong: read });
      repeated.push({ about: aboutKey(key), explain });
    }
    for (const partition of elements.partitions(key)) {
      partitions.push(partition);
      // The search of this partition then reports the limit.
      if (budget.exhaustedBy() !== null) break;
    }
  }
  if (repeated.length > 0) return decideHistory(all, repeated, []);
  const { violations, searched } = checkPartitions(partitions, budget);
  const provesChange = ({ operation: { kind, answer } }: Call): boolean =>
    kind === 'read'
      ? answer instanceof Set
        ? answer.size > 0
        : Array.isArray(answer) && answer.length > 0
      : kind === 'add';
  return decideHistory(all, violations, [
    reads,
    requireChange(all, undefined, provesChange),
    { unit: 'reads', required: reads.examined, examined, describe: () => [budget.exhaustedBy()!] },
    searched,
    requireFinalReads(all),
  ]);
}

/** Answered reads, the last one first. */
function readsOf(calls: readonly Call[]): Call[] {
  const reads = calls.filter((call) => isAnswered(call) && call.operation.kind === 'read');
  return reads.sort((one, other) => other.invoked - one.invoked);
}

interface Element {
  readonly changes: Call[];
  /** Without a removal two reads decide: the first to return with it, the last one without it. */
  isRemoved: boolean;
  readonly with: Call[];
  readonly without: Call[];
}

class Elements {
  readonly #elements = new Map<string, Element>();
  /** Elements that every read so far had, of those that are never removed. */
  #always: Set<string>;

  constructor(calls: readonly Call[]) {
    for (const call of calls) {
      if (call.operation.kind === 'read') continue;
      const element = this.#element(argumentOf(call));
      element.changes.push(call);
      element.isRemoved ||= call.operation.kind === 'remove';
    }
    this.#always = new Set(this.#elements.keys());
  }

  /** Reads come from the last one to the first. Returns an element that is in it more than once. */
  addRead(read: Call): string | null {
    const members = new Set<string>();
    for (const member of membersOf(read)) {
      if (members.has(member)) return member;
      members.add(member);
      const element = this.#element(member);
      const [first] = element.with;
      if (element.isRemoved) element.with.push(read);
      else if (first === undefined || read.returned < first.returned) element.with[0] = read;
    }
    const kept = new Set<string>();
    for (const member of this.#always) {
      const { isRemoved, without } = this.#element(member);
      if (members.has(member)) kept.add(member);
      else without.push(read);
      if (isRemoved) kept.add(member);
    }
    this.#always = kept;
    return null;
  }

  *partitions(key: string): Iterable<Partition> {
    for (const [member, element] of this.#elements) {
      const holding = new Set(element.with);
      const has = (call: Call): string => (holding.has(call) ? 'with' : 'without');
      const effectOf = (call: Call): Effect => {
        const { kind } = call.operation;
        if (kind === 'read') return { does: 'read', value: has(call) };
        return { does: 'write', value: kind === 'add' ? 'with' : 'without' };
      };
      const name = plain(member);
      yield {
        about: aboutKey(key),
        calls: [...element.changes, ...element.with, ...element.without],
        model: valueModel('without', effectOf),
        wrongText: (call) =>
          holding.has(call)
            ? `${name} is in this read, but was not in the set`
            : `${name} is not in this read, but was in the set`,
        answerText: (call) => `${has(call)} ${name}`,
      };
    }
  }

  #element(member: string): Element {
    const unseen = (): Element => ({ changes: [], isRemoved: false, with: [], without: [] });
    return getOrInsert(this.#elements, member, unseen);
  }
}
