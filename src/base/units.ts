/**
 * Parses and prints numbers with units as users write them. A missing unit is an error and is never
 * guessed. A number that lockstep could not store exactly is an error as well.
 */
import { usageError } from './errors.js';
import {
  GROUPED,
  meantNumber,
  NUMBER,
  numberOf,
  refuseTwoReadings,
  WHOLE,
} from './parse-number.js';

const DURATION_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
/** Both Unicode characters for micro are accepted. */
const FINE_MS: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, µs: 1e-3, μs: 1e-3 };
const SIZE_BYTES: Readonly<Record<string, number>> = {
  B: 1,
  KiB: 1_024,
  MiB: 1_048_576,
  GiB: 1_073_741_824,
};
/** 500h, below the 2^31-1 ms that a timer supports: a longer timer would fire at once. */
const DURATION_MS_MAX = 1_800_000_000;

/** Spaces that people and word processors put between a number and its unit. */
const SPACE = '[ \\u00a0\\u202f]?';
const DURATION_PART = `${NUMBER}${SPACE}(?:[nNuUµμmM]?[sS]|[mMhH])`;
/**
 * Patterns for complete texts, valid in any regex engine, because the JSON Schema of scenarios uses
 * them too.
 */
export const WRITTEN = {
  count: `(?!${GROUPED}(?:$|[.][.]))${WHOLE}`,
  duration: `${DURATION_PART}(?:${SPACE}${DURATION_PART})*`,
  size: `(?!${GROUPED}(?![0-9eE]))${NUMBER}${SPACE}(?:[kKmMgG][iI][bB]|[bB])?`,
  chance: '(?:0*[.][0-9]+|0+|0*1(?:[.]0+)?)',
  factor: '(?:[0-9]+(?:[.][0-9]+)?|[.][0-9]+)',
} as const;

const [COUNT, DURATION, SIZE, CHANCE, FACTOR] = (
  ['count', 'duration', 'size', 'chance', 'factor'] as const
).map((kind) => new RegExp(`^${WRITTEN[kind]}$`)) as [RegExp, RegExp, RegExp, RegExp, RegExp];
const DURATION_PARTS = new RegExp(`(${NUMBER})${SPACE}([a-zµμ]+)`, 'gi');

/** `1m30s`, `500us`, `1.5s`, in Go's format -> milliseconds; null: not a duration. */
function durationMs(text: string): number | null {
  if (!DURATION.test(text)) return null;
  let ms = 0;
  for (const [, value, written] of text.matchAll(DURATION_PARTS)) {
    const unit = written!.toLowerCase();
    ms += numberOf(value!) * (DURATION_MS[unit] ?? FINE_MS[unit]!);
  }
  return ms;
}

/** As `durationMs`, but only in the units that a server reads. */
export function goDurationMs(text: string): number | null {
  return /^[\d.nuµmsh]+$/.test(text) ? durationMs(text) : null;
}

/** `250ms`, `1m30s`, `1.5s` -> milliseconds, rounded to whole microseconds. */
export function parseDuration(where: string, text: unknown): number {
  const ms = typeof text === 'string' ? durationMs(text) : null;
  if (ms === null) {
    refuseTwoReadings(where, text, ',');
    const expected = `a duration with its unit, such as 250ms or 2s${meantNumber(text)}`;
    throw usageError(where, text, expected);
  }
  if (ms > DURATION_MS_MAX) throw usageError(where, text, 'a duration of at most 500h');
  return Math.round(ms * 1_000) / 1_000;
}

/** Same as parseDuration, but refuses zero. */
export function parsePositiveDuration(where: string, text: unknown): number {
  const ms = parseDuration(where, text);
  if (ms > 0) return ms;
  throw usageError(where, text, 'a duration above zero');
}

/** Parses `20ms`, or a range such as `20ms..50ms`, into milliseconds. */
export function parseDurations(
  where: string,
  text: string,
): { readonly minMs: number; readonly maxMs: number } {
  const [min = '', max = min, ...more] = text.split('..');
  const minMs = parseDuration(where, min);
  const maxMs = parseDuration(where, max);
  if (more.length === 0 && minMs <= maxMs) return { minMs, maxMs };
  throw usageError(where, text, 'a duration, or a range such as 20ms..50ms');
}

/** `0.02` -> parts per million. */
export function parseChance(where: string, value: unknown): number {
  if (typeof value === 'number' ? value >= 0 && value <= 1 : CHANCE.test(String(value))) {
    return Math.round(Number(value) * 1_000_000);
  }
  const percent = /^(\d+(?:\.\d+)?)%$/.exec(String(value))?.[1];
  const meant = percent === undefined ? meantNumber(value) : `; did you mean ${+percent / 100}?`;
  throw usageError(where, value, `a probability from 0 to 1${meant}`);
}

/** `1.5` -> a number within the bounds, rounded to thousandths. */
export function parseFactor(
  where: string,
  value: unknown,
  { min, max }: { readonly min: number; readonly max: number },
): number {
  const factor = typeof value === 'number' || FACTOR.test(String(value)) ? Number(value) : NaN;
  if (factor >= min && factor <= max) return Math.round(factor * 1_000) / 1_000;
  refuseTwoReadings(where, value, ',');
  throw usageError(
    where,
    value,
    `a factor from ${min} to ${max}, such as 1.5${meantNumber(value)}`,
  );
}

/** Milliseconds -> the shortest text that parseDuration reads as the same value. */
export function formatDuration(ms: number): string {
  return withUnit(ms, DURATION_MS, 'ms');
}

/** `128`, `128B`, `64KiB`, `1MiB` -> bytes. */
export function parseSize(where: string, text: unknown): number {
  refuseTwoReadings(where, text, '.,');
  const written = String(text);
  const [, value = '', unit = ''] = /^(.*?)[ \u00a0\u202f]?([a-z]*)$/i.exec(written) ?? [];
  const bytes = SIZE.test(written) ? numberOf(value) * bytesOf(unit) : NaN;
  if (Number.isSafeInteger(bytes)) return bytes;
  const prefix = /[0-9][ \u00a0\u202f]?([kmg])b?$/i.exec(written)?.[1]?.toUpperCase();
  const meaning = prefix === 'K' ? '1000 or 1024 bytes' : 'a power of 1000 or of 1024';
  const hint = prefix === undefined ? meantNumber(text) : `; ${prefix}B may mean ${meaning}`;
  throw usageError(where, text, `a size in bytes, such as 128 or 64KiB${hint}`);
}

function bytesOf(unit: string): number {
  const known = Object.keys(SIZE_BYTES).find((name) => name.toLowerCase() === unit.toLowerCase());
  return SIZE_BYTES[known ?? 'B']!;
}

/** Bytes -> the shortest text that parseSize reads as the same value. */
export function formatSize(bytes: number): string {
  return withUnit(bytes, SIZE_BYTES, 'B');
}

/** `100000`, `1e6`, `100_000` -> a whole number from min to max. */
export function parseCount(
  where: string,
  text: unknown,
  { min, max = Number.MAX_SAFE_INTEGER }: { readonly min: number; readonly max?: number },
): number {
  refuseTwoReadings(where, text, '.,');
  const written = String(text);
  const value = COUNT.test(written) ? numberOf(written) : NaN;
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  const upTo = max === Number.MAX_SAFE_INTEGER ? '2^53-1' : String(max);
  throw usageError(where, text, `a whole number from ${min} to ${upTo}${meantNumber(text)}`);
}

/** Messages per second, a whole number. If it is not given: null, as fast as the window allows. */
export function parseRate(where: string, rate: unknown): number | null {
  return rate === undefined ? null : parseCount(where, rate, { min: 1, max: 1e9 });
}

/** Uses the largest unit that gives a whole number. */
function withUnit(value: number, units: Readonly<Record<string, number>>, least: string): string {
  const fitting = Object.entries(units).filter(([, worth]) => value > 0 && value % worth === 0);
  const [unit, worth] = fitting.at(-1) ?? [least, 1];
  return `${value / worth}${unit}`;
}
