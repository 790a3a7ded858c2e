/** A sweep on real servers as data, for a terminal and as a JUnit report. */
import { changeLines, type ConfigChanges } from '../../base/config-changes.js';
import { counted, duration, grouped, joinLines, printable, section } from '../../base/text.js';
import { junitCase, renderJunit } from '../../io/junit-suite.js';
import { junitKindOf } from '../../report/run-junit.js';
import { MEANINGS, verdictWord } from '../../report/run-verdict.js';
import type { Verdict } from '../../run/types.js';
import { labelOf, type Finding } from '../findings.js';
import type { StreamsSummary } from '../run.js';
import type { Group, SeedResult, StreamsSweep } from '../sweep.js';

const GAPS_SHOWN = 3;

export interface GroupSummary extends Finding {
  /** The seeds in which it occurred, and on how many streams in all. */
  readonly seeds: readonly number[];
  readonly streams: number;
  /** How often the shrunk scenario failed again; null: the sweep ended before that. */
  readonly shrunk: Group['shrunk'];
  /** The run whose scenario and logs were kept. */
  readonly run: StreamsSummary;
  readonly replay: string;
}

export interface StreamsSweepSummary {
  readonly schema: 1;
  readonly verdict: Verdict;
  readonly version: string;
  readonly config: ConfigChanges | null;
  readonly seeds: readonly SeedResult[];
  readonly streams: number;
  readonly heldStreams: number;
  readonly faults: number;
  readonly findings: readonly GroupSummary[];
  readonly elapsedMs: number;
}

export function summaryOf(
  sweep: StreamsSweep,
  about: Pick<StreamsSweepSummary, 'version' | 'config' | 'elapsedMs'>,
  replayOf: (group: Group) => string,
): StreamsSweepSummary {
  const findings = [...sweep.groups.values()].map((group): GroupSummary => {
    const { finding, traits, streams, shrunk, run } = group;
    const seeds = [...group.seeds].sort((one, other) => one - other);
    return {
      ...finding,
      traits,
      seeds,
      streams,
      shrunk,
      run: run.summary,
      replay: replayOf(group),
    };
  });
  return {
    schema: 1,
    verdict: sweep.verdict,
    ...about,
    seeds: sweep.results.toSorted((one, other) => one.seed - other.seed),
    streams: sweep.total('streams'),
    heldStreams: sweep.total('heldStreams'),
    faults: sweep.total('faults'),
    findings: findings.sort((one, other) => labelOf(one).localeCompare(labelOf(other))),
  };
}

export function renderStreamsSweep(
  summary: StreamsSweepSummary,
  { color, quiet }: { readonly color: boolean; readonly quiet: boolean },
): string {
  const { verdict, version, seeds, streams, heldStreams, faults, findings, elapsedMs } = summary;
  const meaning =
    findings.length === 0 ? MEANINGS[verdict] : `${counted(findings.length, 'kind')} of finding`;
  const head = `${verdictWord(verdict, color)}: ${meaning} on nats-server ${printable(version)}`;
  if (quiet) return joinLines([head]);
  const gaps = seeds.flatMap(({ seed, gap }) => (gap === null ? [] : `seed ${seed}: ${gap}`));
  const more = gaps.length > GAPS_SHOWN ? [`and ${grouped(gaps.length - GAPS_SHOWN)} more`] : [];
  const held = seeds.filter((result) => result.verdict === 'held').length;
  const overview = [
    ...section('clusters', [
      `${grouped(held)} of ${grouped(seeds.length)} passed, with ` +
        `${counted(faults, 'fault')}, in ${duration(elapsedMs)}`,
    ]),
    ...section('streams', [`${grouped(heldStreams)} of ${grouped(streams)} passed`]),
    ...section('config', changeLines(summary.config)),
    ...section('undecided', [...gaps.slice(0, GAPS_SHOWN), ...more]),
  ];
  const indented = (lines: readonly string[]) => lines.map((line) => `  ${printable(line)}`);
  const groups = findings.flatMap((group) => [
    '',
    labelOf(group),
    ...indented(groupLines(group, seeds.length)),
  ]);
  return joinLines([head, ...indented(overview), ...groups]);
}

export function streamsSweepJunit(summary: StreamsSweepSummary): string {
  const { version, seeds, findings, elapsedMs } = summary;
  const failures = findings.map((group) => {
    const problem = { type: group.verdict, message: group.text };
    const lines = groupLines(group, seeds.length);
    return junitCase(labelOf(group), { kind: 'failure', ...problem, lines });
  });
  const others = seeds
    .filter(({ verdict, gap }) => verdict === 'held' || gap !== null)
    .map(({ seed, verdict, gap }) =>
      junitCase(
        `seed ${seed}`,
        gap === null ? null : { kind: junitKindOf(verdict), type: verdict, message: gap },
      ),
    );
  const isCutShort = summary.verdict === 'inconclusive' && seeds.every(({ gap }) => gap === null);
  const cut = { kind: 'error', type: 'inconclusive', message: 'ended by a signal' } as const;
  const cases = [...failures, ...others, ...(isCutShort ? [junitCase('the sweep', cut)] : [])];
  const name = `lockstep sweep: nats-server ${version}`;
  return renderJunit({ name, cases, seconds: elapsedMs / 1_000 });
}

function groupLines(group: GroupSummary, clusters: number): string[] {
  const { stream, text, seeds, streams, shrunk, run, replay } = group;
  const where = `${grouped(seeds.length)} of ${counted(clusters, 'cluster')}`;
  const kinds = run.faults.map(({ kind }) => kind);
  const faults = kinds.length === 0 ? 'no fault' : kinds.join(', ');
  const size = `${counted(run.streams.length, 'stream')} and ${faults}`;
  const rate =
    shrunk === null || shrunk.repeats === 0
      ? null
      : `failed again in ${shrunk.failed} of ${counted(shrunk.repeats, 'run')}`;
  const cut = shrunk?.isMinimal === false ? '; shrinking was cut short' : '';
  return [
    ...section('example', [stream === null ? text : `${stream}: ${text}`]),
    ...section('seen', [
      stream === null ? `in ${where}` : `on ${counted(streams, 'stream')} in ${where}`,
    ]),
    ...section('shrunk', [
      rate === null ? 'no, because shrinking was cut short' : `${size}; ${rate}${cut}`,
    ]),
    ...section('replay', [replay]),
  ];
}
