/** The rates of real nats-servers: of ours, started for a run, or of a cluster that is there. */
import { LockstepError, toErrorData } from '../base/errors.js';
import { OwnSite } from '../nats/own-site.js';
import { findServer } from '../nats/server.js';
import type { Site } from '../nats/site.js';
import { measureStreams, type StreamRates } from '../nats/stream-rates.js';
import { TheirSite, type TheirCluster } from '../nats/their-site.js';
import { grouped } from '../base/text.js';
import { builtIn } from './plan.js';
import type { FigureSpec, Measurement, Problem, Work } from './types.js';

export interface Servers {
  readonly open: (signal: AbortSignal) => Promise<Site>;
  /** Messages a second at most; null: as many as the servers take. */
  readonly rate: number | null;
  readonly isTheirs: boolean;
}

export function ownServers({ replicas }: Pick<Work, 'replicas'>): Servers {
  return {
    open: (signal) => OwnSite.start({ binary: findServer(process.env)!, replicas, signal }),
    ...{ rate: null, isTheirs: false },
  };
}

/**
 * A cluster that is there: streams are removed at the end.
 *
 * @param rate  messages a second at most; null: publishing backs off when the servers queue
 */
export function theirServers(their: TheirCluster, work: Work, rate: number | null): Servers {
  const { replicas, messages, size } = work;
  // Its faults are checked against the cluster's name before anything is made.
  const faults = their.allowFaults ? [{ stepDown: 'leader', at: '0ms' }] : [];
  const plan = builtIn({
    ...{ name: 'rates', replicas, faults },
    origin: { synthetic: { messages, size } },
  });
  return { open: () => TheirSite.open(their, plan), rate, isTheirs: true };
}

const RATES: Readonly<Record<keyof StreamRates, readonly [name: string, what: string]>> = {
  mirrored: ['mirror', ''],
  oneByOne: ['one by one', 'published, each after the one before was acknowledged'],
  published: ['publish', 'published, many at once'],
  read: ['read', 'by one consumer'],
};

/** A mirror of a stream that was filled before. @param rates  those that are reported */
export function ratesOnServers(
  work: Work,
  { open, rate, isTheirs }: Servers,
  rates: readonly (keyof StreamRates)[],
): Measurement {
  const { messages, size, replicas } = work;
  const streams = { messages, size, replicas, rate, isRead: rates.includes('read') };
  const whole = `${grouped(messages)} messages of ${size} bytes`;
  const figures = rates.map((each): FigureSpec => {
    const [name, what] = RATES[each];
    return { name, unit: 'msgs/s', what: what === '' ? whole : what };
  });
  return {
    ...{ name: 'mirror', on: 'nats', figures },
    take: async (_run, signal) => {
      try {
        const site = await open(signal);
        const found = await measureStreams(site, streams, signal);
        return { values: rates.map((each) => found[each]), problem: null };
      } catch (error) {
        // Every run would meet it.
        if (toErrorData(error).code === 'usage') throw error;
        return { values: null, problem: problemOf(error, isTheirs) };
      }
    },
  };
}

/** Errors: usage, when servers that are not ours refuse what is asked of them. */
function problemOf(error: unknown, isTheirs: boolean): Problem {
  const { code, message: text } = toErrorData(error);
  if (isTheirs && code === 'originRefused') throw new LockstepError('usage', text);
  const isOpen = code === 'timeout' || code === 'interrupted';
  return { verdict: isOpen ? 'inconclusive' : 'harness', text };
}
