/** An upgraded server returns as a follower. So it is left to chance whether the new version leads while others run the old one. */
import type { Json } from '../base/json.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { replicasOf } from './config.js';
import type { TestedStream } from './stream.js';
import { MIXED_LEADER } from './untested.js';

/** The replicas of a stream, or of one of its consumers. */
interface Group {
  readonly stream: TestedStream;
  readonly info: () => Promise<Json>;
}

export class MixedLeaders {
  readonly #streams: readonly TestedStream[];
  readonly #admin: JetStreamAdmin;
  /** Those that no upgraded server was seen to lead; null: no upgrade has waited for another. */
  #open: Group[] | null = null;

  constructor(streams: readonly TestedStream[], admin: JetStreamAdmin) {
    this.#streams = streams;
    this.#admin = admin;
  }

  /** Call it at the end of the wait between two upgrades. */
  async look(upgraded: readonly string[]): Promise<void> {
    const open = this.#open ?? this.#groups();
    const infos = await Promise.all(open.map(({ info }) => info().catch(() => null)));
    this.#open = open.filter(
      (_, at) => !upgraded.includes(placementOf(infos[at] ?? {}).leader ?? ''),
    );
  }

  noteUnmet(): void {
    for (const { stream } of this.#open ?? []) stream.untested.push(MIXED_LEADER);
  }

  #groups(): Group[] {
    const replicated = this.#streams.filter(({ config }) => replicasOf(config) > 1);
    return replicated.flatMap((stream) => [
      { stream, info: () => this.#admin.streamInfo(stream.name) },
      ...stream.consumers.map(({ name }) => ({
        stream,
        info: () => this.#admin.consumerInfo(stream.name, name),
      })),
    ]);
  }
}
