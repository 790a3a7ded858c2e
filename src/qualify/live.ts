/**
 * Describes the streams and consumers of a live cluster as a scenario. It asks only for their
 * configurations, and reads no message.
 */
import { maxOf } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { objectOf, textOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import type { JetStreamApi } from '../nats/jetstream/api.js';
import { isSet, originsOf, replicasOf, withoutCluster, withoutKeys } from './config.js';
import { planStreams, STREAMS_MAX } from './plan.js';
import type { StreamsScenario, StreamText } from './schema.js';
import { CONSUMERS_MAX } from './workloads/consumer-config.js';

/** Free text, which changes no behaviour and may be private. */
const PRIVATE = ['description', 'metadata'];

export type Descriptions = Pick<JetStreamApi, 'streamNames' | 'streamInfo' | 'consumers'>;

export interface LiveScenario {
  readonly scenario: StreamsScenario;
  /** What the scenario lacks, each with its reason. */
  readonly leftOut: readonly string[];
}

type Stream = StreamText & { readonly config: Json };

/**
 * Errors: timeout, originRefused.
 *
 * @param names  empty: all streams of the account
 */
export async function describeLive(
  api: Descriptions,
  names: readonly string[],
): Promise<LiveScenario> {
  const all = names.length === 0 ? (await api.streamNames()).sort() : [...new Set(names)];
  const leftOut = all.slice(STREAMS_MAX).map((name) => `${plain(name)}: name it to test it`);
  const found: Stream[] = [];
  for (const name of all.slice(0, STREAMS_MAX)) {
    const config = shortened(withoutCluster(objectOf((await api.streamInfo(name))['config'])));
    const durables = (await api.consumers(name))
      .map((info) => shortened(objectOf(info['config'])))
      .filter((each) => 'durable_name' in each);
    for (const { durable_name: extra } of durables.slice(CONSUMERS_MAX))
      leftOut.push(
        `${plain(textOf(extra))} of ${plain(name)}: a stream has at most ${CONSUMERS_MAX} consumers`,
      );
    const consumers = durables.slice(0, CONSUMERS_MAX).map((each) => ({ config: each }));
    found.push({ config, ...(consumers.length > 0 && { consumers }), workloads: 'all' });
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
    const refusal = refusalOf(
      scenarioOf([...streams.filter((each) => isRelated(each, stream)), stream]),
    );
    if (refusal === null) streams.push(stream);
    else leftOut.push(`${plain(textOf(stream.config['name']))}: ${refusal}`);
  }
  return { scenario: scenarioOf(streams), leftOut };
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
    return message.replace(/^.*?streams\[\d+\]\.(config\.)?/, '');
  }
}
