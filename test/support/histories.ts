/** Short ways to write a history, and the slow and obvious way to check one. */
import { createPrng } from '../../src/base/prng.js';
import type { Operation, OperationKind } from '../../src/kit/history/operation.js';

/** `[invoked, returned, kind, value, answer]` of one key. */
type Row = readonly [number, number | null, OperationKind, unknown?, unknown?];

export function history(rows: readonly Row[], key = 'a'): Operation[] {
  return rows.map(([invoked, returned, kind, value, answer]) => {
    return { key, invoked, returned, kind, value, answer };
  });
}

/** What an operation leaves of a state, or null if its answer is wrong there. */
export type Apply = (state: number, operation: Operation) => number | null;

/** Tries every order of every choice of the operations without an answer. */
export function isExplained(all: readonly Operation[], state: number, apply: Apply): boolean {
  const isAnswered = ({ returned }: Operation): boolean => typeof returned === 'number';
  if (!all.some(isAnswered)) return true;
  const firstReturn = Math.min(...all.filter(isAnswered).map(({ returned }) => returned!));
  return all.some((operation) => {
    if (operation.invoked > firstReturn) return false;
    const after = apply(state, operation);
    const others = all.filter((other) => other !== operation);
    return after !== null && isExplained(others, after, apply);
  });
}

/** Concurrent operations whose answers are drawn, so that some can be explained and some cannot. */
export function drawHistory(
  seed: number,
  draw: (prng: ReturnType<typeof createPrng>) => Pick<Operation, 'kind' | 'value' | 'answer'>,
): Operation[] {
  const prng = createPrng(seed);
  return Array.from({ length: prng.between('operations', 2, 7) }, () => {
    const invoked = prng.below('invoked', 12);
    const returned = prng.chance('unanswered', 1, 6) ? null : invoked + prng.below('took', 6);
    return { key: 'a', invoked, returned, ...draw(prng) };
  });
}
