/** Numbers of an event from a file. A field of another type reads as if it were missing. */
import type { Json } from '../../base/json.js';

/** NaN when it is not a number. */
export function numberOf(fields: Json, name: string): number {
  const value = fields[name];
  return typeof value === 'number' ? value : Number.NaN;
}

export function numberOrNull(fields: Json, name: string): number | null {
  const value = numberOf(fields, name);
  return Number.isFinite(value) ? value : null;
}
