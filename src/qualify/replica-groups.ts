/** The replicas of each replicated stream, and of each of its consumers. */
import type { Json } from '../base/json.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { replicasOf } from './config.js';
import type { TestedStream } from './stream.js';

export interface ReplicaGroup {
  readonly stream: TestedStream;
  /** Null: those of the stream itself. */
  readonly consumer: string | null;
  /** The leader comes first. Empty: it has none, or gives no answer. */
  readonly servers: () => Promise<string[]>;
  readonly stepDown: () => Promise<void>;
}

export function groupsOf(streams: readonly TestedStream[], admin: JetStreamAdmin): ReplicaGroup[] {
  const replicated = streams.filter(({ config }) => replicasOf(config) > 1);
  return replicated.flatMap((stream) => [
    {
      stream,
      consumer: null,
      servers: () => serversIn(admin.streamInfo(stream.name)),
      stepDown: () => admin.stepDown(stream.name, null),
    },
    ...stream.consumers.map(({ name }) => ({
      stream,
      consumer: name,
      servers: () => serversIn(admin.consumerInfo(stream.name, name)),
      stepDown: () => admin.stepDownConsumer(stream.name, name),
    })),
  ]);
}

async function serversIn(info: Promise<Json>): Promise<string[]> {
  const { leader, followers } = placementOf(await info.catch(() => ({})));
  return leader === null ? [] : [leader, ...followers.map(({ server }) => server)];
}
