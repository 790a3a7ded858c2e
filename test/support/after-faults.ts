/** A stream after the faults, on one simulated server. */
import type { Json } from '../../src/base/json.js';
import { createPrng } from '../../src/base/prng.js';
import type { JetStreamAdmin } from '../../src/nats/jetstream/admin.js';
import { Disturbances } from '../../src/qualify/disturbances.js';
import { Inventory } from '../../src/qualify/inventory.js';
import { planExplicit } from '../../src/qualify/plan.js';
import { Recovery } from '../../src/qualify/recovery.js';
import { TestedStream } from '../../src/qualify/stream.js';
import type { WorkloadName } from '../../src/qualify/workloads/list.js';
import type { Seen } from '../../src/qualify/workloads/workload.js';
import type { ClusterMonitor } from '../../src/testbed/monitor.js';

const DEFAULTS = { duplicate_window: 120e9, deny_purge: false, max_consumers: -1, of_today: 1 };

export const SHARED = {
  prng: createPrng(1),
  inventory: new Inventory([]),
  disturbances: new Disturbances(),
};
SHARED.disturbances.overMs = 1;

export const EMPTY = { messages: 0, bytes: 0, first_seq: 0, last_seq: 0 };
export const NOTHING = {
  found: new Map(),
  held: new Map(),
  copies: [],
  markers: new Map(),
  removedMs: () => 0,
  seqOf: ({ seq }: { seq: number | null }) => seq,
  isAcknowledged: () => false,
} as unknown as Seen;

export interface Tested {
  readonly stream: TestedStream;
  readonly recovery: Recovery;
  readonly monitor: ClusterMonitor;
  readonly admin: JetStreamAdmin;
}

interface Setting {
  readonly stallAtMostMs?: number;
  readonly disturbances?: Disturbances;
  readonly workloads?: WorkloadName[];
  readonly consumer?: Json;
  /** The stream that it copies. */
  readonly origin?: TestedStream;
}

/** @param damage  what the faults do to the configuration */
export async function afterFaults(
  own: Json,
  damage: Json = {},
  setting: Setting = {},
): Promise<Tested> {
  const { stallAtMostMs = 0, disturbances = SHARED.disturbances, workloads = [], origin } = setting;
  const name = origin === undefined ? 'S' : 'COPY';
  const consumers = [{ config: { durable_name: 'books', ...setting.consumer } }];
  const streams = [{ config: { name, ...own }, consumers, workloads }];
  const plan = planExplicit({ version: 1, name: 'a', streams, faults: [] }, false).streams.at(-1);
  let config: Json = {};
  const store = (sent: Json): Promise<Json> =>
    Promise.resolve({ config: (config = { ...DEFAULTS, ...sent }) });
  const admin = {
    createStream: store,
    updateStream: store,
    streamInfo: () => Promise.resolve({ config, state: EMPTY, created: new Date(0).toISOString() }),
    createDurable: (_: string, sent: Json) => Promise.resolve({ config: sent }),
    firstStored: () => Promise.resolve(null),
    messageAt: () => Promise.resolve(null),
    consumerInfo: () => Promise.resolve({}),
  } as unknown as JetStreamAdmin;
  const monitor = {
    lateMs: 0,
    leaderOf: () => 'n1',
    answering: ['n1'],
    copiesOf: () => new Map([['n1', { config, last: 0 }]]),
    furthest: () => ({ last: 0 }),
  } as unknown as ClusterMonitor;
  const { signal } = new AbortController();
  const stream = new TestedStream({
    plan: plan!,
    position: 0,
    origins: origin === undefined ? [] : [origin],
    admin,
    ...SHARED,
    disturbances,
  });
  await stream.create(signal);
  config = JSON.parse(JSON.stringify({ ...config, ...damage })) as Json;
  const options = {
    admin,
    monitor,
    stallAtMostMs: { copies: stallAtMostMs, others: stallAtMostMs },
    signal,
  };
  return { stream, recovery: new Recovery(stream, options), monitor, admin };
}
