/**
 * A set for each key. Each of its elements is an object by itself that is there or not, so a long
 * history of large answers is checked in a time that grows with the answers.
 */
import { getOrInsert } from '../../base/collections.js';
import { plain } from '../../base/one-line.js';
import { checkKeys } from '../../io/usage-errors.js';
import { checkParts, LIMITS, type Limits, type Part } from './linearizable.js';
import {
  argumentOf,
  callsOf,
  isAnswered,
  membersOf,
  type Call,
  type History,
} from './operation.js';
import {
  aboutKey,
  unanswered,
  unlessUnread,
  violated,
  type Explanation,
  type HistoryReport,
  type Violation,
} from './report.js';
import { valueModel, type Effect } from './values.js';

/**
 * Whether each read answers the elements that were added and not removed, each once. Order does not
 * matter.
 */
export function checkSet(history: History, options: Limits = {}): HistoryReport {
  checkKeys('checkSet', options, LIMITS);
  const byKey = callsOf('set', history);
  const repeated: Violation[] = [];
  const parts: Part[] = [];
  let hasRead = false;
  for (const [key, calls] of byKey) {
    const elements = new Elements(calls);
    for (const read of readsOf(calls)) {
      hasRead = true;
      const twice = elements.learn(read);
      if (twice === null) continue;
      const text = `this read has ${plain(twice)} more than once`;
      const explain = (): Explanation => ({ text, calls: [read], wrong: read });
      repeated.push({ about: aboutKey(key), explain });
    }
    parts.push(...elements.parts(key));
  }
  if (repeated.length > 0) return violated(repeated);
  if (!hasRead) return unanswered('read', Array.from(byKey.values()).flat());
  return unlessUnread(checkParts(parts, options), byKey);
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
  learn(read: Call): string | null {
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

  *parts(key: string): Iterable<Part> {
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
