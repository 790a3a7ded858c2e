/**
 * Entry of a child process: plays drawn seeds on the build in the folder that it is given, base by
 * base, each until a check fails; then shrinks the first few kills, and plays what came of it and
 * the script that is known twice. Each of these is one line of JSON. A process of its own, because
 * a mutant may never come back, or take all memory; and because only so its CPU time is known.
 *
 *     node hunter.js FOLDER REQUEST    a HunterRequest as JSON
 */
import { pathToFileURL } from 'node:url';
import type * as HasherModule from '../../../src/base/hasher.js';
import { scenarioFile } from '../../../src/sweep/replay/scenario-file.js';
import type { Scenario } from '../../../src/scenario/schema.js';
import type * as SeedsModule from '../../../src/sweep/seeds.js';
import {
  eventsOf,
  messageFaultsIn,
  faultsIn,
  withMessageFaults,
  withFaults,
} from '../../../src/sweep/shrink/events.js';
import type * as ShrinkModule from '../../../src/sweep/shrink/scenario.js';
import type { SwarmFocus } from '../../../src/drivers/sim/swarm/focus.js';
import type * as DrawModule from '../../../src/drivers/sim/swarm/swarm.js';
import type * as TraceModule from '../../../src/sweep/trace.js';
import { readScript, type KnownScript } from './scripts.js';
import type { SeedFailure } from '../../../src/run/seed-report.js';

export interface HunterRequest {
  /** Seeds of one base. */
  readonly seeds: number;
  readonly bases: number;
  /** What the runs lean to; null: drawn. */
  readonly focus: SwarmFocus | null;
  /** A seed to play before all others; null: none. */
  readonly known: number | null;
  /** CPU time of this process after which no seed counts; null: no limit. */
  readonly cpuLimitMs: number | null;
  /** How many kills are shrunk, and the CPU time that each may take. */
  readonly shrinks: number;
  readonly shrinkLimitMs: number;
  /** The shortest script that is known; null: there is none. */
  readonly script: KnownScript | null;
  /** Seeds under which each part of a script by hand is played. */
  readonly parts: number;
}

/** What became of one base: seeds SEEDS * base + 1 and so on were played, up to the first kill. */
export interface BaseReport {
  readonly kind: 'base';
  readonly base: number;
  readonly seeds: number;
  readonly cpuMs: number;
  /** Null: all seeds held. */
  readonly killed: (SeedFailure & { readonly seed: number }) | null;
}

/** What shrinking one kill came to. */
export interface ShrunkReport {
  readonly kind: 'shrunk';
  readonly seed: number;
  readonly cpuMs: number;
  readonly from: number;
  readonly to: number;
  readonly end: ShrinkModule.ShrunkScenario['end'];
  readonly replayed: Replayed;
}

/** The script that is known, played. */
export interface ScriptReport {
  readonly kind: 'script';
  readonly events: number;
  readonly byHand: boolean;
  readonly replayed: Replayed;
  readonly parts: PartsPlayed;
}

/** What a script is without some of its events, or all: every such part, from several seeds. */
export interface PartsPlayed {
  readonly played: number;
  /** These kill too: the script is not minimal. */
  readonly killed: number;
}

/** A replay file, played twice. */
export interface Replayed {
  /** The file. */
  readonly text: string;
  readonly failure: SeedFailure | null;
  /** Of the event stream, one for each time. */
  readonly digests: readonly [string, string];
}

export type HunterReport = BaseReport | ShrunkReport | ScriptReport;

const [folder = '', requested = ''] = process.argv.slice(2);
const request = JSON.parse(requested) as HunterRequest;
const from = (path: string): string => new URL(path, pathToFileURL(`${folder}/`)).href;
const { loadHasher } = (await import(from('src/base/hasher.js'))) as typeof HasherModule;
const { drawSwarm } = (await import(from('src/drivers/sim/swarm/swarm.js'))) as typeof DrawModule;
const { drawnPlan, playPlan } = (await import(from('src/sweep/seeds.js'))) as typeof SeedsModule;
const { shrinkScenario } = (await import(
  from('src/sweep/shrink/scenario.js')
)) as typeof ShrinkModule;
const { TraceDigest } = (await import(from('src/sweep/trace.js'))) as typeof TraceModule;
const hasher = await loadHasher();
await work(request);

async function work({ bases, shrinks, script }: HunterRequest): Promise<void> {
  let left = shrinks;
  for (let base = 0; base < bases; base++) {
    const found = await hunt(base);
    report(found);
    if (left === 0 || found.killed === null) continue;
    left--;
    const shrunk = await shrinkOne(found.killed.seed);
    if (shrunk !== null) report(shrunk);
  }
  if (script !== null) report(await playScript(script));
}

async function playScript({ text, byHand }: KnownScript): Promise<ScriptReport> {
  const { scenario } = readScript(text);
  const parts = byHand ? await playParts(scenario) : { played: 0, killed: 0 };
  const events = eventsOf(scenario);
  return { kind: 'script', events, byHand, replayed: await replayed(text), parts };
}

/** Each set of events that lacks one of the script's or more; from the script's seed on. */
async function playParts(whole: Scenario): Promise<PartsPlayed> {
  let [played, killed] = [0, 0];
  for (let mask = 0; mask < 2 ** eventsOf(whole) - 1; mask++) {
    const part = partOf(whole, mask);
    for (let nth = 0; nth < request.parts; nth++) {
      const failure = await failureOf({ ...part, seed: Number(whole.seed) + nth });
      played++;
      if (failure !== null) killed++;
    }
  }
  return { played, killed };
}

/** The events whose bit is set, faults before fates. */
function partOf(of: Scenario, mask: number): Scenario {
  const isIn = (at: number): boolean => ((mask >> at) & 1) === 1;
  const faults = faultsIn(of);
  const fates = messageFaultsIn(of).filter((_, at) => isIn(faults.length + at));
  return withMessageFaults(
    withFaults(
      of,
      faults.filter((_, at) => isIn(at)),
    ),
    fates,
  );
}

async function failureOf(of: Scenario): Promise<SeedFailure | null> {
  return (await playPlan(drawnPlan(of), hasher)).failure;
}

async function hunt(base: number): Promise<BaseReport> {
  const { seeds, known, cpuLimitMs } = request;
  const first = known === null ? 0 : 1;
  const beforeMs = cpuNowMs();
  let played = 0;
  let killed: BaseReport['killed'] = null;
  while (killed === null && played < first + seeds) {
    const seed = ++played === first ? known! : base * seeds + played - first;
    const failure = await failureOf(drawn(seed));
    if (cpuNowMs() > (cpuLimitMs ?? Infinity)) break;
    if (failure !== null) killed = { ...failure, seed };
  }
  return { kind: 'base', base, seeds: played, cpuMs: cpuNowMs() - beforeMs, killed };
}

/** Null: it is no longer there once it is played again. */
async function shrinkOne(seed: number): Promise<ShrunkReport | null> {
  const beforeMs = cpuNowMs();
  const isOver = (): boolean => cpuNowMs() - beforeMs >= request.shrinkLimitMs;
  const shrunk = await shrinkScenario(drawn(seed), { hasher, isOver, readFile: noFile });
  if (shrunk === null) return null;
  const cpuMs = cpuNowMs() - beforeMs;
  const { scenario, failure: found, events, end } = shrunk;
  const text = scenarioFile({ ...scenario, sim: { ...scenario.sim, found } }, []);
  return { kind: 'shrunk', seed, cpuMs, ...events, end, replayed: await replayed(text) };
}

function noFile(path: string): never {
  throw new Error(`a drawn run reads ${path}`);
}

/** As `lockstep replay` plays it, from its text. */
async function replayed(text: string): Promise<Replayed> {
  const { scenario } = readScript(text);
  const [first, second] = [await traced(scenario), await traced(scenario)];
  return { text, failure: first.failure, digests: [first.digest, second.digest] };
}

async function traced(of: Scenario): Promise<{ failure: SeedFailure | null; digest: string }> {
  const trace = new TraceDigest(hasher);
  const played = await playPlan(drawnPlan(of), hasher, { observer: trace });
  return { failure: played.failure, digest: trace.ended(played) };
}

function drawn(seed: number): Scenario {
  return drawSwarm(seed, { focus: request.focus ?? undefined });
}

function cpuNowMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

function report(line: HunterReport): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}
