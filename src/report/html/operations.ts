/** The calls on a service. If there are too many to draw, neighbours of one state become one. */
import { textOf, type Json } from '../../base/json.js';
import type { TimeAxis } from './buckets.js';
import { numberOf, numberOrNull } from './fields.js';
import type { Operations } from './types.js';

/** Drawn one by one. */
const ALONE_MAX = 4_000;
/** This many wrong responses, and calls that contradict them, are never merged. */
const MARKED_MAX = 100;

export class OperationBars {
  readonly #axis: TimeAxis;
  readonly #marked: Operations[] = [];
  #all: Operations[] = [];

  constructor(axis: TimeAxis) {
    this.#axis = axis;
  }

  add(fromMs: number, event: Json): void {
    const tookMs = numberOrNull(event, 'tookMs');
    const answered = tookMs === null ? 'unanswered' : 'answered';
    const excluding = event['excludesWrong'] === true ? 'excluding' : answered;
    const state = event['isWrong'] === true ? 'wrong' : excluding;
    const toMs = tookMs === null ? null : fromMs + numberOf(event, 'tookMs');
    const [key, text] = [textOf(event['key']), textOf(event['text'])];
    const isKept = state !== answered && this.#marked.length < MARKED_MAX;
    (isKept ? this.#marked : this.#all).push({ fromMs, toMs, state, key, text, count: 1 });
    if (this.#all.length > 2 * ALONE_MAX) this.#merge();
  }

  all(originMs: number): Operations[] {
    if (this.#all.length > ALONE_MAX) this.#merge();
    return [...this.#all, ...this.#marked].map((one) => ({
      ...one,
      fromMs: one.fromMs - originMs,
      toMs: one.toMs === null ? null : one.toMs - originMs,
    }));
  }

  #merge(): void {
    for (let widthMs = this.#axis.widthMs; this.#all.length > ALONE_MAX; widthMs *= 2) {
      const merged = new Map<string, Operations>();
      for (const one of this.#all) {
        const key = `${Math.floor(one.fromMs / widthMs)} ${one.state}`;
        const before = merged.get(key);
        merged.set(key, before === undefined ? one : joined(before, one));
      }
      this.#all = [...merged.values()];
    }
  }
}

function joined(earlier: Operations, later: Operations): Operations {
  const toMs =
    earlier.toMs === null || later.toMs === null ? null : Math.max(earlier.toMs, later.toMs);
  return { ...earlier, toMs, count: earlier.count + later.count };
}
