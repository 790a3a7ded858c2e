/** Short ways to write a history. */
import type { Operation, OperationKind } from '../../src/kit/history/operation.js';

/** `[invoked, returned, kind, value, answer]` of one key. */
type Row = readonly [number, number | null, OperationKind, unknown?, unknown?];

export function history(rows: readonly Row[], key = 'a'): Operation[] {
  return rows.map(([invoked, returned, kind, value, answer]) => {
    return { key, invoked, returned, kind, value, answer };
  });
}

/** `[kind, value, answer]` of one client, whose calls all get a response. */
export function sequential(
  calls: readonly (readonly [OperationKind, unknown?, unknown?])[],
): Operation[] {
  return history(calls.map((call, at) => [2 * at, 2 * at + 1, ...call]));
}
