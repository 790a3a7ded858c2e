/** Finds what a stream holds although its limits should have removed or refused it. */
import { getOrInsert, maxOf, sumOf } from '../base/collections.js';
import { numberOf, type Json } from '../base/json.js';
import { counted } from '../base/text.js';
import { refusingLimits } from './config.js';
import type { Published } from './ledger.js';
import { EXPIRY_GRACE_MS, RECORD_BYTES, type LimitPeriod } from './limits.js';
import type { Copy } from './losses.js';
import type { Obstacle } from './symptoms.js';

export interface Rules {
  /** The configurations that the stream may have had while it was read. */
  readonly configs: readonly Json[];
  /** All that it had. Empty for a copy, because nobody knows when a message came to it. */
  readonly periods: readonly LimitPeriod[];
  readonly subjectOf: (message: Published) => string | null;
  readonly storedMs: ReadonlyMap<Published, number>;
  /** When the reading began. */
  readonly readMs: number;
}

/** Returns how many of the messages, which one copy held at the same time, exceed a limit. */
type Measure = (messages: readonly Published[], limit: number, rules: Rules) => number;

const MEASURES = {
  max_msgs: ({ length }, limit) => length - limit,
  max_msgs_per_subject(messages, limit, { subjectOf }) {
    const subjects = new Map<string | null, Published[]>();
    for (const message of messages)
      getOrInsert(subjects, subjectOf(message), () => []).push(message);
    return sumOf([...subjects.values()], ({ length }) => Math.max(0, length - limit));
  },
  max_bytes(messages, limit, { subjectOf }) {
    let bytes = 0;
    return messages.filter((message) => {
      bytes += message.size + Buffer.byteLength(subjectOf(message) ?? '') + RECORD_BYTES.memory;
      return bytes > limit;
    }).length;
  },
  // The messages of a workload can have a time of their own.
  max_age: (messages, limitNs, { storedMs, readMs }) =>
    messages.filter(
      (message) =>
        message.headerBytes === undefined &&
        (storedMs.get(message) ?? Infinity) + limitNs / 1e6 + EXPIRY_GRACE_MS < readMs,
    ).length,
  max_msg_size: (messages, limit) => messages.filter(({ size }) => size > limit).length,
} satisfies Record<string, Measure>;

type Limit = keyof typeof MEASURES;

const REMOVING: readonly Limit[] = ['max_msgs', 'max_msgs_per_subject', 'max_bytes', 'max_age'];

export function excessIn(copies: readonly Copy[], rules: Rules): Obstacle[] {
  const earlier = rules.periods.slice(0, -1).map(({ facts }) => facts.config);
  const liftedMs = rules.periods.at(-1)?.fromMs ?? 0;
  const lifts = [...refusingLimits(earlier.at(-1) ?? {}).values()];
  const lifted = lifts.flatMap(Object.keys).filter((key): key is Limit => key in MEASURES);
  return copies.flatMap(({ server, held }) => {
    const all = [...held.values()].filter((message) => message !== null);
    // What it took before its limits were lifted, and still holds, had to fit them.
    const taken = all.filter(({ acknowledgedMs = Infinity }) => acknowledgedMs < liftedMs);
    const cases = [
      ...REMOVING.map((key) => ({ key, messages: all, configs: rules.configs })),
      ...lifted.map((key) => ({ key, messages: taken, configs: earlier })),
    ];
    return cases.flatMap(({ key, messages, configs }): Obstacle[] => {
      const limit = maxOf(configs.map((each) => Math.max(0, numberOf(each[key])) || Infinity));
      const amount = MEASURES[key](messages, limit, rules);
      if (amount <= 0) return [];
      const text = `${server} holds ${counted(amount, 'message')} beyond its ${key}`;
      return [{ symptom: 'lingering', amount, parts: [key], text }];
    });
  });
}
