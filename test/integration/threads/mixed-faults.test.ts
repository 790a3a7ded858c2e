/**
 * Drawn mixtures of all faults, one after the other in one process: held, and nothing left behind.
 * LOCKSTEP_RUNS says how many follow the first two, after which a process holds what it goes on to
 * hold; `npm run mixed` asks for 200, over which every kind has to strike that threads can play.
 */
import { readdirSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { DRAWN_KINDS, drawFault, mixedScenario } from '../../support/scenario/mixed.js';
import { runsIn } from '../../support/runs.js';
import { planOf, playOnThreads } from '../../support/threads/runs.js';

const RUNS = runsIn(process.env, 2);
/** Over so many runs each kind has struck. */
const COVERING = 100;
const WARM_UP = 2;
/** Looks at what is held that have to be alike, and that are taken at most. */
const ALIKE = 10;
const LOOKS_MAX = 500;

const LEAST = { replicas: 5, origin: { synthetic: { messages: 1 } } };

/** Of what is drawn: the rest is skipped with a reason. */
function playableKinds(): string[] {
  return DRAWN_KINDS.filter((kind) => {
    const fault = { ...drawFault(kind, createPrng(1)), at: '1ms' };
    const plan = planOf({ ...LEAST, faults: [fault] });
    return threadsDriver.cannot(plan.faults[0]!.action, plan) === null;
  });
}

interface Held {
  readonly threads: number;
  readonly files: number;
  readonly resources: Readonly<Record<string, number>>;
}

/** What this process holds at the moment. */
function held(): Held {
  const resources: Record<string, number> = {};
  for (const name of process.getActiveResourcesInfo()) {
    resources[name] = (resources[name] ?? 0) + 1;
  }
  const count = (path: string): number => readdirSync(path).length;
  const isLinux = process.platform === 'linux';
  return {
    threads: isLinux ? count('/proc/self/task') : 0,
    files: isLinux ? count('/proc/self/fd') : 0,
    resources: { worker: resources['Worker'] ?? 0, port: resources['MessagePort'] ?? 0 },
  };
}

/** The same once nothing of it changes: handles are let go of a moment after they were closed. */
async function settled(): Promise<Held> {
  let now = held();
  for (let alike = 0, looks = 0; alike < ALIKE && looks < LOOKS_MAX; looks++) {
    await setTimeout(20);
    const before = now;
    now = held();
    alike = isDeepStrictEqual(now, before) ? alike + 1 : 0;
  }
  return now;
}

describe('threads: mixed faults', () => {
  it(
    'held, run after run; no thread, port or file is left',
    { timeout: (1 + RUNS) * 60_000 },
    async () => {
      const playable = playableKinds();
      const struck = new Set<string>();
      const failed: unknown[] = [];
      const playSeed = async (seed: number): Promise<void> => {
        const { summary, reasons } = await playOnThreads(mixedScenario(seed));
        if (summary.verdict !== 'held') failed.push({ seed, reasons, faults: summary.faults });
        for (const { kind, status } of summary.faults) if (status === 'installed') struck.add(kind);
      };
      for (let seed = 1; seed <= WARM_UP; seed++) await playSeed(seed);
      const before = await settled();
      for (let seed = 1; seed <= RUNS; seed++) await playSeed(WARM_UP + seed);
      const after = await settled();
      expect(failed).toEqual([]);
      expect(after.threads).toBeLessThanOrEqual(before.threads);
      expect(after.files).toBeLessThanOrEqual(before.files);
      expect(after.resources['worker']).toBeLessThanOrEqual(before.resources['worker']!);
      expect(after.resources['port']).toBeLessThanOrEqual(before.resources['port']!);
      if (RUNS >= COVERING) {
        expect([...struck].sort()).toEqual(playable.sort());
        console.log(`${RUNS} runs held; struck: ${[...struck].sort().join(', ')}`);
      }
    },
  );
});
