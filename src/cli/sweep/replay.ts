/** `lockstep replay`: runs a file again in virtual time and prints the end of its conversation. */
import { loadHasher } from '../../base/hasher.js';
import { parseCount } from '../../base/units.js';
import { joinLines, jsonLine, printable } from '../../base/text.js';
import { TRANSCRIPT_FILE } from '../../io/layout.js';
import { planOnSim } from '../../drivers/drivers.js';
import { drawnEnd } from '../../report/event-log.js';
import { commandLine } from '../../io/program.js';
import { readInput } from '../../io/input-file.js';
import { planScenario, scenarioSource } from '../../scenario/parse.js';
import { readText } from '../../io/source.js';
import type { Plan } from '../../scenario/types.js';
import { parseReplay } from '../../sweep/replay/format-1.js';
import {
  ofScenario,
  runReplay,
  type Replayable,
  type Replayed,
  type ReplaySummary,
} from '../../sweep/replay/replay.js';
import { renderLine } from '../../sweep/replay/transcript.js';
import { EXIT } from '../../run/types.js';
import type { SummaryFlags } from '../output-flags.js';
import { RunFolders } from '../run/files.js';
import { Signals } from '../signals.js';
import { warn } from '../warn.js';

export interface ReplayFlags extends Omit<SummaryFlags, 'junit'> {
  readonly until?: string;
  readonly lines: string;
}

export async function replay(path: string, flags: ReplayFlags): Promise<number> {
  const lines = flags.lines === 'all' ? Infinity : parseCount('--lines', flags.lines, { min: 0 });
  const { of, plan } = readReplay(path);
  const { outDir, until = null } = flags;
  using signals = new Signals();
  using folders =
    outDir === undefined
      ? null
      : await RunFolders.open(outDir, plan, ['sim'], [path], [TRANSCRIPT_FILE]);
  const files = folders?.of('sim');
  // With --until the events are known only after the whole run, so they are written at the end.
  const onEvent = until === null ? files?.event : undefined;
  const replayed = await runReplay(of, await loadHasher(), until, onEvent, signals.asked);
  const { summary } = replayed;
  if (until !== null) for (const event of replayed.events) files?.event(event);
  files?.folder.write(TRANSCRIPT_FILE, joinLines(replayed.lines.map(renderLine)));
  files?.finish(drawnEnd(summary, summary.verdict, replayAgain(path, summary.until)), summary);
  if (flags.json === true) process.stdout.write(jsonLine(summary));
  else if (flags.quiet === true) process.stdout.write(`${outcomeLines(summary, of).join('\n')}\n`);
  else process.stdout.write(textOf(path, of, replayed, lines));
  return EXIT[summary.verdict];
}

function textOf(path: string, of: Replayable, replayed: Replayed, most: number): string {
  const { about, replicas, election, seed, skip } = of;
  const { summary } = replayed;
  const left = Math.max(0, replayed.lines.length - most);
  const lines = replayed.lines.slice(left);
  const cluster = replicas === 1 ? '1 replica' : `${replicas} replicas, election ${election}`;
  return [
    `replay of ${printable(about)}`,
    `on sim, seed ${seed}, ${cluster}, skip ${skip}`,
    '',
    ...(left > 0 ? [`… ${left} lines before these`] : []),
    ...lines.map((line) => printable(renderLine(line))),
    '',
    ...outcomeLines(summary, of),
    `replay: ${printable(replayAgain(path, summary.until))}`,
    '',
  ].join('\n');
}

function outcomeLines(summary: ReplaySummary, { failure }: Replayable): string[] {
  const { verdict, failure: found, until, expected, asExpected } = summary;
  // Reasons of a verdict, such as a stall, have no property of their own.
  const property = found === null || found.property === verdict ? '' : `: ${found.property}`;
  const what = found === null ? '' : printable(`${property}: ${found.text}`);
  if (until !== null) return [`${verdict}${what}, ended before ${until}`];
  const said = failure === null ? 'held' : `${expected}: ${failure.property}`;
  return [
    `${verdict}${what}`,
    ...(asExpected || expected === null ? [] : [`the file says ${said}`]),
  ];
}

/** A replay file of the first release is JSON, too, but lacks this field of a scenario. */
const SCENARIO = /(?:^|[{,])\s*["']?version["']?\s*:\s*1\b/m;

export interface ReplayInput {
  readonly of: Replayable;
  readonly plan: Plan;
}

/** Reads a replay file or a scenario. Errors: usage, in one line. */
export function readReplay(path: string): ReplayInput {
  const text = readText('replay', path, readInput);
  if (/^\s*\{/.test(text) && !SCENARIO.test(text)) {
    const { scenario, expected } = parseReplay(text, path);
    const plan = planScenario(scenario, path, readInput);
    return { of: { ...ofScenario(plan), expected }, plan };
  }
  const source = scenarioSource(path, (name) => (name === path ? text : readInput(name)), warn);
  const plan = planOnSim(source, readInput);
  return { of: ofScenario(plan), plan };
}

/** The command that runs the file again. */
function replayAgain(path: string, until: string | null): string {
  return commandLine(['replay', path, ...(until === null ? [] : ['--until', until])]);
}
