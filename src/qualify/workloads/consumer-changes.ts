/** Draws an update of a consumer that changes nothing of what it owes, and finds other changes. */
import { numberOf, type Json } from '../../base/json.js';
import type { Prng } from '../../base/prng.js';
import { differs, isSet, withoutKeys } from '../config.js';

/** Servers leave these out while they are off. */
const OPTIONAL = [
  'backoff',
  'deliver_group',
  'deliver_subject',
  'description',
  'filter_subject',
  'filter_subjects',
  'flow_control',
  'headers_only',
  'idle_heartbeat',
  'inactive_threshold',
  'max_batch',
  'max_bytes',
  'max_expires',
  'mem_storage',
  'metadata',
  'opt_start_seq',
  'opt_start_time',
  'pause_until',
  'priority_groups',
  'priority_policy',
  'priority_timeout',
  'rate_limit_bps',
  'sample_freq',
];

/** These decide which messages a consumer owes, and no limit of a server, an account or a stream changes them. */
const FIXED_DEFAULTS: Json = { deliver_policy: 'all', max_deliver: -1 };

/** Every version knows these, and keeps -1 as "no limit". */
const LIMITS = ['max_ack_pending', 'max_deliver'];

/**
 * The settings that a consumer has to have. The servers' answer adds only the defaults that they may choose.
 * Upstream: consumer.go, setConsumerConfigDefaults.
 */
export function wantedSettings(sent: Json, answer: Json): Json {
  const isDefault = (key: string): boolean => !OPTIONAL.includes(key) || key === 'max_batch';
  const isReplaced = (key: string, value: unknown): boolean =>
    !differs(key, value, undefined) ||
    numberOf(value) < (LIMITS.includes(key) ? -1 : 0) ||
    (key === 'ack_wait' && isSet(sent['backoff']));
  const defaults = withoutKeys(answer, (key) => !isDefault(key));
  const fixed = withoutKeys(FIXED_DEFAULTS, (key) => !(key in answer));
  return { ...defaults, ...fixed, ...withoutKeys(sent, isReplaced) };
}

/** The keys in which a replica differs. One that only one version reports counts if it was sent. */
export function changedSettings(reported: Json, wanted: Json, sent: Json): string[] {
  const isComparable = (key: string): boolean =>
    OPTIONAL.includes(key) ||
    key in sent ||
    (key in wanted && (key in reported || [...LIMITS, 'max_waiting', 'ack_wait'].includes(key)));
  return Object.keys({ ...wanted, ...reported }).filter(
    (key) =>
      key !== 'num_replicas' && isComparable(key) && differs(key, reported[key], wanted[key]),
  );
}

/**
 * - `first`: `max_ack_pending` goes down by one, which has an effect and holds up no load.
 * - `wait`, `limit`: only `ack_wait` or only `max_ack_pending` changes. The one can repair what the other breaks.
 */
export type Extent = 'first' | 'drawn' | 'wait' | 'limit';

interface Settings {
  /** The configuration with which it was created. */
  readonly sent: Json;
  /** The same as the servers confirmed it. */
  readonly answer: Json;
  /** The changes since then. */
  readonly confirmed: Json;
}

export function drawConsumerChanges(
  prng: Prng,
  { sent, answer, confirmed }: Settings,
  extent: Extent,
): Json {
  const present = { ...answer, ...confirmed };
  // The limits of its stream may forbid more than it has, and a change of them changes the default.
  const most = numberOf(answer['max_ack_pending']);
  const pending = numberOf(present['max_ack_pending']);
  const less = Math.max(1, most - 1);
  const limits = {
    first: [less],
    drawn: [5, 100, most, most],
    wait: [pending],
    limit: pending < most ? [most] : [5, 100].map((each) => Math.min(each, less)),
  };
  const isDrawn = (): boolean => prng.chance('setting', 1, 2);
  const waits = [1e9, 2e9].filter((ns) => extent === 'drawn' || ns !== present['ack_wait']);
  // The first backoff takes the place of `ack_wait`.
  const changesWait = !('backoff' in sent) && (extent === 'drawn' ? isDrawn() : extent === 'wait');
  return {
    description: `changed ${prng.below('description', 1_000)}`,
    ...(most > 0 && { max_ack_pending: Math.min(most, prng.pick('pending', limits[extent])) }),
    ...(changesWait && { ack_wait: prng.pick('wait', waits) }),
    ...(isDrawn() && { sample_freq: prng.pick('samples', ['10%', '100%']) }),
    // Only a server that knows metadata reports it.
    ...('metadata' in answer &&
      isDrawn() && { metadata: { drawn: String(prng.below('metadata', 1_000)) } }),
  };
}
