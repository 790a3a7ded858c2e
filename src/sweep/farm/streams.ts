/** The farm's three streams, created to fit the server and the limits of the account. */
import { nanos } from 'nats';
import { numberOf, objectOf, type Json } from '../../base/json.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { placed } from '../../nats/jetstream/placement.js';
import { apiErrorOf, unlessApiError } from '../../nats/jetstream/requests.js';

export const BUCKET = 'LOCKSTEP_SWEEPS';
export const STREAMS = {
  work: { name: 'LOCKSTEP_WORK', subjects: ['lockstep.work.>'], retention: 'workqueue' },
  results: { name: 'LOCKSTEP_RESULTS', subjects: ['lockstep.results.>'], retention: 'limits' },
  /** The stream behind the object store. */
  bucket: {
    name: `OBJ_${BUCKET}`,
    subjects: [`$O.${BUCKET}.C.>`, `$O.${BUCKET}.M.>`],
    retention: 'limits',
    allow_direct: true,
    allow_rollup_hdrs: true,
  },
} as const;

const KEPT_MS = 30 * 24 * 3_600_000;
/** A full stream refuses a message, so that no work or result is dropped silently. */
const STORAGE = { storage: 'file', discard: 'new', max_age: nanos(KEPT_MS) };
const REPLICAS = 3;
/** Where an account requires `max_bytes`, a stream reserves the smaller of these. */
const RESERVED_BYTES_MAX = 1024 * 1024 * 1024;
const SHARE_OF_FREE_STORAGE = 1 / 6;

type Stream = (typeof STREAMS)[keyof typeof STREAMS];
/** Sends one request to the JetStream API. */
type Api = (path: string, body?: Json) => Promise<Json>;

export async function findMissingStreams(api: Api): Promise<Stream[]> {
  const missing: Stream[] = [];
  for (const stream of Object.values(STREAMS)) {
    const info = await unlessApiError(api(`STREAM.INFO.${stream.name}`), API_ERROR.streamNotFound);
    if (info === null) missing.push(stream);
  }
  return missing;
}

/**
 * Existing streams stay as they are. Only an attempt shows whether a stream can have replicas: a
 * single leaf node reports a cluster name, and the domain that it forwards to may be a cluster.
 */
export async function createMissingStreams(
  api: Api,
  signal: AbortSignal,
  onWarning: (text: string) => void,
): Promise<void> {
  const missing = await findMissingStreams(api);
  if (missing.length === 0) return;
  const account = await api('INFO');
  const create = async (replicas: number): Promise<void> => {
    const size = { num_replicas: replicas, max_bytes: maxBytesOf(account, replicas) };
    for (const stream of missing) {
      await placed(async () => {
        const created = api(`STREAM.CREATE.${stream.name}`, { ...stream, ...STORAGE, ...size });
        // Another machine may be faster.
        await unlessApiError(created, API_ERROR.streamExists);
      }, signal);
    }
  };
  try {
    await create(REPLICAS);
  } catch (error) {
    const number = apiErrorOf(error);
    const isRefusedByCluster = number === API_ERROR.noSuitablePeers || number === API_ERROR.noTier;
    if (!isRefusedByCluster && number !== API_ERROR.notClustered) throw error;
    await create(1);
    if (isRefusedByCluster) {
      onWarning(`the farm's streams have one replica, because the cluster refused ${REPLICAS}`);
    }
  }
}

/** -1: no limit. An account with tiers counts a stream once; any other counts each replica. */
export function maxBytesOf(account: Json, replicas: number): number {
  const tier = objectOf(account['tiers'])[`R${replicas}`];
  const usage = objectOf(tier ?? account);
  const limits = objectOf(usage['limits']);
  if (limits['max_bytes_required'] !== true) return -1;
  const limit = (key: string): number =>
    numberOf(limits[key]) > 0 ? numberOf(limits[key]) : Infinity;
  const taken = Math.max(numberOf(usage['reserved_storage']), numberOf(usage['storage']));
  const free = (limit('max_storage') - taken) / (tier === undefined ? replicas : 1);
  const share = Math.max(1, Math.floor(free * SHARE_OF_FREE_STORAGE));
  return Math.min(RESERVED_BYTES_MAX, limit('storage_max_stream_bytes'), share);
}
