/** The same work and the same faults on threads and on real servers. */
import { ownServers, ratesOnServers } from '../src/bench/servers.js';
import { throughFaults, type Span } from '../src/bench/through-faults.js';
import { natsDriver } from '../src/drivers/nats/driver.js';
import { threadsDriver } from '../src/drivers/threads/driver.js';
import type { Group, Setting } from './measure.js';
import { clusterRate } from './throughput.js';
import { PAYLOAD_BYTES } from './trio/feed.js';

const WORK = { replicas: 3, size: PAYLOAD_BYTES, rate: 1_000 };
const SPAN: Span = { warmUpMs: 1_000, beforeMs: 750, loadMs: 3_800, isBesideServers: true };

export function mirrorBeside(setting: Setting): Group {
  const messages = setting.scaled(1e6);
  const ours = clusterRate('mirror', { messages, isSynced: false }, setting);
  const theirs = ratesOnServers({ ...WORK, messages }, ownServers(WORK), ['mirrored']);
  const inMemory = ratesOnServers({ ...WORK, messages, storage: 'memory' }, ownServers(WORK), [
    'mirrored',
  ]);
  const name = 'mirror in memory';
  const figures = inMemory.figures.map((figure) => ({ ...figure, name }));
  return { runs: 5, measurements: [ours, theirs, { ...inMemory, name, figures }] };
}

export function faultBeside(fault: string, runs: number, { hasher, isQuick }: Setting): Group {
  const span = { ...SPAN, outlastsElection: !isQuick };
  const measurements = [threadsDriver, natsDriver]
    .flatMap((driver) => throughFaults(WORK, span, { driver, hasher }).measurements)
    .filter(({ name }) => name === fault);
  return { runs, measurements };
}
