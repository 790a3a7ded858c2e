/**
 * Real threads under random faults for a long time: `npm run soak -- --for 10m`. First one cluster
 * for two thirds of it, so that what a running cluster leaks adds up; then run after run, for what
 * closing leaves behind. Nothing may be lost, and memory and handles have to stay flat. It has to
 * be started with --expose-gc and with probe.js preloaded into every thread.
 *
 * With `--away` it plays one cluster with journals on disk instead. A follower is away all the
 * time, so only compaction bounds the logs. They take 80 s to reach their bound.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { parseFlags, runProgram } from '../../support/program.js';
import { loadHasher } from '../../../src/base/hasher.js';
import { parseCount, parsePositiveDuration } from '../../../src/base/units.js';
import { duration } from '../../../src/base/text.js';
import { planScenario } from '../../../src/scenario/parse.js';
import { play, type PlayOptions, type PlayResult } from '../../../src/run/play.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { decide, examined } from '../../../src/run/decide.js';
import { EXIT, type Reason } from '../../../src/run/types.js';
import { AWAY_RATE, awayScenario, FAULT_EVERY_MS, soakScenario } from './faults.js';
import { flatnessOf, SAMPLES_MIN, type Between, type Flatness } from './flat.js';
import { growthOf, reasonsOf, renderPart, type SoakPart } from './report.js';
import { Sampler, type Series } from './sampler.js';

const RUN_MS = 1_000;
/** What a run closed is let go of a moment later. */
const SETTLED_MS = 200;

const hasher = await loadHasher();

function playSoak(
  scenario: Record<string, unknown>,
  options: Pick<PlayOptions, 'signal' | 'onEvent' | 'journals'>,
): Promise<PlayResult> {
  const plan = planScenario(scenario, 'soak', () => {
    throw new Error('no file is needed');
  });
  const replay = `npm run soak -- --seed ${plan.seed}`;
  return play(plan, { driver: threadsDriver, hasher, replay, ...options });
}

/** Measured from the first delivery until everything was handed out. */
async function oneCluster(seed: number, forMs: number, signal: AbortSignal): Promise<SoakPart> {
  using sampler = new Sampler();
  const shape = { forMs, replicas: 5, ends: false };
  const result = await playSoak(soakScenario(seed, shape), {
    signal,
    onEvent: ({ kind }) => {
      if (kind === 'firstDelivery') sampler.start(forMs);
      if (kind === 'handedOut') sampler.stop();
    },
  });
  const { messages } = result.summary;
  // Between the middles of the first and the last third.
  const between = {
    messages: (messages.ok * 2) / 3,
    faults: ((forMs / FAULT_EVERY_MS) * 2) / 3,
  };
  return partOf(`one cluster of 5 replicas for ${duration(forMs)}`, [result], {
    measured: measuredOf(sampler.series, between),
    samples: sampler.count,
  });
}

/** Measured while the member is away. */
async function memberAway(seed: number, forMs: number, signal: AbortSignal): Promise<SoakPart> {
  using sampler = new Sampler();
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-soak-'));
  try {
    const result = await playSoak(awayScenario(seed, forMs), {
      signal,
      journals: { dir, sync: 'always', resume: false },
      onEvent: (event) => {
        if (event.kind === 'exit') sampler.start(forMs);
        if (event.kind === 'fault' && event.state === 'healed') sampler.stop();
      },
    });
    const between = { messages: ((forMs / 1_000) * AWAY_RATE * 2) / 3, faults: 0 };
    return partOf(`3 replicas with journals on disk, one away for ${duration(forMs)}`, [result], {
      measured: measuredOf(sampler.series, between),
      samples: sampler.count,
    });
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

async function runAfterRun(seed: number, forMs: number, signal: AbortSignal): Promise<SoakPart> {
  using sampler = new Sampler();
  const results: PlayResult[] = [];
  const untilMs = performance.now() + forMs;
  const isOver = (): boolean => performance.now() >= untilMs && results.length >= SAMPLES_MIN;
  for (let at = 1; !isOver() && !signal.aborted; at++) {
    const replicas = at % 2 === 0 ? 3 : 5;
    const scenario = soakScenario(seed + at, { forMs: RUN_MS, replicas, ends: true });
    results.push(await playSoak(scenario, { signal }));
    await setTimeout(SETTLED_MS);
    await sampler.sample(false);
  }
  const runs = results.length;
  return partOf(`${runs} runs, one after the other, for ${duration(forMs)}`, results, {
    measured: measuredOf(sampler.series, { messages: 0, faults: 0 }),
    samples: runs,
  });
}

function measuredOf(series: Series, between: Between): Flatness[] {
  const names = [...series.keys()].sort();
  return names.flatMap((name) => flatnessOf(name, series.get(name)!, between) ?? []);
}

function partOf(
  title: string,
  results: readonly PlayResult[],
  { measured, samples }: { readonly measured: readonly Flatness[]; readonly samples: number },
): SoakPart {
  const struck = new Map<string, number>();
  for (const { summary } of results) {
    for (const { kind, status } of summary.faults) {
      const name = status === 'installed' ? kind : `${kind} (${status})`;
      struck.set(name, (struck.get(name) ?? 0) + 1);
    }
  }
  const sum = (of: (result: PlayResult) => number): number =>
    results.reduce((total, result) => total + of(result), 0);
  return {
    title,
    reasons: [...results.flatMap(reasonsOf), ...growthOf(measured, samples)],
    messages: sum(({ summary }) => summary.messages.ok),
    elections: sum(({ summary }) => summary.leadership.elections),
    longestStallMs: Math.max(0, ...results.map(({ summary }) => summary.stallMs)),
    struck,
    measured,
  };
}

async function main(): Promise<number> {
  const values = parseFlags({
    for: { type: 'string', default: '1m' },
    seed: { type: 'string', default: '1' },
    away: { type: 'boolean', default: false },
  });
  const forMs = parsePositiveDuration('--for', values.for);
  const seed = parseCount('--seed', values.seed, { min: 0 });
  const ending = new AbortController();
  const end = (): void => ending.abort();
  process.once('SIGINT', end).once('SIGTERM', end);
  const faults = values.away ? '' : `, a fault every ${FAULT_EVERY_MS} ms`;
  console.log(`soak for ${duration(forMs)}, seed ${seed}${faults}\n`);
  const shares = values.away
    ? [{ playPart: memberAway, ms: forMs }]
    : [
        { playPart: oneCluster, ms: (forMs * 2) / 3 },
        { playPart: runAfterRun, ms: forMs / 3 },
      ];
  const reasons: Reason[] = [];
  for (const { playPart, ms } of shares) {
    const part = await playPart(seed, ms, ending.signal);
    console.log(renderPart(part));
    reasons.push(...part.reasons);
  }
  const verdict = decide(reasons, [examined('parts', shares.length, 1)]);
  console.log(`${verdict}${verdict === 'held' ? ': nothing lost, memory and handles flat' : ''}`);
  return EXIT[verdict];
}

await runProgram('soak', main);
