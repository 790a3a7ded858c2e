/** Finds states that look equal only because deep equality cannot see their content, or it is NaN. */
import { types } from 'node:util';
import { ruleError } from '../../base/errors.js';
import { hasPrivateFields } from '../../base/private-fields.js';
import type { Equals } from './state-differences.js';

export function privateFieldsError(): Error {
  return ruleError('fold', 'private fields cannot be copied or compared; use public ones');
}

/** The same equality. Errors: usage, where it would return true without having seen everything. */
export function refusingHiddenContent(equals: Equals): Equals {
  return (actual, expected) => {
    if (!equals(actual, expected)) return false;
    for (const value of valuesIn(expected)) if (isContainer(value)) checkVisible(value);
    return true;
  };
}

/** Whether the state has a value that arithmetic on a missing field gives: NaN, or an invalid date. */
export function hasNaN(state: unknown): boolean {
  return [...valuesIn(state)].some((value) =>
    types.isFloat64Array(value) || types.isFloat32Array(value)
      ? value.includes(NaN)
      : Number.isNaN(types.isDate(value) ? value.getTime() : value),
  );
}

/** The state and everything in it. */
function valuesIn(state: unknown): Set<unknown> {
  // A set's iterator also visits the values that are added on the way.
  const values = new Set([state]);
  for (const value of values) {
    if (!isContainer(value)) continue;
    const inner = types.isMap(value) || types.isSet(value) ? [...value.entries()].flat() : [];
    for (const each of [...inner, ...Object.values<unknown>({ ...value })]) values.add(each);
  }
  return values;
}

function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}

function checkVisible(value: object): void {
  if (types.isPromise(value) || types.isWeakMap(value) || types.isWeakSet(value))
    throw ruleError('fold', `a ${value.constructor.name} in the state cannot be compared`);
  // Deep equality knows built-in classes, such as URL.
  const isOrdinary = Object.prototype.toString.call(value) === '[object Object]';
  if (isOrdinary && hasPrivateFields(value)) throw privateFieldsError();
}
