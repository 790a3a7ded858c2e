/**
 * Describes the streams and consumers of a live cluster as a scenario. It asks only for their
 * configurations, and reads no message.
 */
import { maxOf } from '../base/collections.js';
import { ruleError, toErrorData } from '../base/errors.js';
import { numberOf, objectOf, textOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import type { JetStreamApi } from '../nats/jetstream/api.js';
import { isSet, originsOf, replicasOf, withoutCluster, withoutKeys } from './config.js';
import { planStreams, STREAMS_MAX } from './plan.js';
import { LEFT_OUT_MAX, type StreamsScenario, type StreamText } from './schema.js';
import { consumerNameOf, CONSUMERS_MAX, INACTIVE_NS_MIN } from './workloads/consumer-config.js';

/** Free text, which changes no behaviour and may be private. */
const PRIVATE = ['description', 'metadata'];

export type Descriptions = Pick<JetStreamApi, 'streamNames' | 'streamInfo' | 'consumers'>;

export interface LiveScenario {
  readonly scenario: StreamsScenario;
  /** What the scenario lacks, each with its reason. */
  readonly leftOut: readonly string[];
}

type Stream = StreamText & { readonly config: Json; readonly consumers?: { config: Json }[] };

/**
 * Errors: timeout, originRefused; usage, if a named stream cannot be tested.
 *
 * @param names  empty: all streams of the account. The origins of a copy come with it.
 */
export async function describeLive(
  api: Descriptions,
  names: readonly string[],
): Promise<LiveScenario> {
  const existing = (await api.streamNames()).sort();
  const wanted = new Set(names.length === 0 ? existing : names);
  /** The reasons, by the name of a stream or consumer. */
  const leftOut = new Map<string, string>();
  const found: Stream[] = [];
  for (const name of wanted) {
    if (found.length === STREAMS_MAX) {
      leftOut.set(name, 'name it to test it');
      continue;
    }
    const config = shortened(withoutCluster(objectOf((await api.streamInfo(name))['config'])));
    for (const origin of originsOf(config)) if (existing.includes(origin)) wanted.add(origin);
    const consumers = (await api.consumers(name))
      .map((info) => ({ config: shortened(objectOf(info['config'])) }))
      .filter((each) => isLasting(each.config));
    found.push({ config, consumers, workloads: 'all' });
  }
  const servers = maxOf(found.map(({ config }) => replicasOf(config))) > 3 ? 5 : 3;
  const scenarioOf = (streams: Stream[]): StreamsScenario => {
    return { version: 1, name: 'our streams', servers, streams, faults: 'generated' };
  };
  // A stream is planned after those that it copies.
  const depthOf = ({ config }: Stream, left = 2): number =>
    maxOf([
      0,
      ...found
        .filter((each) => left > 0 && originsOf(config).includes(textOf(each.config['name'])))
        .map((each) => 1 + depthOf(each, left - 1)),
    ]);
  const streams: Stream[] = [];
  for (const stream of found.toSorted((one, other) => depthOf(one) - depthOf(other))) {
    const name = textOf(stream.config['name']);
    const related = streams.filter((each) => isRelated(each, stream));
    const refusalWith = (consumers: { config: Json }[]): string | null =>
      refusalOf(scenarioOf([...related, withConsumers(stream, consumers)]));
    const refusal = refusalWith([]);
    if (refusal !== null) {
      if (names.includes(name)) throw ruleError(plain(name), `lockstep cannot test it: ${refusal}`);
      leftOut.set(name, refusal);
      continue;
    }
    const kept: { config: Json }[] = [];
    for (const consumer of stream.consumers ?? []) {
      const reason =
        kept.length === CONSUMERS_MAX
          ? `lockstep reads at most ${CONSUMERS_MAX} consumers of a stream`
          : refusalWith([...kept, consumer]);
      if (reason === null) kept.push(consumer);
      else leftOut.set(`${consumerNameOf(consumer)} of ${name}`, reason);
    }
    streams.push(withConsumers(stream, kept));
  }
  const named = [...leftOut.keys()].slice(0, LEFT_OUT_MAX).map(plain);
  return {
    scenario: { ...scenarioOf(streams), ...(named.length > 0 && { leftOut: named }) },
    leftOut: [...leftOut].map(([name, reason]) => `${plain(name)}: ${reason}`),
  };
}

/** Servers keep consumers of their own for mirrors and sources. */
function isLasting(config: Json): boolean {
  if (config['direct'] === true || config['sourcing'] === true) return false;
  return 'durable_name' in config || numberOf(config['inactive_threshold']) >= INACTIVE_NS_MIN;
}

function withConsumers({ config }: Stream, consumers: { config: Json }[]): Stream {
  return { config, ...(consumers.length > 0 && { consumers }), workloads: 'all' };
}

/** Without the keys that are off. A consumer that acknowledges nothing has to say so. */
function shortened(config: Json): Json {
  const isOff = (key: string, value: unknown): boolean => key !== 'ack_policy' && !isSet(value);
  return withoutKeys(config, (key, value) => PRIVATE.includes(key) || isOff(key, value));
}

function isRelated(earlier: Stream, later: Stream): boolean {
  const republishes = [earlier, later].some(({ config }) => 'republish' in config);
  return republishes || originsOf(later.config).includes(textOf(earlier.config['name']));
}

function refusalOf(raw: StreamsScenario): string | null {
  try {
    planStreams({ raw, where: () => '' }, { readFile: () => '', canUpgrade: false });
    return null;
  } catch (error) {
    const { code, message } = toErrorData(error);
    if (code !== 'usage') throw error;
    return message.replace(/^.*?streams\[\d+\]\.(config\.|consumers\[\d+\]: )?/, '');
  }
}
