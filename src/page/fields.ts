/** Fields of an event from a file. A field of another type reads as if it were missing. */
import { isObject, type Json } from '../base/json.js';
export type Fields = Json;

export function textOf(fields: Fields, name: string): string {
  const value = fields[name];
  return typeof value === 'string' ? value : '';
}

/** NaN when it is not a number. */
export function numberOf(fields: Fields, name: string): number {
  const value = fields[name];
  return typeof value === 'number' ? value : Number.NaN;
}

export function numberOrNull(fields: Fields, name: string): number | null {
  const value = numberOf(fields, name);
  return Number.isFinite(value) ? value : null;
}

export function fieldsOf(fields: Fields, name: string): Fields {
  const value = fields[name];
  return isObject(value) ? value : {};
}

export function listOf(fields: Fields, name: string): readonly Fields[] {
  const value = fields[name];
  return Array.isArray(value) ? value.filter(isObject) : [];
}
