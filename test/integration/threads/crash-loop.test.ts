/**
 * A whole `lockstep run --dir` under load is killed at drawn moments, again and again. Each life
 * resumes the one before and must begin with everything that was promised. The last life runs to
 * its end, where every message is compared. LOCKSTEP_RUNS=75 makes 525 kills and 525 power losses.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { createPrng, type Prng } from '../../../src/base/prng.js';
import { SYNC_MODES, type SyncMode } from '../../../src/core/journal/types.js';
import { folder, loseUnsynced, pretendReboot } from '../../support/core/journals.js';
import { runsIn } from '../../support/runs.js';
import type { Witnessed } from '../../support/threads/crash-witness.js';

/** Kills of one series. */
const KILLS = 7;
const SERIES = Array.from({ length: runsIn(process.env, 3) }, (_, at) => ({
  seed: at + 1,
  sync: SYNC_MODES[at % SYNC_MODES.length]!,
}));
/** 16 MiB: the logs are cut several times. */
const ORIGIN = 'synthetic:messages=16000,size=1KiB,gap=1500+25000';
const RATE = 8_000;
/** Pauses on a busy machine do not count. */
const PATIENT =
  'version: 1\nname: crash\norigin: { synthetic: { messages: 1 } }\nexpect: { stallAtMost: 60s }';
const LIFE_DEADLINE_MS = 120_000;

/** Decides from the latest event, and the sequences mirrored since the start, to kill now. */
type Moment = (event: Witnessed, mirrored: number) => boolean;

interface Life {
  /** Null: it was killed. */
  readonly code: number | null;
  readonly output: string;
  /** The last sequence that the replicas began with; null: the run did not come so far. */
  readonly resumed: number | null;
  readonly events: readonly Witnessed[];
}

/** During recovery, during the first election, or, most often, under load. */
function drawMoment(prng: Prng): Moment {
  if (prng.chance('early', 1, 6)) {
    const early = prng.pick('kind', ['recovering', 'created', 'synced']);
    return ({ kind }) => kind === early;
  }
  const sequences = prng.between('sequences', 1, 2_400);
  return (_event, mirrored) => mirrored >= sequences;
}

/** @param moment  null: the run goes to its end, as fast as it can */
async function live(flags: readonly string[], moment: Moment | null): Promise<Life> {
  const words = [
    '--import',
    './dist/test/support/threads/crash-witness.js',
    'dist/src/cli/main.js',
    'run',
  ];
  words.push('--origin', moment === null ? ORIGIN : `${ORIGIN},rate=${RATE}`, ...flags);
  const child = spawn(process.execPath, words, {
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    signal: AbortSignal.timeout(LIFE_DEADLINE_MS),
    killSignal: 'SIGKILL',
  });
  const events: Witnessed[] = [];
  let output = '';
  let resumed = flags.includes('--resume') ? null : 0;
  for (const input of [child.stdout!, child.stderr!]) {
    createInterface({ input }).on('line', (line) => {
      output += `${line}\n`;
      const [, last] = /resumed: .* sequence (\d+)/.exec(line) ?? [];
      if (last !== undefined) resumed = Number(last);
    });
  }
  createInterface({ input: child.stdio[3] as Readable }).on('line', (line) => {
    const event = JSON.parse(line) as Witnessed;
    events.push(event);
    const mirrored = event.kind === 'applied' && resumed !== null ? event.last - resumed : 0;
    if (moment?.(event, mirrored) === true) child.kill('SIGKILL');
  });
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  expect([null, 'SIGKILL'], output).toContain(signal);
  return { code, output, resumed, events };
}

function acknowledged({ events }: Life): number {
  return Math.max(0, ...events.map((event) => (event.kind === 'applied' ? event.last : 0)));
}

/** The last sequence that two of the three replicas had applied before a sync that completed. */
function syncedByMajority({ events }: Life): number {
  const syncs = events.filter((event) => event.kind === 'synced');
  const lasts = new Map(syncs.map(({ file, last }) => [dirname(file), last]));
  return [...lasts.values()].sort((one, other) => other - one)[1] ?? 0;
}

function losePower({ events }: Life, dir: string, prng: Prng): void {
  pretendReboot(dir);
  const ends = new Map<string, number>();
  for (const event of events) {
    if (event.kind === 'created') ends.set(event.file, 0);
    if (event.kind === 'synced') ends.set(event.file, event.end);
  }
  for (const [file, end] of ends) loseUnsynced(file, end, prng);
}

/** @param afterKill  may change the journals; returns the last sequence that must outlive it */
async function playSeries(
  sync: SyncMode,
  prng: Prng,
  afterKill: (life: Life, dir: string) => number,
): Promise<void> {
  const scenario = join(folder(), 'patient.yaml');
  writeFileSync(scenario, PATIENT);
  let kills = 0;
  // On a busy machine a run may end before its kill. The series then goes on in a new folder.
  while (kills < KILLS) {
    const dir = folder();
    const flags = [scenario, '--dir', dir, '--sync', sync];
    let promised = 0;
    for (let resume: string[] = []; ; resume = ['--resume']) {
      const life = await live([...flags, ...resume], kills < KILLS ? drawMoment(prng) : null);
      const place = `after ${kills} kills: ${life.output}`;
      if (life.resumed !== null) expect(life.resumed, place).toBeGreaterThanOrEqual(promised);
      if (life.code !== null) {
        expect(life.code, place).toBe(0);
        expect(life.resumed, place).not.toBeNull();
        break;
      }
      kills++;
      promised = Math.max(promised, afterKill(life, dir));
    }
  }
}

describe.each(SERIES)('crash loop $seed, sync: $sync', ({ seed, sync }) => {
  it('kill -9 loses nothing that was acknowledged', async () => {
    await playSeries(sync, createPrng(seed).fork('kill'), acknowledged);
  });

  it('a power loss takes nothing that the mode promises to keep', async () => {
    const prng = createPrng(seed).fork('power');
    await playSeries(sync, prng, (life, dir) => {
      losePower(life, dir, prng);
      return sync === 'always' ? acknowledged(life) : syncedByMajority(life);
    });
  });
});
