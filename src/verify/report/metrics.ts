/** A verification as gauges for Prometheus. */
import { defined, getOrInsert } from '../../base/collections.js';
import { joinLines, printable } from '../../base/text.js';
import type { CountsReport } from '../replicas/counts.js';
import type { ReplicasReport } from '../replicas/report.js';
import type { VerifyReport } from '../result.js';
import { total } from './text.js';

/** A sample without a value is left out. */
type Sample = readonly [name: string, labels: Record<string, string>, value: number | null];

const PREFIX = 'lockstep_verify_';

/** All samples of a metric follow a single line with its type. */
export function prometheus(
  reports: readonly (VerifyReport | ReplicasReport | CountsReport)[],
): string {
  const samples = reports.flatMap((report) => {
    if ('origin' in report) return ofMirror(report);
    return 'looks' in report ? ofCounts(report) : ofReplicas(report);
  });
  const metrics = new Map<string, Set<string>>();
  for (const sample of samples.filter(([, , value]) => value !== null)) {
    const type = `# TYPE ${PREFIX}${sample[0]} gauge`;
    getOrInsert(metrics, type, () => new Set()).add(sampleLine(sample));
  }
  return joinLines([...metrics].flatMap(([type, lines]) => [type, ...lines]));
}

export function sampleLine([name, labels, value]: Sample): string {
  const escaped = (text: string): string => printable(text).replaceAll(/[\\"]/g, '\\$&');
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  return `${PREFIX}${name}{${pairs.join(',')}} ${String(value)}`;
}

function ofMirror(report: VerifyReport): Sample[] {
  const { origin, mirror, result, backlog, coverage, up_to } = report;
  const labels = defined({
    mirror: mirror.name,
    origin: origin.name,
    api: origin.api,
    filter: origin.filter,
  });
  const found = [...report.differences, ...report.unknown, ...report.explained];
  return [
    ['result', { ...labels, depth: coverage.depth, result }, 1],
    ['from', labels, coverage.from],
    ['up_to', labels, up_to],
    ['compared_messages', labels, coverage.compared],
    // The counts below then cover only these sequences.
    ['sampled_sequences', labels, coverage.sampled],
    ['backlog_messages', labels, backlog.messages],
    ...found.map(({ kind, count }): Sample => ['sequences', { ...labels, kind }, count]),
  ];
}

function ofReplicas(report: ReplicasReport): Sample[] {
  const { result, coverage, up_to, replicas, differences, behind, explained } = report;
  const stream = report.stream.name;
  return [
    ['replicas_result', { stream, result }, 1],
    ['replicas_from', { stream }, coverage.from],
    ['replicas_up_to', { stream }, up_to],
    ['replicas_compared_sequences', { stream }, coverage.compared],
    ...Object.entries(replicas).map(([server, { messages }]): Sample => {
      return ['replicas_messages', { stream, server }, messages];
    }),
    ['replicas_sequences', { stream, kind: 'different' }, total(differences)],
    ['replicas_sequences', { stream, kind: 'behind' }, total(behind)],
    ['replicas_sequences', { stream, kind: 'explained' }, total(explained)],
  ];
}

function ofCounts({ stream: { name: stream }, result, replicas }: CountsReport): Sample[] {
  const counts = Object.entries(replicas).map(([server, { state }]): Sample => {
    return ['counts_messages', { stream, server }, state?.messages ?? null];
  });
  return [['counts_result', { stream, result }, 1], ...counts];
}
