/** The replicas of each replicated stream, and of each of its consumers. */
import type { Json } from '../base/json.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placementOf, type Placement } from '../nats/jetstream/descriptions.js';
import { replicasOf } from './config.js';
import type { TestedStream } from './stream.js';

export interface ReplicaGroup {
  readonly stream: TestedStream;
  /** Null: those of the stream itself. */
  readonly consumer: string | null;
  /** As its leader sees it. Without an answer, it has none. */
  readonly placement: () => Promise<Placement>;
  readonly stepDown: () => Promise<void>;
  /** Whether its leader can have forgotten a pending message without telling its followers. */
  readonly mayDrop: () => boolean;
}

export function groupsOf(streams: readonly TestedStream[], admin: JetStreamAdmin): ReplicaGroup[] {
  const replicated = streams.filter(({ config }) => replicasOf(config) > 1);
  return replicated.flatMap((stream) => [
    {
      stream,
      consumer: null,
      placement: () => placementIn(admin.streamInfo(stream.name)),
      stepDown: () => admin.stepDown(stream.name, null),
      mayDrop: () => false,
    },
    ...stream.consumers.map((consumer) => ({
      stream,
      consumer: consumer.name,
      placement: () => placementIn(admin.consumerInfo(stream.name, consumer.name)),
      stepDown: () => admin.stepDownConsumer(stream.name, consumer.name),
      mayDrop: () => consumer.checks.mayDrop,
    })),
  ]);
}

async function placementIn(info: Promise<Json>): Promise<Placement> {
  return placementOf(await info.catch(() => ({})));
}
