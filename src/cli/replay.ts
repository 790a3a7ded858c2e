/** `lockstep replay`: plays a file again in virtual time and prints the end of its conversation. */
import { loadHasher } from '../base/hasher.js';
import { parseCount } from '../base/units.js';
import { jsonLine, printable } from '../base/text.js';
import {
  playReplay,
  type Replayable,
  type Replayed,
  type ReplaySummary,
} from '../sim/replay/replay.js';
import { renderLine } from '../sim/replay/transcript.js';
import { EXIT } from '../verdict/types.js';
import { type OutputFlags } from './output-flags.js';
import { readReplay, replayAgain, ReplayFiles } from './replay-files.js';

export interface ReplayFlags extends OutputFlags {
  readonly until?: string;
  readonly lines: string;
  readonly json?: boolean;
  readonly outDir?: string;
}

export async function replay(path: string, flags: ReplayFlags): Promise<number> {
  const lines = flags.lines === 'all' ? Infinity : parseCount('--lines', flags.lines, { min: 0 });
  const { of, logged } = readReplay(path);
  const { outDir, until = null } = flags;
  using kept = outDir === undefined ? null : await ReplayFiles.open(outDir, path, logged);
  const replayed = await playReplay(of, await loadHasher(), until, kept?.onEvent(until));
  kept?.ended(replayed);
  const { summary } = replayed;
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
