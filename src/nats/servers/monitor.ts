/**
 * One server's report on its monitoring port: its own copy of a stream, whatever the leader
 * holds, and its own place in that stream's raft group. Upstream: server/monitor.go, Jsz and Raftz;
 * Raftz came with 2.11.
 */
import { isObject, listOf, numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { inOneLine } from '../../base/one-line.js';
import type { StreamState } from '../../core/stream/types.js';
import type { NatsServer } from './server.js';

/** One server's own copy of a stream. */
export interface SeenStream {
  readonly state: StreamState;
  /** The leader that this server knows; null: none. */
  readonly leader: string | null;
  /** The stream's raft group; null: it has none. */
  readonly group: string | null;
  /** Names of consumers that no list shows, such as those of mirrors. */
  readonly hiddenConsumers: readonly string[];
}

export interface ConfiguredStream extends SeenStream {
  /** The configuration that this server applies to its copy. In 2.15.2, `retention` and `placement` are those requested. */
  readonly config: Json;
  /** What its messages count toward `max_bytes`. */
  readonly bytes: number;
}

/** One server's place in a raft group. */
export interface SeenGroup {
  readonly role: 'leader' | 'candidate' | 'follower';
  readonly term: number;
}

export interface GroupProgress extends SeenGroup {
  readonly name: string;
  /** The indexes of the last entry of its log, and of the last one that it has applied. */
  readonly proposed: number;
  readonly applied: number;
}

/** `missing`: it answers, and has no such stream. Null: it is down, frozen or too busy to answer. */
export async function streamOn(
  server: NatsServer,
  account: string,
  name: string,
): Promise<SeenStream | 'missing' | null> {
  const page = `jsz?acc=${account}&streams=true&consumers=true&direct-consumers=true`;
  const answer = await server.monitor<Json>(page).catch(() => null);
  if (answer === null || answer['disabled'] === true) return null;
  const found = streamIn(answer, name);
  return found === undefined ? 'missing' : seenOf(found);
}

/**
 * The server's copies of all streams of an account, by name. Null: it does not answer.
 *
 * @param account  null: all accounts
 */
export async function streamsOn(
  server: NatsServer,
  account: string | null,
): Promise<ReadonlyMap<string, ConfiguredStream> | null> {
  const page = `jsz?${account === null ? 'accounts=true' : `acc=${account}`}&streams=true&config=true`;
  const answer = await server.monitor<Json>(page).catch(() => null);
  if (answer === null || answer['disabled'] === true) return null;
  return new Map(
    streamsIn(answer).map((stream) => [
      textOf(stream['name']),
      {
        ...seenOf(stream),
        config: objectOf(stream['config']),
        bytes: numberOf(objectOf(stream['state'])['bytes']),
      },
    ]),
  );
}

/** Whether the server reports itself as JetStream's meta leader. */
export async function isMetaLeader(server: NatsServer): Promise<boolean> {
  const answer = await server.monitor<Json>('jsz').catch(() => null);
  return objectOf(answer?.['meta_cluster'])['leader'] === server.name;
}

/** Why the server's `/healthz` is not ok; null: it is. */
export async function complaintOf(server: NatsServer): Promise<string | null> {
  const answer = await server.monitor<Json>('healthz').catch(() => null);
  if (answer === null) return 'no answer';
  return answer['status'] === 'ok' ? null : inOneLine(textOf(answer['error']) || 'not ok');
}

/** Null: the server does not answer, knows no such group or is too old to report it. */
export async function groupOn(
  server: NatsServer,
  account: string,
  name: string,
): Promise<SeenGroup | null> {
  const answer = await server.monitor<Json>(`raftz?acc=${account}&group=${name}`).catch(() => null);
  const group = objectOf(answer?.[account])[name];
  return isObject(group) ? placeIn(group) : null;
}

/** The groups of its replicated consumers. None if it does not answer, or is too old to report them. */
export async function consumerGroupsOn(
  server: NatsServer,
  account: string,
): Promise<GroupProgress[]> {
  const answer = await server.monitor<Json>(`raftz?acc=${account}`).catch(() => null);
  return Object.entries(objectOf(answer?.[account])).flatMap(([name, group]) => {
    // Upstream: jetstream_cluster.go, groupNameForConsumer.
    if (!name.startsWith('C-') || !isObject(group)) return [];
    const [proposed, applied] = [numberOf(group['pindex']), numberOf(group['applied'])];
    return { ...placeIn(group), name, proposed, applied };
  });
}

/** Finds a stream in a server's page about JetStream. */
export function streamIn(page: Json, name: string): Json | undefined {
  return streamsIn(page).find((stream) => stream['name'] === name);
}

export function streamsIn({ account_details: accounts }: Json): Json[] {
  return listOf(accounts).flatMap((account) => listOf(account['stream_detail']));
}

export function seenOf(stream: Json): SeenStream {
  const state = objectOf(stream['state']);
  const cluster = objectOf(stream['cluster']);
  const group = stream['stream_raft_group'] ?? cluster['raft_group'];
  const consumers = listOf(stream['direct_consumer_detail']);
  // A server that has not started its Raft node yet names itself. Upstream: jetstream_cluster.go, clusterInfo.
  const lacksGroup =
    numberOf(objectOf(stream['config'])['num_replicas']) > 1 &&
    listOf(cluster['replicas']).length === 0;
  return {
    state: {
      first: numberOf(state['first_seq']),
      last: numberOf(state['last_seq']),
      messages: numberOf(state['messages']),
      deleted: numberOf(state['num_deleted']),
    },
    leader: lacksGroup ? null : textOf(cluster['leader']) || null,
    group: textOf(group) || null,
    // A consumer that was recreated under the same name counts as a new one.
    hiddenConsumers: consumers.map((each) => `${String(each['name'])} ${String(each['created'])}`),
  };
}

function placeIn(group: Json): SeenGroup {
  return { role: roleOf(group['state']), term: numberOf(group['term']) };
}

function roleOf(state: unknown): SeenGroup['role'] {
  if (state === 'LEADER') return 'leader';
  return state === 'CANDIDATE' ? 'candidate' : 'follower';
}
