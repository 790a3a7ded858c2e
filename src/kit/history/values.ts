/**
 * Objects that hold one value, as the search sees them. Two facts keep the search small:
 *
 * - Values that no operation reads or expects cannot be told apart, so they are one state, and
 *   their writes can stand for each other.
 * - If a value was read and only one operation writes it, that operation took effect before the
 *   read returned, even if it got no response itself.
 */
import { getOrInsert } from '../../base/collections.js';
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
      /** Null: no response came. */
      readonly isDone: boolean | null;
    };

/** The state of all values that no operation reads or expects. */
const UNSEEN = 0;

interface Value {
  readonly text: string | null;
  state: number;
  /** How many operations can have written it. Being the initial value counts as one. */
  writers: number;
  /** Of the calls that found this value: when the first one returned, and the last one began. */
  firstFound: number;
  lastFound: number;
}

/** An object that holds one value: `initial` before its first write. */
export function valueModel(initial: string, effectOf: (call: Call) => Effect): Model {
  return (calls, probed) => {
    // A read without a response changes nothing and shows nothing.
    const effects = calls
      .map((call) => ({ call, effect: effectOf(call) }))
      .filter(({ call, effect }) => effect.does !== 'read' || isAnswered(call));
    const values = new Values(probed !== undefined);
    const first = values.distinguish(initial);
    first.writers++;
    for (const { call, effect } of effects) values.record(call, effect);
    for (const effect of probed?.map(effectOf) ?? [])
      values.distinguish(effect.does === 'cas' ? effect.to : effect.value);
    return {
      steps: effects
        .map(({ call, effect }) => values.stepOf(call, effect))
        .filter(({ type, returned }) => type !== 'unseen' || returned !== Infinity),
      initial: first.state,
      neededUntil: (state) => values.neededUntil(state),
      stateText: (state) => values.byState[state]!.text,
    };
  };
}

class Values {
  readonly byState = [newValue(null)];
  readonly #byText = new Map<string, Value>();
  /** A compare-and-set that failed is explained by any other value, even by an unseen one. */
  #unseenMatters: boolean;

  constructor(unseenMatters: boolean) {
    this.#unseenMatters = unseenMatters;
  }

  /** Gives a value its own state. */
  distinguish(text: string): Value {
    const value = this.#valueOf(text);
    if (value.state === UNSEEN) value.state = this.byState.push(value) - 1;
    return value;
  }

  record(call: Call, effect: Effect): void {
    if (effect.does === 'write') this.#valueOf(effect.value).writers++;
    if (effect.does === 'read') this.#recordFound(effect.value, call);
    if (effect.does !== 'cas') return;
    this.distinguish(effect.from);
    if (effect.isDone === true) this.#recordFound(effect.from, call);
    if (effect.isDone === false) this.#unseenMatters = true;
    else this.#valueOf(effect.to).writers++;
  }

  neededUntil(state: number): number {
    const { writers, lastFound } = this.byState[state]!;
    return writers > 1 ? -Infinity : lastFound;
  }

  stepOf(call: Call, effect: Effect): Step {
    const { invoked } = call;
    if (effect.does === 'read') {
      const found = this.#valueOf(effect.value).state;
      return readStep(call, (state) => (state === found ? state : null));
    }
    if (effect.does !== 'cas') {
      const value = this.#valueOf(effect.value);
      const to = value.state;
      const type = to === UNSEEN && !this.#unseenMatters ? 'unseen' : 'write';
      return {
        invoked,
        returned: writtenBy(call, value),
        type,
        effect: `write ${to}`,
        apply: () => to,
      };
    }
    const from = this.#valueOf(effect.from).state;
    if (effect.isDone === false) return readStep(call, (state) => (state === from ? null : state));
    const value = this.#valueOf(effect.to);
    const to = value.state;
    // Without a response it may also have failed, which is the same as never taking effect.
    const apply: Step['apply'] = (state) => (state === from ? to : null);
    return {
      invoked,
      returned: writtenBy(call, value),
      type: 'update',
      effect: `cas ${from} ${to}`,
      apply,
    };
  }

  #valueOf(text: string): Value {
    return getOrInsert(this.#byText, text, () => newValue(text));
  }

  #recordFound(text: string, { invoked, returned }: Call): void {
    const value = this.distinguish(text);
    value.firstFound = Math.min(value.firstFound, returned);
    value.lastFound = Math.max(value.lastFound, invoked);
  }
}

function newValue(text: string | null): Value {
  return { text, state: UNSEEN, writers: 0, firstFound: Infinity, lastFound: -Infinity };
}

function readStep({ invoked, returned }: Call, apply: Step['apply']): Step {
  return { invoked, returned, type: 'read', effect: '', apply };
}

/** The latest time at which this call can have written the value. */
function writtenBy({ invoked, returned }: Call, { writers, firstFound }: Value): number {
  return writers === 1 ? Math.max(invoked, Math.min(returned, firstFound)) : returned;
}
