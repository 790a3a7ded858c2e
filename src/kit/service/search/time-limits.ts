/** What time changes before a real redelivery, so that an early one could hide a bug. */
import { numberOf, objectOf } from '../../../base/json.js';
import { duration } from '../../../base/text.js';
import type { JetStreamAdmin } from '../../../nats/jetstream/admin.js';
import { matches } from '../../../verify/selection.js';
import type { Traffic } from '../proxy/traffic.js';
import { DEFAULT_ACK_WAIT_MS, type Wait } from '../records.js';

/** A longer ack wait leaves room for slow handlers, and a test cannot wait for it. */
const EXPIRY_MAX_MS = DEFAULT_ACK_WAIT_MS;
/** A server removes expired messages with a timer. */
const REMOVED_WITHIN_MS = 1_500;

/** A time after which a redelivery has another result than before it. */
interface Limit {
  readonly what: string;
  readonly ms: number;
}

/** @internal */
export interface TimeLimits {
  /** A wait that outlasts one of these is kept whole. */
  readonly limits: readonly Limit[];
  /** Of what the services have stored, such as a lock or the mark of a handled message. */
  readonly expiries: readonly Limit[];
}

/**
 * A stream would drop the repeated publish of an early redelivery, but not that of a real one. And a
 * message may expire before a real one.
 *
 * @param own  the stream of the message
 * @internal
 */
export async function timeLimitsOf(
  own: string,
  traffic: Traffic,
  admin: JetStreamAdmin,
): Promise<TimeLimits> {
  const written = new Set(
    traffic.steps.flatMap(({ kind, stream }) => (kind === 'publishAck' ? stream! : [])),
  );
  const published = new Set(
    traffic.steps.flatMap(({ kind, subject }) => (kind === 'publish' ? subject : [])),
  );
  const found = { limits: [] as Limit[], expiries: [] as Limit[] };
  for (const stream of traffic.subjectsWithIds.size + written.size + published.size === 0
    ? [own]
    : await admin.streamNames()) {
    const config = objectOf((await admin.streamInfo(stream))['config']);
    const { subjects = [] } = config as { subjects?: string[] };
    const age = { what: `the max_age of ${stream}`, ms: numberOf(config['max_age']) / 1e6 };
    if (age.ms > 0 && stream === own) found.limits.unshift(age);
    // A publish need not ask for a response.
    if (age.ms > 0 && (written.has(stream) || takesAny(subjects, published)))
      found.expiries.push(age);
    const ms = numberOf(config['duplicate_window']) / 1e6;
    if (getsIds(stream, subjects, traffic))
      found.limits.push({ what: `the duplicate window of ${stream}`, ms });
  }
  return found;
}

/**
 * Whether a service has published with an id to this stream, which has these subjects.
 *
 * @internal
 */
export function getsIds(stream: string, subjects: readonly string[], traffic: Traffic): boolean {
  return traffic.streamsWithIds.has(stream) || takesAny(subjects, traffic.subjectsWithIds.keys());
}

function takesAny(patterns: readonly string[], subjects: Iterable<string>): boolean {
  return [...subjects].some((subject) => patterns.some((pattern) => matches(pattern, subject)));
}

/**
 * Null: the wait may be shortened. A long ack wait allows for slow handlers. But with a delay that is
 * longer than a test waits, the service itself has put the message off.
 *
 * @internal
 */
export function whyWait(
  consumer: string,
  { cause, ms }: Wait,
  limits: readonly Limit[],
  withinMs: number,
): string | null {
  const isPutOff = cause === 'nak delay' && ms > withinMs;
  const limit =
    limits.find((each) => each.ms <= ms) ??
    (isPutOff ? { what: 'the default limit of settled()', ms: withinMs } : null);
  return (
    limit &&
    `the ${cause} of ${consumer} (${duration(ms)}) outlasts ${limit.what} (${duration(limit.ms)}), ` +
      "so it was not shortened; { redelivery: 'early' } does that"
  );
}

/**
 * Null: nothing that was stored before the fault is still to expire within the wait.
 *
 * @param sinceMs  the time since the fault
 * @param isLimited  early deliveries could use up its `max_deliver` before a lock expires, so later expiries count too
 * @internal
 */
export function whyNotYet(
  consumer: string,
  { cause, ms }: Wait,
  expiries: readonly Limit[],
  sinceMs: number,
  isLimited: boolean,
): string | null {
  const withinMs = Math.min(isLimited ? Infinity : ms, EXPIRY_MAX_MS);
  const due = expiries.find((each) => each.ms <= withinMs && sinceMs < each.ms + REMOVED_WITHIN_MS);
  if (due === undefined) return null;
  return due.ms > ms
    ? `${consumer} has max_deliver, so its ${cause} was not shortened before ${due.what} (${duration(due.ms)}) had passed`
    : `the ${cause} of ${consumer} (${duration(ms)}) outlasts ${due.what} (${duration(due.ms)}), ` +
        'so the redelivery waited for that';
}
