/** A verification in each format: text, JSON, one line for Nagios, metrics for Prometheus. */
import { explainInLine } from './explain.js';
import type { CountsReport } from '../replicas/counts.js';
import type { ReplicasReport } from '../replicas/report.js';
import type { VerifyReport, VerifyResultKind } from '../result.js';
import { jsonLine, printable, printed } from '../../base/text.js';
import type { ReplicasOutcome } from '../replicas/verify-replicas.js';
import { countsLines, replicasLines } from './replicas.js';
import { mirrorJson, replicasJson } from './json.js';
import { prometheus, sampleLine } from './metrics.js';
import { mirrorLines, total } from './text.js';

export const VERIFY_FORMATS = ['text', 'json', 'nagios', 'prometheus'] as const;
export type VerifyFormat = (typeof VERIFY_FORMATS)[number];

const NAGIOS = ['OK', 'WARNING', 'CRITICAL', 'UNKNOWN'] as const;

/** A stream compared with each of its sources. `result` is the worst one. */
interface SourcesOutcome {
  readonly result: VerifyResultKind;
  readonly sources: readonly VerifyReport[];
}

export type Verification = VerifyReport | SourcesOutcome | ReplicasOutcome;

type Report = VerifyReport | ReplicasReport | CountsReport;

export function formatVerify(outcome: Verification, format: VerifyFormat, strict: boolean): string {
  const { result } = outcome;
  const evidence = reportsOf(outcome).flatMap((report) => report.evidence);
  const brief: Record<VerifyFormat, (reason: string) => string> = {
    text: (reason) => printed([`${result}: ${reason}`]),
    json: (reason) => jsonLine({ schema: 1, result, reason, evidence }),
    nagios: (reason) => nagiosLine(nagiosExit(outcome, strict), `${result}: ${reason}`),
    prometheus: () => `${sampleLine(['result', { result }, 1])}\n`,
  };
  return explainInLine({ evidence }, () => render(outcome, format, strict), brief[format]);
}

function render(outcome: Verification, format: VerifyFormat, strict: boolean): string {
  if (format === 'json') return jsonLine(jsonOf(outcome));
  const reports = reportsOf(outcome);
  if (format === 'prometheus') return prometheus(reports);
  // The worst result comes first: a pager and --quiet show only the beginning.
  const rank = ({ result }: Report): number => (result === outcome.result ? 0 : 1);
  const sorted = reports.toSorted((one, other) => rank(one) - rank(other));
  if (format === 'text') return sorted.map((report) => printed(linesOf(report))).join('\n');
  const texts = sorted.map((report) => `${linesOf(report)[0]}. ${report.next}`);
  return nagiosLine(nagiosExit(outcome, strict), texts.join(' '), perfData(outcome));
}

function reportsOf(outcome: Verification): readonly Report[] {
  if ('schema' in outcome) return [outcome];
  if (!('replicas' in outcome)) return outcome.sources;
  const { mirror, replicas, counts, sources = [] } = outcome;
  return [mirror, replicas, counts, ...sources].filter((report) => report !== null);
}

function jsonOf(outcome: Verification): object {
  if ('schema' in outcome) return mirrorJson(outcome);
  if ('replicas' in outcome) return replicasJson(outcome);
  return { schema: 1, result: outcome.result, sources: outcome.sources.map(mirrorJson) };
}

/** The first line is the result, and all that a monitor shows. */
function linesOf(report: Report): string[] {
  if ('origin' in report) return mirrorLines(report);
  return 'looks' in report ? countsLines(report) : replicasLines(report);
}

/** One line for a verification without a result; empty in formats where nobody would read it. */
export function unknown(format: VerifyFormat, stream: string, problem: string): string {
  if (format === 'nagios') return nagiosLine(3, `${stream}: ${problem}`);
  return format === 'prometheus' ? `${sampleLine(['failed', { stream }, 1])}\n` : '';
}

/** Nagios reads everything after the first bar as figures, so the text must not have one. */
function nagiosLine(code: number, text: string, figures = ''): string {
  const bar = figures === '' ? '' : `|${figures}`;
  return `${NAGIOS[code]} ${printable(text).replaceAll('|', '/')}${bar}\n`;
}

/** Nagios' own codes: 0 fine, 1 warning, 2 critical, 3 unknown. */
export function nagiosExit({ result }: Pick<VerifyReport, 'result'>, strict: boolean): number {
  const fine = { identical: 0, 'no difference seen': 0, explained: strict ? 1 : 0 };
  return { ...fine, behind: 1, different: 2, inconclusive: 3 }[result];
}

/** The figures of a mirror, or else those of the replicas that were read. */
function perfData(outcome: Verification): string {
  const report = 'schema' in outcome ? outcome : 'replicas' in outcome ? outcome.replicas : null;
  if (report === null) return '';
  const isMirror = 'origin' in report;
  const figures = {
    differences: total(report.differences),
    explained: total(report.explained),
    unknown: isMirror && report.unknown.length > 0 ? total(report.unknown) : null,
    backlog: isMirror ? (report.backlog.messages ?? 'U') : null,
    behind: isMirror ? null : total(report.behind),
    compared: report.coverage.compared,
    read: isMirror ? report.coverage.sampled : null,
  };
  const known = Object.entries(figures).filter(([, value]) => value !== null);
  return known.map((figure) => figure.join('=')).join(' ');
}
