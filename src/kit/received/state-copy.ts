/** Copies the state of a fold. Unlike `structuredClone`, the copy keeps classes and functions. */
import { types } from 'node:util';

/** Built-in objects whose content is not in their properties, such as a URL, are shared. */
export function copyState<State>(state: State): State {
  const copies = new Map<object, object>();
  const copyOf = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Buffer.isBuffer(value)) return Buffer.from(value);
    if (types.isDate(value) || types.isArrayBuffer(value) || ArrayBuffer.isView(value)) {
      return Object.setPrototypeOf(structuredClone(value), Reflect.getPrototypeOf(value));
    }
    if (copies.has(value)) return copies.get(value);
    const copy = emptyLike(value);
    if (copy === null) return value;
    copies.set(value, copy);
    if (types.isMap(value) && types.isMap(copy)) {
      for (const [key, each] of value) copy.set(copyOf(key), copyOf(each));
    } else if (types.isSet(value) && types.isSet(copy)) {
      for (const each of value) copy.add(copyOf(each));
    }
    for (const key of Reflect.ownKeys(value)) {
      const property = Reflect.getOwnPropertyDescriptor(value, key)!;
      // The copy of a frozen state can be changed.
      const data = 'value' in property ? { value: copyOf(property.value), writable: true } : {};
      Reflect.defineProperty(copy, key, { ...property, ...data, configurable: true });
    }
    return Object.setPrototypeOf(copy, Reflect.getPrototypeOf(value));
  };
  return copyOf(state) as State;
}

function emptyLike(value: object): object | null {
  if (Array.isArray(value)) return new Array<unknown>(value.length);
  if (types.isMap(value)) return new Map();
  if (types.isSet(value)) return new Set();
  return Object.prototype.toString.call(value) === '[object Object]' ? {} : null;
}
