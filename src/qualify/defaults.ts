/**
 * The values that two versions choose for the same configuration. Each may be right for its version, so a
 * change decides nothing, but a stream that is created after the upgrade behaves differently.
 */
import { groupBy } from '../base/collections.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { duration } from '../base/text.js';
import { DURATION_KEYS } from '../nats/jetstream/config-keys.js';
import { namesText } from './untested.js';

const DURATIONS: readonly string[] = [
  ...DURATION_KEYS,
  'ack_wait',
  'inactive_threshold',
  'consumer_limits.inactive_threshold',
  'max_expires',
];

/** A stream or a consumer, as the servers confirmed its creation. */
export interface Created {
  readonly stream: string;
  readonly consumer: string | null;
  /** All that the scenario gave for it, as JSON. */
  readonly request: string;
  readonly answer: Json;
}

/** Null: it is not set. */
type Value = string | number | boolean | null;

export interface ChangedDefault extends Pick<Created, 'stream' | 'consumer'> {
  readonly key: string;
  readonly old: Value;
  readonly new: Value;
}

/** Of the plain values that both versions report, and of the limits that only one has. */
export function changedDefaults(
  old: readonly Created[],
  next: readonly Created[],
): ChangedDefault[] {
  const answers = new Map(old.map(({ request, answer }) => [request, flattened(answer)]));
  const changes = next.flatMap(({ stream, consumer, request, answer: nested }) => {
    const [earlier, answer] = [answers.get(request), flattened(nested)];
    return Object.keys(earlier ? { ...earlier, ...answer } : {}).flatMap((key) => {
      const [before = null, value = null] = [earlier![key], answer[key]];
      // Each run has its own.
      if (key === 'deliver_subject' || !isValue(before) || !isValue(value)) return [];
      // Servers leave out a limit that is off, and a version a feature that it lacks.
      const isKnown = (before !== null && value !== null) || numberOf(before ?? value) > 0;
      return before === value || !isKnown ? [] : { stream, consumer, key, old: before, new: value };
    });
  });
  return [...new Map(changes.map((each) => [JSON.stringify(each), each])).values()];
}

/** `changed default: duplicate_window from 2 min 0 s to 10 s, in ORDERS`. */
export function defaultLines(changes: readonly ChangedDefault[]): string[] {
  const textOf = ({ key, old, new: next }: ChangedDefault): string =>
    `${plain(key)} from ${valueText(key, old)} to ${valueText(key, next)}`;
  return Array.from(groupBy(changes, textOf), ([text, alike]) => {
    const names = alike.map(({ stream, consumer }) =>
      consumer === null ? stream : `${consumer} of ${stream}`,
    );
    return `changed default: ${text}, in ${namesText(names)}`;
  });
}

function flattened(answer: Json): Json {
  const limits = Object.entries(objectOf(answer['consumer_limits']));
  return {
    ...answer,
    ...Object.fromEntries(limits.map(([key, value]) => [`consumer_limits.${key}`, value])),
  };
}

function isValue(value: unknown): value is Value {
  return value === null || ['string', 'number', 'boolean'].includes(typeof value);
}

function valueText(key: string, value: Value): string {
  const isDuration = DURATIONS.includes(key) && typeof value === 'number' && value > 0;
  return isDuration ? duration(value / 1e6, 0) : plain(String(value ?? 'none'));
}
