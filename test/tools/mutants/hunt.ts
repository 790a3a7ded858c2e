/** Sends the swarm after one mutant, base by base, and says what came of it. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Hasher } from '../../../src/base/hasher.js';
import { drawnPlan, simulateSeed, playPlan } from '../../../src/sweep/seeds.js';
import { MutatedBuild } from './build.js';
import type {
  BaseReport,
  HunterReport,
  HunterRequest,
  Replayed,
  ScriptReport,
  ShrunkReport,
} from './hunter.js';
import { readScript, scriptOf } from './scripts.js';
import { knownSeed } from './seeds.js';
import type { SwarmMutant } from './types.js';
import type { SeedFailure } from '../../../src/run/seed-report.js';

export interface HuntOptions {
  readonly bases: number;
  /** Seeds of one base. */
  readonly seeds: number;
  /** Milliseconds without a line after which a hunter is given up. */
  readonly patienceMs: number;
  /** How many kills are shrunk. */
  readonly shrinks: number;
  /** Seeds under which each part of a script by hand is played. */
  readonly parts: number;
  /** Plays the seed of seeds.json first. */
  readonly known?: boolean;
  /** CPU time of a plain sweep from seed 1 on: without the mutant's focus and script. */
  readonly aloneMs?: number | undefined;
  readonly hasher: Hasher;
  /** Ends hunters under way; what they found so far counts. */
  readonly signal: AbortSignal;
}

export interface Hunt {
  readonly mutant: SwarmMutant;
  readonly focus: HunterRequest['focus'];
  /** In the order of bases; fewer than were asked for when time ran out. */
  readonly bases: readonly (BaseReport & Control)[];
  readonly shrunk: readonly (ShrunkReport & Control)[];
  /** Null: there is no script, or time ran out before it. */
  readonly script: (ScriptReport & Control) | null;
  /** What went wrong with the hunt itself; null when nothing did. */
  readonly trouble: string | null;
}

const HUNTER = fileURLToPath(new URL('hunter.js', import.meta.url));

/** What the build as it is says to the same seed or file: null is what it should be. */
interface Control {
  readonly clean: SeedFailure | null;
}

const SHRINK_LIMIT_MS = 20_000;

export async function hunt(mutant: SwarmMutant, options: HuntOptions): Promise<Hunt> {
  const { hasher } = options;
  const bases: Hunt['bases'][number][] = [];
  const shrunk: Hunt['shrunk'][number][] = [];
  let script: Hunt['script'] = null;
  const request = requestOf(mutant, options);
  const focus = request.focus ?? undefined;
  const trouble = await send(request, mutant, options, async (report) => {
    if (report.kind === 'base') {
      const { killed } = report;
      const clean =
        killed && (await simulateSeed({ kind: 'drawn', focus }, killed.seed, hasher)).failure;
      bases.push({ ...report, clean });
    } else if (report.kind === 'shrunk')
      shrunk.push({ ...report, ...(await control(report, hasher)) });
    else script = { ...report, ...(await control(report, hasher)) };
  });
  return { mutant, focus: request.focus, bases, shrunk, script, trouble };
}

function requestOf(mutant: SwarmMutant, options: HuntOptions): HunterRequest {
  const { bases, seeds, shrinks, parts, aloneMs } = options;
  const known = options.known === true ? knownSeed(mutant.id) : null;
  const request = {
    bases,
    seeds: Math.max(seeds, mutant.within ?? 0),
    focus: known?.[1] ?? mutant.focus ?? null,
    known: known?.[0] ?? null,
    cpuLimitMs: aloneMs ?? null,
    shrinks,
    parts,
    shrinkLimitMs: SHRINK_LIMIT_MS,
    script: scriptOf(mutant),
  };
  if (aloneMs === undefined) return request;
  return {
    ...request,
    bases: 1,
    seeds: Number.MAX_SAFE_INTEGER,
    focus: null,
    known: null,
    shrinks: 0,
    script: null,
  };
}

async function control({ replayed }: { replayed: Replayed }, hasher: Hasher): Promise<Control> {
  const plan = drawnPlan(readScript(replayed.text).scenario);
  return { clean: (await playPlan(plan, hasher)).failure };
}

/** Null, or what went wrong with the hunter. */
async function send(
  request: HunterRequest,
  { edits }: SwarmMutant,
  { patienceMs, signal }: HuntOptions,
  onReport: (report: HunterReport) => Promise<void>,
): Promise<string | null> {
  using build = new MutatedBuild(edits);
  const child = spawn(process.execPath, [HUNTER, build.root, JSON.stringify(request)], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let trouble: string | null = null;
  const give = (reason: string) => (): void => {
    trouble = reason;
    child.kill('SIGKILL');
  };
  const abort = give('out of time');
  signal.addEventListener('abort', abort, { once: true });
  if (signal.aborted) abort();
  let patience = setTimeout(give('a seed that does not end'), patienceMs);
  let complaint = '';
  child.stderr.on('data', (chunk: Buffer) => (complaint += chunk.toString()));
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  for await (const line of createInterface({ input: child.stdout })) {
    clearTimeout(patience);
    patience = setTimeout(give('a seed that does not end'), patienceMs);
    await onReport(JSON.parse(line) as HunterReport);
  }
  const code = await ended;
  clearTimeout(patience);
  signal.removeEventListener('abort', abort);
  if (code !== 0) trouble ??= `the hunter ended with ${code}: ${lastLine(complaint)}`;
  return trouble;
}

function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}
