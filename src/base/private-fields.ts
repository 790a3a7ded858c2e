/** No comparison sees private fields, so two objects that differ only in them would count as equal. */
import { getOrInsert } from './collections.js';

/** A private name that is not called as a method. */
const FIELD = /\bthis\.#[\w$]+(?![\w$(])/;
const known = new Map<object, boolean>();

export function hasPrivateFields(value: object): boolean {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return false;
  return getOrInsert(
    known,
    prototype,
    () => FIELD.test(String(prototype.constructor)) || hasPrivateFields(prototype),
  );
}
