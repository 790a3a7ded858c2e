/** Runs one drawn cluster, damages it from outside, and sets lockstep's verdicts against the oracle. */
import { setMaxListeners } from 'node:events';
import { connect } from 'nats';
import type { StreamResult } from '../../../src/qualify/stream-result.js';
import { planExplicit } from '../../../src/qualify/plan.js';
import { runStreams } from '../../../src/qualify/run.js';
import { plant, type Planted } from './damage.js';
import { drawCluster, type Target } from './draw.js';

export interface Trial {
  readonly seed: number;
  readonly target: Target;
  /** `explained`: by a limit. `unknown`: the damage may not have happened. */
  readonly truth: 'healthy' | 'damaged' | 'explained' | 'unknown';
  /** Null: the run ended without one. */
  readonly result: StreamResult | null;
  /** The configurations, the faults and the damage, for a trial that went wrong. */
  readonly details: string;
  /** The summary, the events and the servers' logs of its run, by file name. */
  readonly files: ReadonlyMap<string, string>;
}

export async function runCluster(binary: string, seed: number, size: number): Promise<Trial[]> {
  const { scenario, targets } = drawCluster(seed, size);
  const over = new AbortController();
  setMaxListeners(0, over.signal);
  let servers: string[] = [];
  let planting: Promise<(Planted | null)[]> = Promise.resolve([]);
  const { summary, events, serverFiles } = await runStreams(planExplicit(scenario, false), {
    setup: { binary },
    signal: new AbortController().signal,
    onServers: (bed) => void (servers = [...bed.servers.urls]),
    onPhase(phase) {
      if (phase === 'publishing') planting = plantAll(servers, targets, over.signal);
      // Its error is thrown below, once the run has stopped its servers.
      planting.catch(() => undefined);
      if (phase === 'checking') over.abort();
    },
  }).finally(() => over.abort());
  const planted = await planting;
  const files = new Map([
    ['summary.json', JSON.stringify(summary, null, 2)],
    ['events.ndjson', events.map((event) => `${JSON.stringify(event)}\n`).join('')],
    ...serverFiles,
  ]);
  return targets.map((target, at) => {
    const own = planted[at] ?? null;
    const result = summary.streams.find(({ name }) => name === target.name) ?? null;
    const streams = scenario.streams.filter(({ config }) =>
      [target.name, result?.origin].includes(config.name),
    );
    const origin = summary.streams.find(({ name }) => name === result?.origin);
    const reasons = [
      ...summary.reasons.map(({ text }) => text),
      ...(result?.reasons ?? []),
      ...(origin?.reasons ?? []),
    ];
    const { faults } = scenario;
    const details = JSON.stringify({ streams, faults, damage: target.damage, ...own, reasons });
    return { seed, target, truth: truthOf(target, own), result, details, files };
  });
}

/** Whether lockstep failed a damaged stream, or found nothing in a healthy one, which the fault may have missed. Other trials are right. */
export function isRight({ truth, result }: Trial): boolean {
  if (truth === 'healthy') return result?.verdict === 'held' || result?.verdict === 'uncovered';
  return truth !== 'damaged' || result?.verdict === 'violated';
}

function truthOf({ damage }: Target, planted: Planted | null): Trial['truth'] {
  if (damage === null) return 'healthy';
  if (planted === null) return 'unknown';
  return planted.isExplained ? 'explained' : 'damaged';
}

async function plantAll(
  servers: string[],
  targets: readonly Target[],
  signal: AbortSignal,
): Promise<(Planted | null)[]> {
  const connection = await connect({ servers, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
  try {
    const { streams } = await connection.jetstreamManager({ checkAPI: false, timeout: 3_000 });
    return await Promise.all(
      targets.map(async ({ damage, ...target }) =>
        damage === null ? null : await plant(damage, { ...target, connection, streams, signal }),
      ),
    );
  } finally {
    await connection.close();
  }
}
