/**
 * A server's description of a stream (`STREAM.INFO`), reduced to what a comparison needs. Fields of
 * state and configuration keep the server's names. Upstream: stream.go, StreamConfig and
 * StreamState.
 */
import { listOf, numberOf, objectOf, textOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { countOf, nanosecondsOf, placementOf } from '../nats/jetstream/descriptions.js';
import type { SeqRange } from '../core/stream/types.js';
import { rangesOf } from '../core/stream/ranges.js';

export interface StateFacts {
  readonly messages: number;
  readonly bytes: number;
  readonly first_seq: number;
  readonly last_seq: number;
  readonly num_deleted: number;
  readonly first_ts: string;
  readonly last_ts: string;
}

/** Maps a subject of the origin to a subject of the mirror; empty `dest`: unchanged. */
export interface SubjectTransform {
  readonly src: string;
  readonly dest: string;
}

/** The stream from which the mirror takes its messages. */
export interface MirrorSource {
  readonly name: string;
  readonly startSeq: number;
  /** Nanoseconds since 1970; null: not set. */
  readonly startTime: bigint | null;
  /** Whether the mirror also took the last message of each subject from before the start. */
  readonly isStartSparse: boolean;
  /** The selected subjects; empty: those that the transforms match. */
  readonly filters: readonly string[];
  /** How subjects are renamed; empty: unchanged. */
  readonly transforms: readonly SubjectTransform[];
  /** A second renaming that the stream applies to matching subjects; null: there is none. */
  readonly stored: SubjectTransform | null;
  /** The API prefix of another domain or account; null: the mirror's own API. */
  readonly externalApi: string | null;
  /** The prefix of its delivery subjects; null: any. */
  readonly externalDeliver: string | null;
  /**
   * A consumer created beforehand that feeds the mirror. `problem` is why its rules are unknown.
   * Null: there is no such consumer.
   */
  readonly consumer: { readonly name: string; readonly problem: string | null } | null;
}

interface ConsumerFacts {
  readonly filters: readonly string[];
  readonly created: bigint;
  /** The highest sequence of the stream that it was given. */
  readonly delivered: number;
}

export interface StreamFacts {
  readonly name: string;
  /** False: the server reports that the stream does not exist; all other fields are empty. */
  readonly exists: boolean;
  /** Nanoseconds since 1970. */
  readonly created: bigint;
  readonly createdText: string;
  /** The configuration as received. */
  readonly config: Json;
  readonly retention: string;
  readonly mirror: MirrorSource | null;
  readonly hasSources: boolean;
  /** The server's report on each source, as received. */
  readonly sourceStates: readonly Json[];
  /** The consumers of a work queue or an interest stream; null: they were not listed. */
  readonly consumers: readonly ConsumerFacts[] | null;
  /** Zero: the stream drops no duplicates. */
  readonly duplicateWindowNs: bigint;
  readonly allowsRollup: boolean;
  readonly isSealed: boolean;
  readonly allowsTtl: boolean;
  /** The server raises a shorter `Nats-TTL` to that of its delete markers; zero: it does not. */
  readonly minTtlMs: number;
  /** Whether messages cannot be deleted or purged by hand. */
  readonly denyDeletes: boolean;
  readonly discardsNew: boolean;
  /** Limits; zero or less: no limit. */
  readonly maxMessages: number;
  readonly maxBytes: number;
  /**
   * Above it, the older messages of a subject are removed. Zero or less: there is no limit, or new
   * messages are refused instead.
   */
  readonly maxPerSubject: number;
  readonly maxAgeMs: number;
  readonly state: StateFacts;
  /** Deleted sequences between first and last; null: not reported. */
  readonly deleted: readonly SeqRange[] | null;
  /** The mirror's own report. Its lag is shown but not trusted. */
  readonly reported: { readonly lag: number; readonly error: string | null } | null;
  readonly leader: string | null;
  /** Servers that hold a replica, the leader first; empty without a cluster. */
  readonly servers: readonly string[];
  /** The server's clock when it answered, in nanoseconds since 1970; null: an old server. */
  readonly now: bigint | null;
}

/** How Go writes an unset time. */
const NEVER = '0001-01-01T00:00:00Z';

/** Errors: originRefused, naming the invalid field. */
export function streamFacts(answer: Json): StreamFacts {
  const config = objectOf(answer['config']);
  const state = objectOf(answer['state']);
  const reported = objectOf(answer['mirror']);
  const mirror = config['mirror'];
  const { leader, followers } = placementOf(answer);
  return {
    name: textOf(config['name']),
    exists: true,
    created: nanosecondsOf(textOf(answer['created'])),
    createdText: textOf(answer['created']),
    config,
    retention: textOf(config['retention']),
    mirror: mirror === undefined ? null : mirrorSource(objectOf(mirror), config),
    hasSources: config['sources'] !== undefined,
    sourceStates: listOf(answer['sources']),
    consumers: null,
    duplicateWindowNs: BigInt(Math.round(numberOf(config['duplicate_window']))),
    allowsRollup: config['allow_rollup_hdrs'] === true,
    isSealed: config['sealed'] === true,
    allowsTtl: config['allow_msg_ttl'] === true,
    minTtlMs:
      config['max_msgs_per_subject'] === 1
        ? 0
        : Math.floor(numberOf(config['subject_delete_marker_ttl']) / 1e9) * 1_000,
    denyDeletes: config['deny_delete'] === true && config['deny_purge'] === true,
    discardsNew: config['discard'] === 'new',
    maxMessages: numberOf(config['max_msgs']),
    maxBytes: numberOf(config['max_bytes']),
    maxPerSubject:
      config['discard_new_per_subject'] === true ? 0 : numberOf(config['max_msgs_per_subject']),
    maxAgeMs: numberOf(config['max_age']) / 1e6,
    state: stateFacts(state),
    deleted: Array.isArray(state['deleted']) ? rangesOf(state['deleted'] as number[]) : null,
    reported: reportedOf(reported),
    leader,
    servers: [...(leader === null ? [] : [leader]), ...followers.map(({ server }) => server)],
    now: answer['ts'] === undefined ? null : nanosecondsOf(textOf(answer['ts'])),
  };
}

/** The facts of a deleted stream. */
export function absentStream(name: string): StreamFacts {
  const state = { messages: 0, bytes: 0, first_seq: 0, last_seq: 0 };
  const facts = streamFacts({ config: { name, retention: 'limits' }, created: NEVER, state });
  return { ...facts, exists: false, createdText: '' };
}

/** Errors: as above. */
export function stateFacts(state: Json): StateFacts {
  return {
    messages: countOf(state['messages'], 'state.messages'),
    bytes: countOf(state['bytes'], 'state.bytes'),
    first_seq: countOf(state['first_seq'], 'state.first_seq'),
    last_seq: countOf(state['last_seq'], 'state.last_seq'),
    num_deleted: numberOf(state['num_deleted']),
    first_ts: textOf(state['first_ts']),
    last_ts: textOf(state['last_ts']),
  };
}

/** Reads the configuration of a mirror, or of one source of a stream. */
export function mirrorSource(mirror: Json, { subject_transform: stored }: Json): MirrorSource {
  const filter = textOf(mirror['filter_subject']);
  const transforms = listOf(mirror['subject_transforms']).map(transformOf);
  const startTime = textOf(mirror['opt_start_time']);
  const external = objectOf(mirror['external']);
  const consumer = textOf(objectOf(mirror['consumer'])['name']);
  return {
    name: textOf(mirror['name']),
    startSeq: numberOf(mirror['opt_start_seq']),
    startTime: startTime === '' ? null : nanosecondsOf(startTime),
    isStartSparse: false,
    filters: filter === '' ? [] : [filter],
    transforms,
    stored: stored === undefined ? null : transformOf(objectOf(stored)),
    externalApi: textOf(external['api']) || null,
    externalDeliver: textOf(external['deliver']) || null,
    consumer: consumer === '' ? null : { name: consumer, problem: null },
  };
}

function transformOf({ src, dest }: Json): SubjectTransform {
  return { src: textOf(src) || '>', dest: textOf(dest) };
}

function reportedOf(reported: Json): StreamFacts['reported'] {
  if (reported['name'] === undefined) return null;
  const error = textOf(objectOf(reported['error'])['description']);
  return { lag: numberOf(reported['lag']), error: error === '' ? null : plain(error) };
}
