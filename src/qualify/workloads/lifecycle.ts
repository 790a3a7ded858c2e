/**
 * Creates, updates and deletes consumers of the stream, and empty streams beside it. It also
 * updates the consumers that are being read. What the
 * servers confirm holds on every replica. A request that failed may have happened or not, even
 * later, but alike on every replica. So its stream or consumer is left alone from then on, apart
 * from the two oldest ones after the faults.
 */
import { getOrInsert } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { listed } from '../../base/text.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { apiErrorOf } from '../../nats/jetstream/requests.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { changedKeys, differs, isQueue, replicasOf, withoutKeys } from '../config.js';
import type { Obstacle } from '../symptoms.js';
import { changedSettings, wantedSettings, type Extent } from './consumer-changes.js';
import type { Changeable, Client, Context, Workload } from './workload.js';

/** With this many streams and consumers beside the oldest ones, one is deleted before another is created. */
const LIVING_MAX = 4;
const PENDING = 'max_ack_pending';

/** As a pass names it. */
export const UNUPDATED = 'a fault after an update of each consumer';

const UNPREPARED = 'some changes of streams and consumers before the faults';

/** Those of each consumer after the faults, one in each step. */
export const LATE_UPDATES = ['wait', 'limit'] as const;

export const lifecycle: Workload = {
  topic: 'changes of consumers',
  needs: {},
  unfit: () => null,
  clientOf: (context) => new Lifecycle(context),
};

interface Asset {
  readonly kind: 'stream' | 'consumer';
  readonly name: string;
  /** Its configuration without the description, as it is sent. */
  readonly sent: Json;
  /** The same as the servers confirmed it, with their defaults. */
  answer?: Json;
  /** The descriptions that it may have, the confirmed one first. Null: it does not exist. */
  states: (string | null)[];
  /** No later request may hide what the faults do to it. */
  isKept?: boolean;
}

type Listed = Pick<Asset, 'kind' | 'name' | 'states'>;

class Lifecycle implements Client {
  confirmed = 0;
  readonly load = {
    everyMs: 1_000,
    kind: () => this.#kind,
    atOnce: 1,
    inARow: 1,
    step: () => this.#step(),
  };
  readonly #untested: string[] = [];
  /** When the first update of each consumer was confirmed. */
  readonly #updatedMs = new Map<Changeable, number>();
  readonly #context: Context;
  #kind: string | undefined;
  readonly #assets: Asset[] = [];
  readonly #replicas: number;
  /** The consumers that it updates during the faults. */
  #changed: readonly Changeable[] | undefined;
  /** The assets that passed the latest audit. Null until the first one. */
  #sound: readonly Asset[] | null = null;
  /** The oldest of each kind, until they are deleted after the faults. */
  #oldest: Asset[] | undefined;
  #lateSteps = 0;

  constructor(context: Context) {
    this.#context = context;
    this.#replicas = replicasOf(context.configs()[0]!);
  }

  get untested(): string[] {
    const { consumers, disturbances } = this.#context;
    const { lastUpsetMs } = disturbances;
    const isLate = (each: Changeable): boolean =>
      (this.#updatedMs.get(each) ?? Infinity) > lastUpsetMs;
    return lastUpsetMs > 0 && consumers().some(isLate)
      ? [...this.#untested, UNUPDATED]
      : this.#untested;
  }

  /** Every fault follows each kind of request, whatever the load draws. */
  async prepare(seed: number): Promise<void> {
    await this.#makeEach(true).catch(() => this.#untested.push(UNPREPARED));
    // An update can make up for what the creation has left out, so the seeds take turns.
    for (const consumer of seed % 2 === 1 ? this.#context.consumers() : [])
      await this.#update(consumer, 'first').catch(() => undefined);
  }

  async #update(consumer: Changeable, extent: Extent): Promise<void> {
    await consumer.change(extent);
    getOrInsert(this.#updatedMs, consumer, () => Date.now());
  }

  async audit(): Promise<Obstacle[]> {
    const { inventory, stream } = this.#context;
    this.#sound ??= [];
    const holders = (await inventory.copiesOf(stream)).size;
    const obstacles = this.#assets.map(async (asset) =>
      asset.kind === 'stream'
        ? obstaclesOf(asset, await inventory.copiesOf(asset.name), this.#replicas)
        : obstaclesOf(asset, await inventory.copiesOf(stream, asset.name), holders),
    );
    const found = await Promise.all(obstacles);
    const sound = this.#assets.filter((_, at) => found[at]?.length === 0);
    this.#sound = sound;
    const mislisted = await this.#mislisted(
      holders === 0 ? [] : [...sound, ...(await this.#tested())],
    ).catch((error: unknown) => {
      // A list that is not given must not hide what the replicas show.
      if (found.flat().length === 0) throw error;
      return [];
    });
    return [...found.flat(), ...mislisted];
  }

  /** Its stream, and the consumers that the run reads and a server has. */
  async #tested(): Promise<Listed[]> {
    const { inventory, stream, consumers } = this.#context;
    const tested: Listed[] = [{ kind: 'stream', name: stream, states: [''] }];
    for (const { name } of consumers())
      if ((await inventory.copiesOf(stream, name)).size > 0)
        tested.push({ kind: 'consumer', name, states: [''] });
    return tested;
  }

  /** The metadata can keep what no server runs, and then refuses its subjects or counts it toward a limit. */
  async #mislisted(assets: readonly Listed[]): Promise<Obstacle[]> {
    const { admin, stream } = this.#context;
    const has = (kind: Asset['kind']): boolean => assets.some((each) => each.kind === kind);
    const names = {
      stream: has('stream') ? await withRetries(() => admin.streamNames()) : [],
      consumer: has('consumer') ? await withRetries(() => admin.consumerNames(stream)) : [],
    };
    return assets.flatMap(({ kind, name, states }): Obstacle[] => {
      const isListed = names[kind].includes(name);
      if (states.some((state) => (state !== null) === isListed)) return [];
      const what = isListed ? 'deleted, and is still listed' : 'created, and is not listed';
      const text = `the ${kind} ${name} was ${what}`;
      return [
        {
          symptom: isListed ? 'revived' : 'vanished',
          amount: 1,
          parts: [`list of ${kind}s`],
          text,
        },
      ];
    });
  }

  async #step(): Promise<string | null> {
    try {
      await (this.#context.disturbances.areOn ? this.#changeOne() : this.#changeEach());
    } catch (error) {
      return toErrorData(error).message;
    }
    this.confirmed++;
    return null;
  }

  async #changeOne(): Promise<void> {
    const { prng, consumers } = this.#context;
    // An update could repair a damaged consumer, so only some consumers are updated.
    const changed = (this.#changed ??= consumers().filter(() => prng.chance('changed', 1, 3)));
    // The oldest of each kind is kept for the requests after the faults.
    const oldest = this.#kinds.map((kind) => oldestOf(kind, this.#assets));
    const lacking = this.#kinds.find((_, at) => oldest[at] === undefined);
    const living = this.#assets.filter((each) => isChangeable(each) && !oldest.includes(each));
    if (lacking !== undefined) {
      await this.#set(this.#add(lacking), 'created');
    } else if (changed.length > 0 && prng.chance('read', 1, 3)) {
      this.#kind = 'update a consumer';
      await this.#update(prng.pick('consumer', changed), 'drawn');
    } else if (living.length === 0 || (living.length < LIVING_MAX && prng.chance('new', 1, 2))) {
      const kind = prng.chance('consumer', 2, 3) ? this.#kinds.at(-1)! : 'stream';
      await this.#set(this.#add(kind), 'created');
    } else {
      const state = prng.chance('update', 1, 2) ? `step ${this.confirmed}` : null;
      await this.#set(prng.pick('asset', living), state);
    }
  }

  /** After the faults, every kind of request has to succeed. */
  async #changeEach(): Promise<void> {
    // An update could repair a consumer, so its check has to come first.
    if (this.#sound !== null) {
      // A new message would set a timer again that an update has lost.
      for (const consumer of this.#context.consumers()) await consumer.leaveOneOpen();
      const extent = LATE_UPDATES[this.#lateSteps % LATE_UPDATES.length]!;
      for (const consumer of this.#context.consumers()) await consumer.change(extent);
      await this.#changeOldest(this.#sound);
    }
    await this.#makeEach(false);
    if (this.#sound !== null) this.#lateSteps++;
  }

  /** Creates two of each kind, updates one and deletes the other. */
  async #makeEach(isKept: boolean): Promise<void> {
    for (const kind of this.#kinds) {
      for (const state of ['updated', null]) {
        const asset = Object.assign(this.#add(kind), { isKept });
        await this.#set(asset, 'created');
        await this.#set(asset, state);
      }
    }
  }

  /** Updates and deletes them. A failed request is repeated, because one for a newer asset would prove less. */
  async #changeOldest(sound: readonly Asset[]): Promise<void> {
    const oldest = (this.#oldest ??= this.#kinds.flatMap((kind) => oldestOf(kind, sound) ?? []));
    for (const asset of [...oldest]) {
      const isRepeated = asset.states.includes(null);
      if (!isRepeated) await this.#set(asset, 'old');
      await this.#set(asset, null).catch((error: unknown) => {
        if (!isRepeated || apiErrorOf(error) !== API_ERROR[`${asset.kind}NotFound`]) throw error;
        asset.states = [null];
        this.#untested.push(`a confirmed delete of an old ${asset.kind}`);
      });
      oldest.shift();
    }
  }

  get #kinds(): Asset['kind'][] {
    return this.#context.configs().every(takesAnyConsumer) ? ['stream', 'consumer'] : ['stream'];
  }

  #add(kind: Asset['kind']): Asset {
    const prefix = kind === 'stream' ? `${this.#context.stream}-` : '';
    const { streamNames = [], consumers } = this.#context;
    const taken = kind === 'stream' ? streamNames : consumers().map((each) => each.name);
    let name = `${prefix}lockstep-${this.#assets.length}`;
    while (taken.includes(name)) name += '-own';
    const subjects = [`$LOCKSTEP.lifecycle.${name}`];
    const sent =
      kind === 'stream'
        ? { subjects, storage: 'file', num_replicas: this.#replicas }
        : { ack_policy: 'explicit', deliver_policy: 'all' };
    this.#assets.push({ kind, name, sent, states: [null] });
    return this.#assets.at(-1)!;
  }

  async #set(asset: Asset, state: string | null): Promise<void> {
    const isNew = asset.states[0] === null;
    this.#kind = `${state === null ? 'delete' : isNew ? 'create' : 'update'} a ${asset.kind}`;
    asset.states.push(state);
    if (state === null) await this.#delete(asset);
    else this.#noteAnswer(asset, objectOf((await this.#put(asset, state, isNew))['config']));
    asset.states = [state];
  }

  /** An update changes no default, but that of `max_ack_pending` follows the limits of the stream. */
  #noteAnswer(asset: Asset, latest: Json): void {
    const limits = new Set(
      this.#context.configs().map((each) => numberOf(objectOf(each['consumer_limits'])[PENDING])),
    );
    const kept = withoutKeys(asset.answer ?? {}, (key) => key === PENDING && limits.size > 1);
    asset.answer = { ...latest, ...kept };
  }

  #put({ kind, name, sent }: Asset, description: string, isNew: boolean): Promise<Json> {
    const { admin, stream } = this.#context;
    if (kind === 'consumer')
      return admin.createDurable(stream, { ...sent, durable_name: name, description }, !isNew);
    const config = { ...sent, name, description };
    // Only the answer itself is tested, so nothing waits for the meta leader's list.
    return isNew ? admin.createStream(config, false) : admin.updateStream(config);
  }

  #delete({ kind, name }: Asset): Promise<unknown> {
    const { admin, stream } = this.#context;
    return kind === 'stream'
      ? admin.deleteExisting(name, null)
      : admin.deleteExisting(stream, name);
  }
}

function oldestOf(kind: Asset['kind'], assets: readonly Asset[]): Asset | undefined {
  return assets.find((each) => each.kind === kind && isChangeable(each));
}

function isChangeable({ states, isKept }: Asset): boolean {
  return isKept !== true && states.length === 1 && states[0] !== null;
}

function takesAnyConsumer(config: Json): boolean {
  const expires = numberOf(objectOf(config['consumer_limits'])['inactive_threshold']) > 0;
  return !isQueue(config) && !expires && numberOf(config['max_consumers']) <= 0;
}

/** Whether a copy has the settings of an asset, apart from its description. */
function isIntact({ kind, sent, answer }: Asset, copy: Json): boolean {
  const own = { ...sent, description: copy['description'] };
  if (answer === undefined)
    return Object.keys(sent).every(
      (key) => key === 'num_replicas' || !differs(key, copy[key], sent[key]),
    );
  const keys =
    kind === 'stream'
      ? changedKeys(copy, { ...own, name: answer['name'] }, { ...answer, ...own })
      : changedSettings(copy, wantedSettings(own, answer), own);
  return keys.length === 0 && (kind === 'consumer' || replicasOf(copy) === replicasOf(sent));
}

/** @param copies  by server */
function obstaclesOf(
  asset: Asset,
  copies: ReadonlyMap<string, Json>,
  replicas: number,
): Obstacle[] {
  const { kind, name, states } = asset;
  const title = `the ${kind} ${name}`;
  const parts = [`${kind}s`];
  const wrong = [...copies]
    .filter(
      ([, config]) => !states.includes(textOf(config['description'])) || !isIntact(asset, config),
    )
    .map(([server]) => server);
  if (wrong.length > 0) {
    const [amount, where] = [wrong.length, listed(wrong)];
    return states.every((state) => state === null)
      ? [{ symptom: 'revived', amount, parts, text: `${title} was deleted, and is on ${where}` }]
      : [
          {
            symptom: 'outdated',
            amount,
            parts,
            text: `${title} lacks confirmed settings on ${where}`,
          },
        ];
  }
  if (new Set(Array.from(copies.values(), (config) => config['description'])).size > 1)
    return [
      {
        symptom: 'outdated',
        amount: 1,
        parts,
        text: `the replicas of ${title} have different settings`,
      },
    ];
  if (states.includes(null) || copies.size >= replicas) return [];
  if (copies.size === 0)
    return [
      { symptom: 'vanished', amount: 1, parts, text: `${title} was created, and no server has it` },
    ];
  const text = `${title} is only on ${listed([...copies.keys()])}`;
  return [{ symptom: 'behind', amount: replicas - copies.size, parts, text }];
}
