/** Whether JetStream is ready in a cluster, by what the monitor of each server says. */
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { NatsServer } from './server.js';

interface Peer {
  readonly name: string;
  readonly current: boolean;
  /** The leader has not heard from it yet. No stream is placed there, even if it is current. */
  readonly offline?: boolean;
}

/** The monitor's page about JetStream. */
interface Jsz {
  readonly disabled?: boolean;
  readonly meta_cluster?: {
    readonly leader?: string;
    readonly cluster_size?: number;
    /** Reported only by the leader. */
    readonly replicas?: readonly Peer[];
  };
}

export interface View {
  readonly name: string;
  /** Null: the server does not answer. */
  readonly jsz: Jsz | null;
  /** Why it does not. */
  readonly failure?: string;
}

export async function viewOf(server: NatsServer, signal: AbortSignal | undefined): Promise<View> {
  const { name } = server;
  return server.monitor<Jsz>('jsz', signal).then(
    (jsz) => ({ name, jsz }),
    (error: unknown) => ({ name, jsz: null, failure: toErrorData(error).message }),
  );
}

export function isReady(views: readonly View[], size: number): boolean {
  if (views.some(({ jsz }) => jsz === null || jsz.disabled === true)) return false;
  if (size === 1) return views.length === 1;
  const leaders = new Set(views.map(({ jsz }) => jsz?.meta_cluster?.leader ?? ''));
  const [leader] = leaders;
  if (leaders.size !== 1 || leader === undefined || leader === '') return false;
  const meta = views.find(({ name }) => name === leader)?.jsz?.meta_cluster;
  const isCurrent = (name: string): boolean =>
    meta?.replicas?.some((peer) => peer.name === name && isPresent(peer)) === true;
  return (
    meta?.cluster_size === size && views.every(({ name }) => name === leader || isCurrent(name))
  );
}

/** Whether several servers each take themselves for the meta leader. */
export function hasRivals(views: readonly View[]): boolean {
  return views.filter(({ name, jsz }) => jsz?.meta_cluster?.leader === name).length > 1;
}

function isPresent({ current, offline }: Peer): boolean {
  return current && offline !== true;
}

export function notReady(views: readonly View[], version: string, waitedMs: number): LockstepError {
  const said = views.map(describeView).join('; ');
  const text = `nats-server ${version}: JetStream is not ready after ${waitedMs} ms: ${said}`;
  return new LockstepError('harness', text);
}

function describeView({ name, jsz, failure }: View): string {
  return jsz === null ? (failure ?? name) : `${name}: ${describeJetStream(jsz)}`;
}

function describeJetStream(jsz: Jsz): string {
  if (jsz.disabled === true) return 'JetStream is disabled';
  const { leader = '', cluster_size = 0, replicas = [] } = jsz.meta_cluster ?? {};
  const behind = replicas.filter((peer) => !isPresent(peer)).map(({ name }) => name);
  const led = leader === '' ? 'no meta leader' : `meta leader ${leader}`;
  const missing = behind.length === 0 ? '' : `, not current: ${behind.join(', ')}`;
  return `${led} of ${cluster_size}${missing}`;
}
