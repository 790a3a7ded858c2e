/** Finds what a stream holds although its limits should have removed or refused it. */
import { ttlMs } from '../verify/retention.js';
import { maxOf, minOf, sumOf } from '../base/collections.js';
import type { Json } from '../base/json.js';
import { counted } from '../base/text.js';
import { isInMemory, limitOf, refusingLimits } from './config.js';
import { bytesOf, hasTtl, sizeAsSent, TTL_HEADER, type Published } from './ledger.js';
import {
  appliedFromMs,
  CLOCK_SLACK_MS,
  configsIn,
  EXPIRY_GRACE_MS,
  RECORD_BYTES,
  type LimitPeriod,
} from './limits.js';
import type { Copy } from './losses.js';
import type { ReportedCopy } from './misreports.js';
import type { Sighting, Sightings } from './sightings.js';
import { proven, type Obstacle } from './symptoms.js';

/** Less than the headers of a delete marker take. */
const MARKER_BYTES_MIN = 50;

export interface Rules {
  /** The configurations that the stream may have had while it was read. */
  readonly configs: readonly Json[];
  /** All that it had. Empty for a copy, because nobody knows when a message came to it. */
  readonly periods: readonly LimitPeriod[];
  readonly subjectOf: (message: Published) => string | null;
  /** Of the messages as they were read, with the headers of their workloads and sources. */
  readonly sizes?: ReadonlyMap<Published, number>;
  /** How many messages were sent on each subject. */
  readonly counts: ReadonlyMap<string | null, number>;
  readonly sightings: Sightings;
  /** When the reading began. */
  readonly readMs: number;
}

/** What one copy held at the same time. */
interface Holding extends Pick<Rules, 'subjectOf' | 'sizes' | 'readMs'> {
  readonly held: ReadonlyMap<number, Published>;
  /** The subjects of its delete markers. */
  readonly marked: readonly string[];
  readonly seen: readonly Sighting[];
  /** What its store adds to each message. */
  readonly recordBytes: number;
}

/** Returns how many of its messages exceed a limit. */
type Measure = (holding: Holding, limit: number) => number;

const MEASURES = {
  max_msgs: ({ held, marked }, limit) => held.size + marked.length - limit,
  max_msgs_per_subject({ held, marked, subjectOf }, limit) {
    const counts = new Map<string | null, number>();
    for (const subject of [...Array.from(held.values(), subjectOf), ...marked])
      counts.set(subject, (counts.get(subject) ?? 0) + 1);
    return sumOf([...counts.values()], (count) => Math.max(0, count - limit));
  },
  max_bytes({ held, marked, subjectOf, sizes, recordBytes }, limit) {
    let bytes = marked.length * (recordBytes + MARKER_BYTES_MIN);
    return [...held.values()].filter((message) => {
      const size = sizes?.get(message) ?? message.size;
      const subject = subjectOf(message) ?? '';
      // A file also has the length of the headers. Those of a workload are only estimated.
      const isExact = recordBytes === RECORD_BYTES.file && message.headerBytes === undefined;
      bytes +=
        recordBytes +
        Math.max(size + Buffer.byteLength(subject), isExact ? bytesOf(message, subject) : 0);
      return bytes > limit;
    }).length;
  },
  max_age: ({ held, seen, readMs }, limitNs) =>
    heldSince(readMs - limitNs / 1e6 - EXPIRY_GRACE_MS, held, seen).length,
} satisfies Record<string, Measure>;

type Limit = keyof typeof MEASURES;

const REMOVING = Object.keys(MEASURES) as Limit[];

/**
 * The sequences that a copy had before a time. One that catches up may count their age from then on.
 * Upstream: filestore.go, startAgeChk.
 */
export function heldSince(
  sinceMs: number,
  held: Copy['held'],
  seen: readonly Sighting[],
): number[] {
  const from = seen.findLastIndex(({ atMs }) => atMs < sinceMs);
  const last = from < 0 ? 0 : minOf(seen.slice(from).map((each) => each.last));
  // A message with a time to live has a check of its own.
  return [...held].flatMap(([seq, each]) => (seq <= last && each && !hasTtl(each) ? seq : []));
}

export function excessIn(
  copies: readonly (Copy & Partial<Pick<ReportedCopy, 'markers' | 'bytes'>>)[],
  rules: Rules,
): Obstacle[] {
  // A stream that refuses messages keeps those that it took under a higher limit, unless that is of each subject.
  const refusing = rules.configs.flatMap(refusingKeys);
  const removing = REMOVING.filter(
    (key) => key === 'max_msgs_per_subject' || !refusing.includes(key),
  );
  const isLifted = refusing.length === 0;
  const lastRefusing = rules.periods.findLastIndex(
    ({ facts }) => refusingKeys(facts.config).length > 0,
  );
  const periods = isLifted ? rules.periods.slice(0, lastRefusing + 1) : rules.periods;
  const admitting = refusingKeys(periods.at(-1)?.facts.config ?? {});
  const liftedMs = isLifted ? (rules.periods[lastRefusing + 1]?.fromMs ?? 0) : rules.readMs;
  const recordBytes = RECORD_BYTES[rules.configs.some(isInMemory) ? 'memory' : 'file'];
  const bounding = refusing.includes('max_bytes')
    ? rules.periods.map(({ facts }) => facts.config)
    : rules.configs;
  const bytesMax =
    bounding.length === 0 ? Infinity : maxOf(bounding.map((each) => limitOf(each, 'max_bytes')));
  return copies.flatMap(({ server, held, markers, bytes = 0 }) => {
    const all = [...held].flatMap(([seq, message]) => (message ? [[seq, message] as const] : []));
    // What it took before its limits were lifted, and still holds, had to fit them.
    const answered = all.filter(([, { acknowledgedMs = Infinity }]) => acknowledgedMs < liftedMs);
    const taken = isLifted ? answered : all;
    const replaces = (message: Published): boolean =>
      mayReplace(
        message,
        configsAt(message, periods),
        rules.counts.get(rules.subjectOf(message)) ?? 0,
      );
    // More can have expired before a message without an answer, so the last with one counts too.
    const lasts = [answered, taken].flatMap((own) => [
      own.findLast(([, each]) => !replaces(each)),
      own.at(-1),
    ]);
    const seen = rules.sightings.get(server) ?? [];
    const excessOf = (
      key: Limit,
      messages: typeof all,
      configs: readonly Json[],
      marked: string[] = [],
    ): number => {
      const limit = maxOf(configs.map((each) => limitOf(each, key)));
      return MEASURES[key]({ ...rules, held: new Map(messages), marked, seen, recordBytes }, limit);
    };
    const admitted = (key: Limit): number[] =>
      lasts
        .filter((last) => last !== undefined)
        .map(([lastSeq, last]) => {
          const messages = taken.filter(
            ([seq, each]) => seq <= lastSeq && !mayHaveExpired(each, last, periods),
          );
          // One of these had to leave room for it, and for all before it.
          const configs = replaces(last)
            ? periods.map(({ facts }) => facts.config)
            : configsAt(last, periods);
          return excessOf(key, messages, configs);
        });
    const found = REMOVING.flatMap((key): Obstacle[] => {
      const kept = removing.includes(key)
        ? excessOf(key, all, rules.configs, [...(markers?.values() ?? [])])
        : 0;
      const amount = maxOf([kept, ...(admitting.includes(key) ? admitted(key) : [])]);
      if (amount <= 0) return [];
      const text = `${server} holds ${counted(amount, 'message')} beyond its ${key}`;
      return [{ symptom: 'lingering', amount, parts: [key], text }];
    });
    // The sizes above leave out some headers, so a small excess shows only in its own count.
    if (bytes <= bytesMax || found.some(({ parts }) => parts.includes('max_bytes'))) return found;
    const text = `${server} reports ${counted(bytes - bytesMax, 'byte')} beyond its max_bytes`;
    return [
      ...found,
      {
        symptom: 'lingering',
        amount: 1,
        parts: ['reported bytes'],
        amounts: { 'reported bytes': bytes - bytesMax },
        text,
      },
    ];
  });
}

/** The messages that it has acknowledged or given back, though every configuration of that time refuses them. */
export function oversized(
  messages: readonly Published[],
  periods: readonly LimitPeriod[],
): Obstacle[] {
  const large = messages.filter((message) => {
    const { seq, wasRead, sentMs, storedMs = Infinity } = message;
    if (seq === null && wasRead !== true) return false;
    // A leader checks the size before it sets the timestamp.
    const { acknowledgedMs: byMs = Math.max(sentMs, storedMs) + CLOCK_SLACK_MS } = message;
    const limits = configsIn(periods, sentMs, byMs).map((each) => limitOf(each, 'max_msg_size'));
    return limits.length > 0 && sizeAsSent(message) > maxOf(limits);
  });
  return proven('lingering', 'max_msg_size', large, (_, amount) => {
    return `it has taken ${counted(amount, 'message')} beyond its max_msg_size`;
  });
}

/** Whether the leader can have had its room for a later message. A replica that catches up removes it later. */
function mayHaveExpired(
  { sentMs, headers }: Published,
  { acknowledgedMs = Date.now() }: Published,
  periods: readonly LimitPeriod[],
): boolean {
  const lifeMs = ttlMs(headers?.[TTL_HEADER] ?? null);
  if (lifeMs !== null) return sentMs + lifeMs <= acknowledgedMs;
  return periods.some(
    (period) =>
      appliedFromMs(period, sentMs + limitOf(period.facts.config, 'max_age') / 1e6) <=
      acknowledgedMs,
  );
}

function refusingKeys(config: Json): Limit[] {
  const keys = [...refusingLimits(config).values()].flatMap(Object.keys);
  return keys.filter((key): key is Limit => key in MEASURES);
}

/**
 * A stream that is over its limits takes a message that replaces another. Upstream: filestore.go, storeRawMsg.
 *
 * @param sent  on its subject, which may also have a delete marker
 */
function mayReplace(message: Published, configs: readonly Json[], sent: number): boolean {
  const pushesOut = (config: Json): boolean =>
    config['discard_new_per_subject'] !== true && sent >= limitOf(config, 'max_msgs_per_subject');
  return message.headers?.['Nats-Rollup'] !== undefined || (sent > 1 && configs.some(pushesOut));
}

function configsAt(
  { sentMs, acknowledgedMs = Infinity }: Published,
  periods: readonly LimitPeriod[],
): Json[] {
  return configsIn(periods, sentMs, acknowledgedMs);
}
