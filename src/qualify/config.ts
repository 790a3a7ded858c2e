/**
 * A stream's configuration in the server's own keys. The server checks the values. lockstep only
 * refuses the features under which it could not tell what the stream has to hold.
 */
import { isDeepStrictEqual } from 'node:util';
import { ruleError } from '../base/errors.js';
import { isObject, listOf, numberOf, objectOf, textOf, type Json } from '../base/json.js';
import { parseNamed } from '../io/json.js';
import { readText, shownPath, type ReadFile } from '../io/source.js';
import { refusal } from '../io/usage-errors.js';
import { isStreamName } from '../nats/connect/subjects.js';
import { Selection } from '../verify/selection.js';
import { absentStream, mirrorSource, streamFacts } from '../verify/stream-facts.js';
import type { StreamFacts } from '../verify/stream-facts.js';
import type { StreamText } from './schema.js';

export type StreamConfig = Json & { readonly name: string };

/** The name of the limits at which a full stream refuses every message. */
export const FULL = 'discard: new';
/** What a server responds at these limits. */
export const FULL_REFUSAL = /maximum (messages|bytes)( per subject)? exceeded/;
/** Half of the whole numbers that a double holds exactly. */
const FIRST_SEQ_MAX = 2 ** 52;

/** The errors for an oversized message, and for a batch that contains such a message. */
export const SIZE_REFUSAL = /message size exceeds|message too? large|batch is incomplete/;

/** Keys that tie a mirror or a source to the cluster and the history that its description came from. */
const ELSEWHERE = ['external', 'domain', 'consumer', 'opt_start_seq', 'opt_start_time'];
const UNCHECKED: Readonly<Record<string, string>> = {
  no_ack: 'without acknowledgements no message is required',
  sealed: 'a sealed stream takes no messages',
  allow_msg_counter: "a counter takes none of lockstep's messages",
};
const LIMITS = ['max_msgs', 'max_bytes', 'max_msgs_per_subject', 'max_age', 'max_msg_size'];
/** Servers leave these out while they are off, or until they know them. None is on by default. */
const OPTIONAL = [
  'allow_atomic',
  'allow_batched',
  'allow_msg_counter',
  'allow_msg_schedules',
  'allow_msg_ttl',
  'compression',
  'consumer_limits',
  'discard_new_per_subject',
  'first_seq',
  'metadata',
  'mirror',
  'no_ack',
  'persist_mode',
  'placement',
  'republish',
  'sources',
  'subject_delete_marker_ttl',
  'subject_transform',
  'subjects',
];
/** Servers report these also while they are off. */
const SWITCHES = ['allow_direct', 'allow_rollup_hdrs', 'deny_delete', 'deny_purge', 'sealed'];
const DEFAULTS: Json = { storage: 'file', retention: 'limits' };
/** The values that servers set for a feature. */
const NEEDED_BY: Readonly<Record<string, Json>> = {
  subject_delete_marker_ttl: { allow_msg_ttl: true, allow_rollup_hdrs: true, deny_purge: false },
  allow_msg_schedules: { allow_rollup_hdrs: true, deny_purge: false },
};
/** The keys that servers fill in, each with the others from which they do. */
const DERIVED_FROM: Readonly<Record<string, readonly string[]>> = {
  duplicate_window: ['max_age'],
  mirror_direct: [],
  republish: [],
};
/** After a change of these, earlier messages could not be recognised. */
const FIXED = ['name', 'subjects', 'subject_transform', 'mirror', 'sources'];
const SAVE = 'save the output of nats stream info NAME --json';
/** Deeper than any key of a configuration. */
const DEPTH_MAX = 16;
/** The largest 64-bit integer reads as 2^63, which servers refuse. This is the number before it. */
const INT64_MAX = 2 ** 63 - 1_024;

/** What an `info` file says of the user's stream, beyond the configuration that is tested. */
export interface Described {
  readonly consumers: number;
  readonly retention: string;
}

/** Errors: usage. */
export function readStream(
  where: string,
  { info, config }: StreamText,
  readFile: ReadFile,
): { config: StreamConfig; described: Described } {
  const file = info === undefined ? {} : readInfo(`${where}.info`, info, readFile);
  const read = objectOf(file['config']);
  const consumers = numberOf(objectOf(file['state'])['consumer_count']);
  const described = { consumers, retention: retentionOf(read) };
  return { config: configOf(where, read, config), described };
}

/** A configuration as it is sent. */
export function forServer(config: StreamConfig): StreamConfig {
  const limits = Object.keys(config).filter((key) => config[key] === 2 ** 63);
  return { ...config, ...Object.fromEntries(limits.map((key) => [key, INT64_MAX])) };
}

function configOf(where: string, read: Json, config: Json | undefined): StreamConfig {
  const merged = withoutKeys({ ...read, ...config }, (_, value) => value === null);
  const { name, mirror } = merged;
  if (typeof name !== 'string' || !isStreamName(name))
    throw refusal(`${where}.config.name`, name, 'the name of a stream, such as ORDERS');
  checkFeatures(`${where}.config`, merged);
  checkSourceLimits(`${where}.config`, merged);
  if (mirror !== undefined) checkOrigin(`${where}.config.mirror`, objectOf(mirror));
  for (const [at, source] of listOf(merged['sources']).entries())
    checkOrigin(`${where}.config.sources[${at}]`, source);
  const selections = [selectionOf(merged), ...inputsOf(merged).map(({ selection }) => selection)];
  if (!selections.every(({ isUnderstood }) => isUnderstood))
    throw ruleError(
      `${where}.config`,
      'of the functions in transforms, only wildcard is supported',
    );
  return { ...merged, name };
}

function checkOrigin(where: string, origin: Json): void {
  if (!isStreamName(textOf(origin['name'])))
    throw ruleError(where, 'name its origin, as in { name: ORDERS }');
  const foreign = ELSEWHERE.find((key) => key in origin);
  if (foreign !== undefined)
    throw ruleError(`${where}.${foreign}`, 'it is not supported; leave it out');
}

/** Errors: usage, if the fault `update` may not make these changes. */
export function checkChanges(where: string, changes: Json, config: Json): void {
  const isKept = retentionOf({ ...config, ...changes }) === retentionOf(config);
  const fixed = isKept ? FIXED.find((key) => key in changes) : 'retention';
  if (fixed !== undefined)
    throw ruleError(
      `${where}.${fixed}`,
      'lockstep cannot check a run in which it changes; leave it out',
    );
  checkFeatures(where, changes);
  checkSourceLimits(where, { ...config, ...changes });
}

/** Errors: usage, if a correct server could delete these consumers, or refuse lockstep's reader. */
export function checkConsumerLimits(where: string, config: Json, consumers: number): void {
  if (consumers === 0) return;
  if (numberOf(objectOf(config['consumer_limits'])['inactive_threshold']) > 0) {
    const why = 'its inactive_threshold lets the servers delete a consumer during a fault';
    throw ruleError(`${where}.consumer_limits`, `${why}; write consumer_limits: null`);
  }
  const most = numberOf(config['max_consumers']);
  if (most <= 0 || most > consumers || isQueue(config)) return;
  const why = 'lockstep needs one more consumer to read the replicas';
  throw ruleError(`${where}.max_consumers`, `${why}; write ${consumers + 1}`);
}

/** The streams that this one copies, as a mirror or from its sources, and what it makes of each. */
export function inputsOf(config: Json): { name: string; selection: Selection }[] {
  return listOf([config['mirror'], ...listOf(config['sources'])]).map((origin) => {
    return { name: textOf(origin['name']), selection: new Selection(mirrorSource(origin, config)) };
  });
}

/** Their names. Empty: it takes messages from publishers. */
export function originsOf(config: Json): string[] {
  return listOf([config['mirror'], ...listOf(config['sources'])]).map(({ name }) => textOf(name));
}

export function hasSources(config: Json): boolean {
  return listOf(config['sources']).length > 0;
}

/**
 * The subject that has this token in place of each wildcard of a pattern.
 *
 * @param isNumbered  the tokens differ, so a transform cannot swap them unseen: `a`, `a-2`
 */
export function filled(pattern: string, token: string, isNumbered = false): string {
  let nth = 0;
  const next = (): string => (++nth > 1 && isNumbered ? `${token}-${nth}` : token);
  return pattern.replaceAll(/(?<=^|\.)[*>](?=\.|$)/g, next);
}

/** Whether it also matches longer subjects. */
export function isOpenEnded(pattern: string): boolean {
  return pattern.split('.').at(-1) === '>';
}

/** A stream without subjects takes those of its name. */
export function patternsOf({ name, subjects }: StreamConfig): string[] {
  return Array.isArray(subjects) && subjects.length > 0 ? subjects.map(String) : [name];
}

export function retentionOf(config: Json): string {
  return textOf(config['retention']) || 'limits';
}

/** Whether acknowledgements remove its messages. */
export function isQueue(config: Json): boolean {
  return ['workqueue', 'interest'].includes(retentionOf(config));
}

export function isInMemory(config: Json): boolean {
  return config['storage'] === 'memory';
}

export function survivesRestart(config: Json): boolean {
  return !isInMemory(config) || replicasOf(config) > 1;
}

/** Whether the server acknowledges a message before it writes it. */
export function writesLate(config: Json): boolean {
  return config['persist_mode'] === 'async';
}

export function replicasOf(config: Json): number {
  return Math.max(1, numberOf(config['num_replicas']));
}

export function firstSeqOf(config: Json): number {
  return Math.max(1, numberOf(config['first_seq']));
}

/** How the stream renames the subjects that are published to it. */
export function selectionOf(config: Json): Selection {
  return new Selection(mirrorSource({}, config));
}

/** Those of one stream, in their order. An update that lowers `max_msgs_per_subject` also trims a stream that refuses at that limit. */
export function factsOfConfigs(configs: readonly StreamConfig[]): StreamFacts[] {
  let highest = 0;
  return configs.map((config) => {
    const [facts, limit] = [factsOfConfig(config), limitOf(config, 'max_msgs_per_subject')];
    highest = Math.max(highest, limit);
    return limit < highest ? { ...facts, maxPerSubject: limit } : facts;
  });
}

/** A configuration as the rules of `verify` read it. */
export function factsOfConfig(config: StreamConfig): StreamFacts {
  const { state } = absentStream(config.name);
  return streamFacts({ config, state, created: new Date(0).toISOString() });
}

/**
 * The keys in which the configuration that a copy reports differs from one that was sent. Another
 * version may add keys of its own or drop them, so such a key counts only if lockstep knows it.
 *
 * @param answer  how the servers confirmed it, with their defaults. Unset: no response came.
 */
export function changedKeys(reported: Json, sent: Json, answer?: Json): string[] {
  const limitsOf = (config: Json): Json => ({
    ...Object.fromEntries(LIMITS.map((key) => [key, Math.max(0, numberOf(config[key]))])),
    discard: config['discard'] === 'new',
    description: textOf(config['description']),
  });
  const [now, wanted] = [limitsOf(reported), limitsOf(sent)];
  const limits = Object.keys(wanted).filter((key) => now[key] !== wanted[key]);
  if (answer === undefined) return limits;
  // From 2.14 on, a stream with sources has no window by default. Upstream: pull request 7651.
  const keepsDefault = (key: string): boolean => key === 'duplicate_window' && !hasSources(sent);
  const isComparable = (key: string): boolean =>
    OPTIONAL.includes(key) ||
    key in sent ||
    (key in answer && (key in reported || keepsDefault(key)));
  // Its group decides the number of its replicas.
  const others = Object.keys({ ...answer, ...reported })
    .filter((key) => !(key in wanted) && key !== 'num_replicas' && isComparable(key))
    .filter((key) => differs(key, reported[key], wantedOf(key, sent, answer)));
  return [...limits, ...others];
}

/** A server may add defaults to a mapping, but not to `metadata`, nor to the keys that select messages. */
function wantedOf(key: string, sent: Json, answer: Json): unknown {
  const inner = sent[key];
  // Servers have no default for these keys, so a cleared one has to stay cleared.
  if (key === 'max_consumers') return Math.max(0, numberOf(inner)) || -1;
  if (key === 'subjects' && originsOf(sent).length === 0) return patternsOf(sent as StreamConfig);
  if ([...FIXED, 'consumer_limits', 'metadata'].includes(key)) return inner;
  // Upstream replaces it with the destination of the stream's transform: stream.go, checkStreamCfg.
  const replaced = isObject(sent['subject_transform']) ? ['', '>'] : [''];
  if (key === 'republish' && isObject(inner) && replaced.includes(textOf(inner['dest'])))
    return { ...objectOf(answer[key]), headers_only: inner['headers_only'] };
  if (settingOf(inner) === undefined && !isImplied(sent, key)) {
    if (OPTIONAL.includes(key) || SWITCHES.includes(key)) return undefined;
    if (key in DEFAULTS) return DEFAULTS[key];
  }
  if (!isObject(inner)) return isBinding(sent, key) ? inner : answer[key];
  const binding = withoutKeys(inner, (each) => !isBinding(inner, each));
  const confirmed = objectOf(answer[key]);
  // No feature is on by default.
  return { ...withoutKeys(confirmed, (each) => confirmed[each] === true), ...binding };
}

/** Whether a server has to take a value as it was sent. Upstream: stream.go, checkStreamCfg. */
function isBinding(sent: Json, key: string): boolean {
  const value = sent[key];
  const isPlain =
    typeof value === 'number' ? value > 0 : typeof value === 'boolean' || textOf(value) !== '';
  return isPlain && key !== 'mirror_direct' && !isImplied(sent, key);
}

/** Whether a server may replace the value that was sent. */
function isImplied(sent: Json, key: string): boolean {
  return Object.entries(NEEDED_BY).some(
    ([feature, needed]) =>
      isSet(sent[feature]) && key in needed && needed[key] !== isSet(sent[key]),
  );
}

/** The values that the servers have filled in, and that an update gives them no reason to change. */
export function keptValues(before: { config: Json; answer: Json }, sent: Json): Json {
  const isSame = (key: string): boolean => isDeepStrictEqual(before.config[key], sent[key]);
  const keys = Object.keys(DERIVED_FROM)
    .filter((key) => key in before.answer && [key, ...DERIVED_FROM[key]!].every(isSame))
    // Versions differ in the window of a copy.
    .filter((key) => key !== 'duplicate_window' || originsOf(sent).length === 0)
    // An update fills in an empty destination. Upstream: stream.go, updateWithAdvisory.
    .filter((key) => key !== 'republish' || textOf(objectOf(sent[key])['dest']) !== '');
  const needed = Object.entries(NEEDED_BY)
    .flatMap(([feature, values]) => (isSet(sent[feature]) ? Object.entries(values) : []))
    .flatMap(([key, value]) => (isSame(key) && before.answer[key] === value ? key : []));
  return Object.fromEntries([...keys, ...needed].map((key) => [key, before.answer[key]]));
}

/** Whether two values of a key differ in more than defaults and the servers' own metadata. */
export function differs(key: string, one: unknown, other: unknown): boolean {
  const valueOf = (value: unknown): unknown => {
    if (key !== 'metadata') return key === 'description' ? textOf(value) : settingOf(value);
    const own = Object.entries(withoutKeys(objectOf(value), isServerMetadata));
    return new Map(own.map(([name, text]) => [name, textOf(text)]));
  };
  return !isDeepStrictEqual(valueOf(one), valueOf(other));
}

/** A value without its defaults. Undefined: nothing is left. */
function settingOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.map(settingOf);
  if (!isObject(value)) return isSet(value) ? value : undefined;
  const entries = Object.entries(value)
    .map(([key, inner]) => [key, settingOf(inner)] as const)
    .filter(([, inner]) => inner !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

export function isServerMetadata(key: string): boolean {
  return key.startsWith('_nats');
}

/** The limits at which a stream refuses a new message, each with the update that lifts it. */
export function refusingLimits(config: Json): ReadonlyMap<string, Json> {
  const has = (key: string): boolean => numberOf(config[key]) > 0;
  const limits = new Map<string, Json>();
  if (has('max_msg_size')) limits.set('max_msg_size', { max_msg_size: -1 });
  const perSubject = config['discard_new_per_subject'] === true && {
    discard_new_per_subject: false,
    max_msgs_per_subject: -1,
  };
  if (config['discard'] === 'new' && (has('max_msgs') || has('max_bytes') || perSubject))
    limits.set(FULL, { max_msgs: -1, max_bytes: -1, ...perSubject });
  return limits;
}

/** Whether these configurations of one stream differ in their number of replicas. */
export function isScaled(configs: readonly Json[]): boolean {
  return new Set(configs.map(replicasOf)).size > 1;
}

/** Infinite: it has none. */
export function limitOf(config: Json, key: string): number {
  return Math.max(0, numberOf(config[key])) || Infinity;
}

/** What a stream holds with one more message, and what that message and its subject then take. */
export interface Usage {
  readonly messages: number;
  readonly bytes: number;
  readonly ofSubject: number;
  readonly ofMessage: number;
}

/** Whether the limits of a stream let it refuse a message. */
export function mayRefuse(config: Json, { messages, bytes, ofSubject, ofMessage }: Usage): boolean {
  const exceeds = (used: number, key: string): boolean => used > limitOf(config, key);
  if (exceeds(ofMessage, 'max_bytes')) return true;
  if (config['discard'] !== 'new') return false;
  const isPerSubject = config['discard_new_per_subject'] === true;
  return (
    exceeds(messages, 'max_msgs') ||
    exceeds(bytes, 'max_bytes') ||
    (isPerSubject && exceeds(ofSubject, 'max_msgs_per_subject'))
  );
}

/**
 * The first key that was set and that the server's answer lacks. Servers before 2.12 ignore keys
 * that they do not know.
 */
export function ignoredKey(sent: Json, answer: Json): string | undefined {
  const known = Object.keys(answer);
  return Object.keys(sent).flatMap((key) => {
    const inner = sent[key];
    if (!known.includes(key)) return differs(key, inner, undefined) ? key : [];
    if (key === 'sources') {
      const taken = listOf(answer[key]);
      const keys = listOf(inner).map((source, at) => ignoredKey(source, taken[at] ?? source));
      return keys.flatMap((each, at) => (each === undefined ? [] : `${key}[${at}].${each}`));
    }
    const nested =
      isObject(inner) && key !== 'metadata' ? ignoredKey(inner, objectOf(answer[key])) : undefined;
    return nested === undefined ? [] : `${key}.${nested}`;
  })[0];
}

/** Servers leave out a key that has its default value. */
export function isSet(value: unknown): boolean {
  return typeof value === 'object' && value !== null
    ? Object.values(value).some(isSet)
    : Boolean(value) && value !== 'none' && value !== 'default';
}

/** Reads the output of `nats stream info --json`, or a configuration alone. */
function readInfo(where: string, path: string, readFile: ReadFile): Json {
  const { config, info } = readDescription(where, path, readFile, SAVE);
  const isConsumer = 'ack_policy' in config || 'durable_name' in config;
  if (isConsumer || typeof config['name'] !== 'string') {
    const what = isConsumer ? 'a consumer, not a stream' : 'no stream';
    throw ruleError(where, `${shownPath(path)} describes ${what}; ${SAVE}`);
  }
  return { config: withoutCluster(config), state: info['state'] };
}

/** Errors: usage, with the advice. */
export function readDescription(
  where: string,
  path: string,
  readFile: ReadFile,
  advice: string,
): { config: Json; info: Json } {
  const parsed = parseNamed({ path: shownPath(path), text: readText(where, path, readFile) });
  const config = objectOf(objectOf(parsed)['config'] ?? parsed);
  if (isDeeperThan(DEPTH_MAX, config))
    throw ruleError(where, `${shownPath(path)} is nested more than ${DEPTH_MAX} deep; ${advice}`);
  return { config, info: objectOf(parsed) };
}

function isDeeperThan(depth: number, value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return depth === 0 || Object.values(value).some((inner) => isDeeperThan(depth - 1, inner));
}

/** Leaves out what belongs to the user's cluster. */
export function withoutCluster(config: Json): Json {
  const { mirror, sources, metadata } = config;
  const local = (origin: Json): Json => withoutKeys(origin, (key) => ELSEWHERE.includes(key));
  return {
    ...withoutKeys(config, (key) => key === 'placement'),
    ...(isObject(mirror) && { mirror: local(mirror) }),
    ...(Array.isArray(sources) && { sources: listOf(sources).map(local) }),
    ...(isObject(metadata) && {
      metadata: withoutKeys(metadata, isServerMetadata),
    }),
  };
}

function checkSourceLimits(where: string, config: Json): void {
  const [limit] = hasSources(config) ? refusingLimits(config).keys() : [];
  if (limit !== undefined)
    throw ruleError(where, `a stream with sources must not refuse messages; leave out ${limit}`);
}

function checkFeatures(where: string, config: Json): void {
  if (numberOf(config['first_seq']) > FIRST_SEQ_MAX)
    throw ruleError(
      `${where}.first_seq`,
      `it is too high to count from; write at most ${FIRST_SEQ_MAX}`,
    );
  for (const [key, why] of Object.entries(UNCHECKED)) {
    if (config[key] === true) throw ruleError(`${where}.${key}`, why);
  }
}

export function withoutKeys(json: Json, isLeftOut: (key: string, value: unknown) => boolean): Json {
  return Object.fromEntries(Object.entries(json).filter(([key, value]) => !isLeftOut(key, value)));
}
