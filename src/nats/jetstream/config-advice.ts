/**
 * Suggests a correction for a configuration that a server has refused. The server's own error
 * often names a Go type instead of the key. Nothing is refused here: a newer server may know more keys.
 */
import type { Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { goDurationMs } from '../../base/units.js';
import { meant } from '../../io/usage-errors.js';
import { DURATION_KEYS, OTHER_KEYS, WORD_KEYS } from './config-keys.js';

const KEYS: readonly string[] = [...Object.keys(WORD_KEYS), ...DURATION_KEYS, ...OTHER_KEYS];
/** Servers take no shorter duration in a stream's configuration. */
const DURATION_NS_MIN = 100e6;

/** Null: nothing in the stream's configuration is a known mistake. */
export function adviceOn(config: Json): string | null {
  const advice = Object.entries(config).flatMap(([key, value]) => adviceOnKey(key, value) ?? []);
  return advice.length === 0 ? null : advice.join(', and ');
}

/** @param value  what stands in place of a number of nanoseconds */
export function nanosecondsAdvice(value: unknown): string {
  const ms = typeof value === 'string' ? goDurationMs(value) : null;
  const example =
    ms === null ? '1000000000 for 1s' : `${Math.round(ms * 1e6)} for ${plain(String(value))}`;
  return `write nanoseconds, such as ${example}`;
}

function adviceOnKey(key: string, value: unknown): string | null {
  if (value === null || value === undefined) return null;
  if (DURATION_KEYS.some((each) => each === key)) {
    const fits = typeof value === 'number' && (value <= 0 || value >= DURATION_NS_MIN);
    return fits ? null : `for ${key} ${nanosecondsAdvice(value)}`;
  }
  const [, words] = Object.entries(WORD_KEYS).find(([each]) => each === key) ?? [];
  if (words !== undefined) {
    const fits = words.some((word) => word === value);
    return fits ? null : `for ${key} write one of ${words.filter(Boolean).join(', ')}`;
  }
  if (KEYS.includes(key)) return null;
  const known = KEYS.find((each) => each.endsWith(`_${key}`)) ?? meant(key, KEYS);
  return known === undefined ? null : `did you mean ${known}?`;
}
