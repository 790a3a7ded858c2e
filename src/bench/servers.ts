/** Measurements of real nats-servers at rest: servers started for a run, or a user's cluster. */
import { LockstepError, toErrorData } from '../base/errors.js';
import { grouped } from '../base/text.js';
import type { Deployment } from '../drivers/nats/deployment.js';
import { ExternalCluster, type ExternalClusterOptions } from '../drivers/nats/external-cluster.js';
import { ManagedCluster } from '../drivers/nats/managed-cluster.js';
import { measureStreams, type StreamRates, type StreamWork } from '../drivers/nats/stream-rates.js';
import { StreamTimes } from '../drivers/nats/stream-times.js';
import { API_ERROR } from '../nats/assumptions.js';
import { apiErrorOf, hasNoResponders } from '../nats/jetstream/requests.js';
import { findServer } from '../nats/servers/binary.js';
import { commitFigures, COMMITS_A_SECOND, COMMITS_FOR_S, commitValues } from './measurements.js';
import { builtIn } from './plan.js';
import type { FigureSpec, Measurement, Problem, Work } from './types.js';

export interface Servers {
  readonly open: (signal: AbortSignal) => Promise<Deployment>;
  /** Messages a second at most; null: as many as the servers take. */
  readonly rate: number | null;
  readonly isExternal: boolean;
}

export function managedServers({ replicas }: Pick<Work, 'replicas'>): Servers {
  return {
    open: (signal) => ManagedCluster.start({ binary: findServer(process.env)!, replicas, signal }),
    rate: null,
    isExternal: false,
  };
}

/**
 * A cluster that is there: streams are removed at the end.
 *
 * @param rate  messages a second at most; null: publishing backs off when the servers queue
 */
export function externalServers(
  their: ExternalClusterOptions,
  work: Work,
  rate: number | null,
): Servers {
  const { replicas, messages, size } = work;
  // Its faults are checked against the cluster's name before anything is made.
  const faults = their.allowFaults ? [{ stepDown: 'leader', at: '0ms' }] : [];
  const plan = builtIn({
    name: 'rates',
    replicas,
    faults,
    origin: { synthetic: { messages, size } },
  });
  const maxAgeMs = maxAgeMsOf(messages, rate);
  return { open: () => ExternalCluster.open({ ...their, maxAgeMs }, plan), rate, isExternal: true };
}

/**
 * When messages expire that a killed benchmark left behind: an hour after publishing, mirroring and
 * reading should have ended, at 100 messages a second or the given rate if that is lower.
 */
export function maxAgeMsOf(messages: number, rate: number | null): number {
  return (3_600 + Math.ceil((3 * messages) / Math.min(rate ?? Infinity, 100))) * 1_000;
}

const RATES: Readonly<Record<keyof StreamRates, readonly [name: string, what: string]>> = {
  mirrored: ['mirror', ''],
  oneByOne: ['one by one', 'published, each after the one before was acknowledged'],
  published: ['publish', 'published, many at once'],
  read: ['read', 'by one consumer'],
};

/** A mirror of a stream that was filled before. @param rates  those that are reported */
export function ratesOnServers(
  work: Omit<StreamWork, 'rate' | 'isRead'>,
  { open, rate, isExternal }: Servers,
  rates: readonly (keyof StreamRates)[],
): Measurement {
  const { messages, size } = work;
  const streams = { ...work, rate, isRead: rates.includes('read') };
  const whole = `${grouped(messages)} messages of ${size} bytes`;
  const figures = rates.map((each): FigureSpec => {
    const [name, what] = RATES[each];
    const how = each === 'read' ? 'its bytes limited' : 'limited';
    const limit = rate === null || each === 'mirrored' ? '' : `; ${how} by --rate ${rate}`;
    return { name, unit: 'msgs/s', what: `${what === '' ? whole : what}${limit}` };
  });
  return onServers('mirror', figures, isExternal, async (signal) => {
    const found = await measureStreams(await open(signal), streams, signal);
    return rates.map((each) => found[each]);
  });
}

/** A gap and single commits, on servers of our own. */
export function timesOnServers(work: Work): Measurement[] {
  const timed = (
    figures: readonly [FigureSpec, ...FigureSpec[]],
    take: (times: StreamTimes) => Promise<number[]>,
  ): Measurement =>
    onServers(figures[0].name, figures, false, async (signal) => {
      await using site = await managedServers(work).open(signal);
      await using times = await StreamTimes.open(site, work, signal);
      return await take(times);
    });
  const what = `${grouped(work.gap)} sequences`;
  const gap = timed([{ name: 'gap', unit: 'ms', what }], async (times) => [await times.gapMs()]);
  const commit = timed(commitFigures('from a publish until it is acknowledged'), async (times) =>
    commitValues(await times.commitsMs(COMMITS_A_SECOND, COMMITS_FOR_S)),
  );
  return [...(work.skip.includes('entries') ? [gap] : []), ...(work.replicas > 1 ? [commit] : [])];
}

function onServers(
  name: string,
  figures: readonly FigureSpec[],
  isExternal: boolean,
  valuesOf: (signal: AbortSignal) => Promise<readonly (number | null)[]>,
): Measurement {
  return {
    name,
    on: 'nats',
    figures,
    take: async (_run, signal) => {
      try {
        return { values: await valuesOf(signal), problem: null };
      } catch (error) {
        // Every run would meet it.
        if (toErrorData(error).code === 'usage') throw error;
        return { values: null, problem: problemOf(error, isExternal) };
      }
    },
  };
}

/** Errors: usage, when servers that are not ours refuse what is asked of them. */
function problemOf(error: unknown, isExternal: boolean): Problem {
  const { code, message: text } = toErrorData(error);
  if (isExternal && apiErrorOf(error) === API_ERROR.noSuitablePeers) {
    const hint =
      'too few servers have room for the streams; lower --replicas, --messages or --size';
    throw new LockstepError('usage', `--cluster: ${hint} (${text})`);
  }
  if (hasNoResponders(error))
    return { verdict: 'inconclusive', text: `${text}; a leader may have moved` };
  if (isExternal && code === 'originRefused') throw new LockstepError('usage', text);
  const isOpen = code === 'timeout' || code === 'interrupted';
  return { verdict: isOpen ? 'inconclusive' : 'harness', text };
}
