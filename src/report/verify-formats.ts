/** A verification for machines: JSON, one line for Nagios, metrics for Prometheus. */
import type { VerifyReport, VerifyResultKind } from '../verify/result.js';
import { jsonLine, printable } from '../base/text.js';
import { headline, renderVerify } from './verify.js';

export const VERIFY_FORMATS = ['text', 'json', 'nagios', 'prometheus'] as const;
export type VerifyFormat = (typeof VERIFY_FORMATS)[number];

/** How many ranges of one kind JSON lists. The count includes the others. */
export const RANGES_MAX = 1_000;
const NAGIOS = ['OK', 'WARNING', 'CRITICAL', 'UNKNOWN'] as const;

export function formatVerify(report: VerifyReport, format: VerifyFormat, strict: boolean): string {
  switch (format) {
    case 'text':
      return renderVerify(report);
    case 'json':
      return jsonLine(jsonOf(report));
    case 'nagios':
      return nagiosLine(
        nagiosExit(report, strict),
        `${headline(report)}. ${report.next}`,
        perfData(report),
      );
    case 'prometheus':
      return prometheus(report);
  }
}

/** One line for a verification without a result; empty in formats where nobody would read it. */
export function unknown(format: VerifyFormat, stream: string, problem: string): string {
  if (format === 'nagios') return nagiosLine(3, `${stream}: ${problem}`);
  return format === 'prometheus' ? `lockstep_verify_failed{stream="${escaped(stream)}"} 1\n` : '';
}

/** Nagios reads everything after the first bar as figures, so the text must not have one. */
export function nagiosLine(code: 0 | 1 | 2 | 3, text: string, figures = ''): string {
  const bar = figures === '' ? '' : `|${figures}`;
  return `${NAGIOS[code]} ${printable(text).replaceAll('|', '/')}${bar}\n`;
}

/** Nagios' own codes: 0 fine, 1 warning, 2 critical, 3 unknown. */
export function nagiosExit(
  { result }: Pick<VerifyReport, 'result'>,
  strict: boolean,
): 0 | 1 | 2 | 3 {
  switch (result) {
    case 'identical':
    case 'no difference seen':
      return 0;
    case 'explained':
      return strict ? 1 : 0;
    case 'behind':
      return 1;
    case 'different':
      return 2;
    case 'inconclusive':
      return 3;
  }
}

/**
 * Puts the parts with the worst result first: a pager and --quiet show only the beginning.
 *
 * @param worst  the result of all parts together
 */
export function worstFirst<Part extends { readonly result: VerifyResultKind }>(
  parts: readonly Part[],
  worst: VerifyResultKind,
): Part[] {
  const others = parts.filter(({ result }) => result !== worst);
  return [...parts.filter(({ result }) => result === worst), ...others];
}

/**
 * Lists each range as `{kind, first, last, count}`. A kind that is only counted has one range
 * around all of it.
 */
export function jsonOf(report: VerifyReport): object {
  return {
    ...report,
    explained: report.explained.flatMap(rangesOf),
    unknown: report.unknown.flatMap(rangesOf),
    differences: report.differences.flatMap(rangesOf),
    counts: Object.fromEntries(
      [...report.differences, ...report.unknown, ...report.explained].map(({ kind, count }) => [
        kind,
        count,
      ]),
    ),
  };
}

function rangesOf(
  found: VerifyReport['explained'][number] | VerifyReport['differences'][number],
): object[] {
  const { kind, first, last, count, ranges, subject } = found;
  const parts = 'parts' in found ? { parts: found.parts } : {};
  if (ranges === null) return [{ kind, first, last, count, subject, ...parts }];
  return ranges
    .slice(0, RANGES_MAX)
    .map((range) => ({ kind, ...range, count: range.last - range.first + 1, subject }));
}

function perfData({
  differences,
  explained,
  unknown: untold,
  backlog,
  coverage,
}: VerifyReport): string {
  return [
    `differences=${total(differences)}`,
    `explained=${total(explained)}`,
    ...(untold.length === 0 ? [] : [`unknown=${total(untold)}`]),
    `backlog=${backlog.messages ?? 'U'}`,
    `compared=${coverage.compared}`,
    ...(coverage.sampled === null ? [] : [`read=${coverage.sampled}`]),
  ].join(' ');
}

function prometheus(report: VerifyReport): string {
  const { origin, mirror, result, backlog, coverage, up_to } = report;
  const api = origin.api === undefined ? '' : `,api="${escaped(origin.api)}"`;
  const labels = `mirror="${escaped(mirror.name)}",origin="${escaped(origin.name)}"${api}`;
  const { differences, unknown: untold, explained } = report;
  const found = [...differences, ...untold, ...explained].map(
    ({ kind, count }): [string, number] => [`sequences{${labels},kind="${kind}"}`, count],
  );
  const rows: [string, number][] = [
    [`result{${labels},depth="${coverage.depth}",result="${result}"}`, 1],
    [`from{${labels}}`, coverage.from],
    [`up_to{${labels}}`, up_to],
    [`compared_messages{${labels}}`, coverage.compared],
    // The counts below then cover only these sequences.
    ...(coverage.sampled === null
      ? []
      : [[`sampled_sequences{${labels}}`, coverage.sampled] satisfies [string, number]]),
    ...(backlog.messages === null
      ? []
      : [[`backlog_messages{${labels}}`, backlog.messages] satisfies [string, number]]),
    ...found,
  ];
  return metrics('lockstep_verify_', rows);
}

export function total(found: readonly { readonly count: number }[]): number {
  return found.reduce((sum, { count }) => sum + count, 0);
}

/** Gauges; rows of one name follow each other. */
export function metrics(prefix: string, rows: readonly (readonly [string, number])[]): string {
  const lines: string[] = [];
  for (const [metric, value] of rows) {
    const name = `${prefix}${metric.slice(0, metric.indexOf('{'))}`;
    const type = `# TYPE ${name} gauge`;
    if (!lines.includes(type)) lines.push(type);
    lines.push(`${prefix}${metric} ${value}`);
  }
  return `${lines.join('\n')}\n`;
}

export function escaped(label: string): string {
  return printable(label).replaceAll('\\', '\\\\').replaceAll('"', '\\"');
}
