/** Compares the settings of a user's file with those that a running server reports. */
import { objectOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { isAtLeast } from '../version.js';
import { settingAt, type Block, type Value } from './values.js';

/** What a server shows of its settings. */
export interface Running {
  /** Its monitor's page `varz`. */
  readonly varz: Json;
  /** Its log since it started. No page shows whether the store is encrypted. */
  readonly log: string;
}

interface Check {
  readonly setting: string;
  /** The path of the field in `varz`, or `encryption`. */
  readonly field: string;
  /** The value of that field; null: the server chooses one. */
  readonly expected: (value: Value, settings: Block) => string | number | boolean | null;
  /** The first version that reports it. */
  readonly since?: readonly [major: number, minor: number];
}

const SIZE_UNITS = 'KMGT';
const NANOSECONDS: Readonly<Record<string, number>> = { h: 3.6e12, m: 6e10, s: 1e9, ms: 1e6 };

const CHECKS: readonly Check[] = [
  ...['max_payload', 'max_pending', 'max_control_line', 'max_connections', 'ping_max'].map(
    (setting) => ({ setting, field: setting, expected: amountOf }),
  ),
  { setting: 'max_subscriptions', field: 'max_subscriptions', expected: amountOf },
  { setting: 'ping_interval', field: 'ping_interval', expected: nanosecondsOf },
  { setting: 'write_deadline', field: 'write_deadline', expected: nanosecondsOf },
  { setting: 'tls.cert_file', field: 'tls_required', expected: isTlsRequired },
  { setting: 'authorization.user', field: 'auth_required', expected: isGiven },
  { setting: 'authorization.token', field: 'auth_required', expected: isGiven },
  { setting: 'operator', field: 'auth_required', expected: isGiven },
  {
    setting: 'jetstream.max_memory_store',
    field: 'jetstream.config.max_memory',
    expected: amountOf,
  },
  {
    setting: 'jetstream.max_file_store',
    field: 'jetstream.config.max_storage',
    expected: amountOf,
  },
  { setting: 'jetstream.domain', field: 'jetstream.config.domain', expected: wordOf },
  {
    setting: 'jetstream.unique_tag',
    field: 'jetstream.config.unique_tag',
    expected: (value) => wordOf(value)?.trim().toLowerCase() ?? null,
    since: [2, 11],
  },
  {
    setting: 'jetstream.sync_interval',
    field: 'jetstream.config.sync_always',
    expected: (value) => (wordOf(value)?.toLowerCase() === 'always' ? true : null),
  },
  {
    setting: 'jetstream.sync_interval',
    field: 'jetstream.config.sync_interval',
    expected: nanosecondsOf,
  },
  ...['max_ack_pending', 'max_ha_assets', 'max_request_batch'].map((name): Check => {
    const setting = `jetstream.limits.${name}`;
    return { setting, field: setting, expected: amountOf, since: [2, 11] };
  }),
  { setting: 'jetstream.key', field: 'encryption', expected: cipherOf },
];

/** Describes the first setting that is not in force, with its place; null: all are. */
export function lostSetting(settings: Block, { varz, log }: Running): string | null {
  const version = String(varz['version']);
  const shown = { ...varz, encryption: / Encryption: +(AES|ChaCha)/.exec(log)?.[1] };
  for (const { setting, field, expected, since } of CHECKS) {
    const given = settingAt(settings, setting);
    if (given === undefined || (since !== undefined && !isAtLeast(version, since))) continue;
    const wanted = expected(given.value, settings);
    const found = field.split('.').reduce<unknown>((page, key) => objectOf(page)[key], shown);
    if (wanted === null || found === wanted) continue;
    const values = `${field} is ${plain(JSON.stringify(found) ?? 'not set')}, not ${plain(JSON.stringify(wanted))}`;
    return `${given.place!}: ${setting} is not in force on nats-server ${plain(version)}: ${values}`;
  }
  return null;
}

function wordOf(value: Value | undefined): string | null {
  return typeof value === 'string' && value !== '' ? value : null;
}

function isGiven(value: Value): true | null {
  return value === '' ? null : true;
}

function isTlsRequired(_: Value, settings: Block): true | null {
  return settings.get('allow_non_tls')?.value === true ? null : true;
}

/** Zero and less leave the choice to the server. In quotes, `10G` means 10 GiB. */
function amountOf(value: Value): number | null {
  const [, digits = '', unit = ''] = /^(\d+)([KMGT])$/.exec(wordOf(value) ?? '') ?? [];
  const amount =
    typeof value === 'bigint'
      ? Number(value)
      : Number(digits) * 1_024 ** (SIZE_UNITS.indexOf(unit) + 1);
  return amount > 0 ? amount : null;
}

/** For whole seconds, and for a duration such as `1m30s`. */
function nanosecondsOf(value: Value): number | null {
  const text = typeof value === 'bigint' ? `${value}s` : (wordOf(value) ?? '');
  if (!/^(\d+(h|ms?|s)){1,4}$/.test(text)) return null;
  const parts = [...text.matchAll(/(\d+)(\D+)/g)];
  return (
    parts.reduce((sum, [, count, unit]) => sum + Number(count) * NANOSECONDS[unit!]!, 0) || null
  );
}

function cipherOf(key: Value, settings: Block): string | null {
  if (wordOf(key) === null) return null;
  const cipher = wordOf(settingAt(settings, 'jetstream.cipher')?.value);
  return cipher?.toLowerCase() === 'aes' ? 'AES' : 'ChaCha';
}
