/** Objects that hold one value, as the search sees them. */
import type { Model } from './linearizable.js';
import { isAnswered, type Call } from './operation.js';
import type { Step } from './search.js';

/** The effect of one call on a value. Values are texts. */
export type Effect =
  | { readonly does: 'read' | 'write'; readonly value: string }
  | {
      readonly does: 'cas';
      readonly from: string;
      readonly to: string;
      /** Null: no answer came. */
      readonly isDone: boolean | null;
    };

/** An object that holds one value: `initial` before its first write. */
export function valueModel(initial: string, effectOf: (call: Call) => Effect): Model {
  return (calls) => {
    const effects = calls.map((call) => ({ call, effect: effectOf(call) }));
    const values = new Values(initial);
    for (const { call, effect } of effects) if (mayMatter(call, effect)) values.learn(call, effect);
    const relevant = effects.filter(({ call, effect }) => {
      if (!mayMatter(call, effect)) return false;
      return isAnswered(call) || effect.does !== 'write' || values.isSeen(effect.value);
    });
    const steps = relevant.map(({ call, effect }) => valueStep(call, effect, values));
    return {
      subject: { steps, initial: 0, neededUntil: (state) => values.neededUntil(state) },
      stateText: (state) => values.texts[state]!,
    };
  };
}

/** A read without an answer changes nothing and shows nothing. */
function mayMatter(call: Call, { does }: Effect): boolean {
  return does !== 'read' || isAnswered(call);
}

/** All values that an object can have, each with a number, and who wrote and read them. */
class Values {
  readonly texts: string[] = [];
  readonly #numbers = new Map<string, number>();
  /** How many operations can have set each value. */
  readonly #writers: number[] = [];
  /** The last call that was answered with each value. */
  readonly #lastRead: number[] = [];
  #hasCas = false;

  constructor(initial: string) {
    this.#writers[this.numberOf(initial)]!++;
  }

  numberOf(value: string): number {
    let number = this.#numbers.get(value);
    if (number !== undefined) return number;
    number = this.texts.push(value) - 1;
    this.#numbers.set(value, number);
    this.#writers.push(0);
    this.#lastRead.push(-Infinity);
    return number;
  }

  learn({ invoked }: Call, effect: Effect): void {
    if (effect.does === 'write') this.#writers[this.numberOf(effect.value)]!++;
    if (effect.does === 'read') this.#read(effect.value, invoked);
    if (effect.does !== 'cas') return;
    this.#hasCas = true;
    if (effect.isDone === true) this.#read(effect.from, invoked);
    if (effect.isDone !== false) this.#writers[this.numberOf(effect.to)]!++;
  }

  /** Whether an answer depends on this value. A failed cas depends on every value. */
  isSeen(value: string): boolean {
    return this.#hasCas || this.#lastRead[this.numberOf(value)]! > -Infinity;
  }

  neededUntil(state: number): number {
    return this.#writers[state]! > 1 ? -Infinity : this.#lastRead[state]!;
  }

  #read(value: string, invoked: number): void {
    const number = this.numberOf(value);
    this.#lastRead[number] = Math.max(this.#lastRead[number]!, invoked);
  }
}

function valueStep({ invoked, returned }: Call, effect: Effect, values: Values): Step {
  const times = { invoked, returned };
  if (effect.does !== 'cas') {
    const { does, value } = effect;
    const number = values.numberOf(value);
    if (does === 'read') {
      const apply = (state: number): number | null => (state === number ? state : null);
      return { ...times, type: 'read', effect: '', apply };
    }
    const type = values.isSeen(value) ? 'write' : 'unseen';
    return { ...times, type, effect: `write ${number}`, apply: () => number };
  }
  const { isDone } = effect;
  const from = values.numberOf(effect.from);
  const to = values.numberOf(effect.to);
  if (isDone === false) {
    const apply = (state: number): number | null => (state === from ? null : state);
    return { ...times, type: 'read', effect: '', apply };
  }
  const otherwise = (state: number): number | null => (isDone === null ? state : null);
  return {
    ...times,
    type: 'update',
    effect: `cas ${from} ${to} ${isDone}`,
    apply: (state) => (state === from ? to : otherwise(state)),
  };
}
