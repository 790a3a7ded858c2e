/** What the servers report of the replicas of one consumer. Each check returns null if they pass it. */
import { maxOf, sumOf } from '../../base/collections.js';
import { numberOf, objectOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { listed } from '../../base/text.js';
import { placementOf } from '../../nats/jetstream/descriptions.js';
import { countedParts, type Obstacle } from '../symptoms.js';
import { changedSettings, wantedSettings } from './consumer-changes.js';
import type { ReplicaState } from './deliveries.js';
import type { Context } from './workload.js';

interface Position extends ReplicaState {
  readonly floorSeq: number;
}

export class ConsumerReplicas {
  readonly #name: string;
  readonly #title: string;
  readonly #context: Pick<Context, 'inventory' | 'stream'>;

  constructor(name: string, title: string, context: Pick<Context, 'inventory' | 'stream'>) {
    this.#name = name;
    this.#title = title;
    this.#context = context;
  }

  /** The servers of its stream that do not have it. Errors: timeout. */
  async absentFrom(): Promise<string[]> {
    const { inventory, stream } = this.#context;
    const copies = await inventory.copiesOf(stream, this.#name);
    return [...(await inventory.copiesOf(stream)).keys()].filter((server) => !copies.has(server));
  }

  async behind(info: Json): Promise<Obstacle | null> {
    // A server that has forgotten a consumer still lists its files for a while.
    const silent = placementOf(info).followers.filter(({ isCurrent }) => !isCurrent);
    const absent = [
      ...new Set([...silent.map(({ server }) => server), ...(await this.absentFrom())]),
    ];
    if (absent.length === 0) return null;
    const text = `${this.#title} is missing or behind on ${listed(absent)}`;
    return { symptom: 'behind', amount: absent.length, parts: ['copies'], text };
  }

  /** @param unknownTo  how many acknowledgements a replica lacks */
  async forgetful(unknownTo: (state: ReplicaState) => number): Promise<Obstacle | null> {
    if (!this.#context.inventory.hasFollowerStates) return null;
    return await this.#astray('acknowledgements', 'lacks confirmed acknowledgements', unknownTo);
  }

  /** As the leader, such a replica would skip the next messages. */
  async ahead(): Promise<Obstacle | null> {
    const { inventory, stream } = this.#context;
    const copies = [...(await inventory.infosOf(stream, null)).values()];
    const last = maxOf(copies.map((copy) => numberOf(objectOf(copy['state'])['last_seq'])));
    const what = 'is beyond the last message of its stream';
    return await this.#astray(
      'position',
      what,
      ({ lastSeq, floorSeq }) => Math.max(lastSeq, floorSeq) - last,
    );
  }

  /** @param changes  those that they may have. An unanswered update holds on all replicas or on none. */
  async outdated(sent: Json, answer: Json, changes: readonly Json[]): Promise<Obstacle | null> {
    const { inventory, stream } = this.#context;
    const wanted = wantedSettings(sent, answer);
    const copies = [...(await inventory.copiesOf(stream, this.#name))];
    const [wrong = []] = changes
      .map((each) =>
        copies.flatMap(([server, config]) => {
          const keys = changedSettings(config, { ...wanted, ...each }, sent);
          return keys.length === 0 ? [] : { server, keys };
        }),
      )
      .sort((one, other) => keyCount(one) - keyCount(other));
    if (wrong.length === 0) return null;
    const extent = countedParts(wrong.flatMap(({ keys }) => keys.map(plain)));
    const where = listed(wrong.map(({ server }) => server));
    const text = `${this.#title} has other settings on ${where}: ${listed(extent.parts)}`;
    return { symptom: 'outdated', amount: wrong.length, ...extent, text };
  }

  /** The replicas whose state is wrong. @param errorOf  by how many messages */
  async #astray(
    part: string,
    what: string,
    errorOf: (state: Position) => number,
  ): Promise<Obstacle | null> {
    const { inventory, stream } = this.#context;
    const wrong = [...(await inventory.infosOf(stream, this.#name))]
      .map(([server, info]) => ({ server, error: errorOf(stateOf(info)) }))
      .filter(({ error }) => error > 0);
    if (wrong.length === 0) return null;
    const text = `${this.#title} ${what} on ${listed(wrong.map(({ server }) => server))}`;
    const amounts = { [part]: sumOf(wrong, ({ error }) => error) };
    return { symptom: 'behind', amount: wrong.length, parts: [part], amounts, text };
  }
}

export function stateOf(info: Json): Position {
  const delivered = objectOf(info['delivered']);
  return {
    lastSeq: numberOf(delivered['stream_seq']),
    floorSeq: numberOf(objectOf(info['ack_floor'])['stream_seq']),
    lastDeliverySeq: numberOf(delivered['consumer_seq']),
    unacknowledged: numberOf(info['num_ack_pending']),
  };
}

function keyCount(replicas: readonly { readonly keys: readonly string[] }[]): number {
  return sumOf(replicas, ({ keys }) => keys.length);
}
