/** Reads JSON from outside. A value of another type reads as an empty one. */

export type Json = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function objectOf(value: unknown): Json {
  return isObject(value) ? value : {};
}

/** Adds fields to a mapping. Any other given value stays, so that its schema refuses it. */
export function merged(value: unknown, fields: object): unknown {
  return value === undefined || value === null || isObject(value) ? { ...value, ...fields } : value;
}

export function listOf(value: unknown): readonly Json[] {
  return Array.isArray(value) ? value.filter(isObject) : [];
}

export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

export function numberOf(value: unknown): number {
  return typeof value === 'number' ? value : 0;
}
