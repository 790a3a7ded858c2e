/** A sweep on real servers as data, for a terminal and as a JUnit report. */
import { changeLines } from '../../base/config-changes.js';
import { serverText, type ServerSummary } from '../../base/server-summary.js';
import { counted, duration, grouped, joinLines, printable, section } from '../../base/text.js';
import { junitCase, renderJunit } from '../../io/junit-suite.js';
import { junitKindOf } from '../../report/run-junit.js';
import { MEANINGS, verdictWord } from '../../report/run-verdict.js';
import { untestedLines } from '../../report/untested.js';
import type { Verdict } from '../../run/types.js';
import { labelOf, type Finding } from '../findings.js';
import { knownBugOf, likenessText } from '../known.js';
import type { StreamsSummary } from '../run.js';
import type { Group, SeedResult, StreamsSweep } from '../sweep.js';
import { notTestedOf, type NotTested } from '../untested.js';
import type { RunTextOptions } from './run.js';

const GAPS_SHOWN = 3;
const CUT_SHORT = 'a signal or the time limit ended it before all its seeds had run';

export interface GroupSummary extends Finding {
  /** The title of the known bug of this version that it looks like; null: there is none. */
  readonly known: string | null;
  /** The seeds in which it occurred, and on how many streams in all. */
  readonly seeds: readonly number[];
  readonly streams: number;
  /** How often the shrunk scenario failed again; null: it was not shrunk. */
  readonly shrunk: Group['shrunk'];
  /** The run whose scenario and logs were kept. */
  readonly run: StreamsSummary;
  readonly replay: string;
  /** The name of that run's HTML report, beside the summary; null: it could not be written. */
  readonly report: string | null;
}

export interface StreamsSweepSummary extends ServerSummary, NotTested {
  readonly schema: 1;
  readonly verdict: Verdict;
  readonly seeds: readonly SeedResult[];
  readonly streams: number;
  readonly heldStreams: number;
  readonly faults: number;
  readonly findings: readonly GroupSummary[];
  readonly elapsedMs: number;
}

export function summaryOf(
  sweep: StreamsSweep,
  about: Pick<StreamsSweepSummary, keyof ServerSummary | 'elapsedMs'>,
  filesOf: (group: Group) => Pick<GroupSummary, 'replay' | 'report'>,
): StreamsSweepSummary {
  const findings = [...sweep.groups.values()].map((group): GroupSummary => {
    const { finding, traits, streams, shrunk, run } = group;
    const seeds = [...group.seeds].sort((one, other) => one - other);
    return {
      ...finding,
      traits,
      known: knownBugOf({ ...finding, traits }, about.version),
      seeds,
      streams,
      shrunk,
      run: run.summary,
      ...filesOf(group),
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
    findings: findings.sort(
      (one, other) =>
        Number(one.known !== null) - Number(other.known !== null) ||
        labelOf(one).localeCompare(labelOf(other)),
    ),
    ...notTestedOf(sweep.untested),
  };
}

export function renderStreamsSweep(
  summary: StreamsSweepSummary,
  { color, quiet, report }: Pick<RunTextOptions, 'color' | 'quiet' | 'report'>,
): string {
  const { verdict, seeds, streams, heldStreams, faults, findings, elapsedMs } = summary;
  const meaning =
    findings.length === 0 ? MEANINGS[verdict] : `${counted(findings.length, 'kind')} of finding`;
  const head = `${verdictWord(verdict, color)}: ${meaning} on ${printable(serverText(summary))}`;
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
    ...section(
      'undecided',
      isCutShort(summary) ? [CUT_SHORT] : [...gaps.slice(0, GAPS_SHOWN), ...more],
    ),
    ...section('report', report === null ? [] : [report]),
  ];
  const indented = (lines: readonly string[]) => lines.map((line) => `  ${printable(line)}`);
  const groups = findings.flatMap((group) => [
    '',
    labelOf(group),
    ...indented(groupLines(group, seeds.length)),
  ]);
  const last = verdict === 'held' ? untestedLines(summary.notTested) : [];
  return joinLines([head, ...indented(overview), ...groups, ...last.map(printable)]);
}

export function streamsSweepJunit(summary: StreamsSweepSummary): string {
  const { seeds, findings, elapsedMs } = summary;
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
  const cut = { kind: 'error', type: 'inconclusive', message: CUT_SHORT } as const;
  const cases = [
    ...failures,
    ...others,
    ...(isCutShort(summary) ? [junitCase('the sweep', cut)] : []),
  ];
  const name = `lockstep sweep: ${serverText(summary)}`;
  return renderJunit({
    name,
    cases,
    seconds: elapsedMs / 1_000,
    output: untestedLines(summary.notTested),
  });
}

function isCutShort({ verdict, seeds }: StreamsSweepSummary): boolean {
  return verdict === 'inconclusive' && seeds.every(({ gap }) => gap === null);
}

export function seenText({ stream, seeds, streams }: GroupSummary, clusters: number): string {
  const where = `${grouped(seeds.length)} of ${counted(clusters, 'cluster')}`;
  return stream === null ? `in ${where}` : `on ${counted(streams, 'stream')} in ${where}`;
}

export function shrunkText({ shrunk, run }: GroupSummary): string {
  if (shrunk === null) return 'no; to shrink it, sweep its replay file with --seeds 3 --shrink';
  if (shrunk.repeats === 0) return 'no, because shrinking was cut short';
  const kinds = run.faults.map(({ kind }) => kind);
  const faults = kinds.length === 0 ? 'no fault' : kinds.join(', ');
  const size = `${counted(run.streams.length, 'stream')} and ${faults}`;
  const rate = `failed again in ${shrunk.failed} of ${counted(shrunk.repeats, 'run')}`;
  return `${size}; ${rate}${shrunk.isMinimal ? '' : '; shrinking was cut short'}`;
}

function groupLines(group: GroupSummary, clusters: number): string[] {
  const { stream, text, replay } = group;
  return [
    ...section('example', [stream === null ? text : `${stream}: ${text}`]),
    ...section('known', group.known === null ? [] : [likenessText(group.known)]),
    ...section('seen', [seenText(group, clusters)]),
    ...section('shrunk', [shrunkText(group)]),
    ...section('replay', [replay]),
  ];
}
