/** A verification with `--replicas`, for people and machines. */
import type { CountsReport } from '../verify/replicas/counts.js';
import type { ReplicasReport } from '../verify/replicas/report.js';
import type { ReplicasOutcome } from '../verify/verify-replicas.js';
import { countsHeadline, renderCounts } from './counts.js';
import { renderReplicas, replicasHeadline } from './replicas.js';
import { jsonLine } from '../base/text.js';
import { headline, renderVerify } from './verify.js';
import {
  escaped,
  formatVerify,
  jsonOf,
  metrics,
  nagiosExit,
  nagiosLine,
  RANGES_MAX,
  total,
  worstFirst,
  type VerifyFormat,
} from './verify-formats.js';

export function formatReplicas(
  outcome: ReplicasOutcome,
  format: VerifyFormat,
  strict: boolean,
): string {
  const { mirror, replicas, counts } = outcome;
  switch (format) {
    case 'text':
      return textsOf(outcome, renderVerify, renderReplicas, renderCounts).join('\n');
    case 'json':
      return jsonLine(outcomeJson(outcome));
    case 'nagios': {
      const texts = textsOf(
        outcome,
        (report) => `${headline(report)}. ${report.next}`,
        (report) => `${replicasHeadline(report)}. ${report.next}`,
        (report) => `${countsHeadline(report)}. ${report.next}`,
      ).join(' ');
      const figures = replicas === null ? '' : perfData(replicas);
      return nagiosLine(nagiosExit(outcome, strict), texts, figures);
    }
    case 'prometheus':
      return [
        ...(mirror === null ? [] : [formatVerify(mirror, 'prometheus', strict)]),
        ...(replicas === null ? [] : [prometheus(replicas)]),
        ...(counts === null ? [] : [countsMetrics(counts)]),
      ].join('');
  }
}

function textsOf(
  { result, mirror, replicas, counts }: ReplicasOutcome,
  ofMirror: (report: NonNullable<ReplicasOutcome['mirror']>) => string,
  ofReplicas: (report: ReplicasReport) => string,
  ofCounts: (report: CountsReport) => string,
): string[] {
  const parts = [
    ...(mirror === null ? [] : [{ result: mirror.result, text: ofMirror(mirror) }]),
    ...(replicas === null ? [] : [{ result: replicas.result, text: ofReplicas(replicas) }]),
    ...(counts === null ? [] : [{ result: counts.result, text: ofCounts(counts) }]),
  ];
  return worstFirst(parts, result).map(({ text }) => text);
}

/** For a mirror: the fields of its comparison, with those of its replicas next to them. */
function outcomeJson({ result, mirror, replicas, counts }: ReplicasOutcome): object {
  const agreement = replicas === null ? null : agreementJson(replicas);
  if (mirror === null) return agreement ?? { ...counts };
  const beside = replicas?.reason ?? counts?.reason ?? null;
  const reasons = [mirror.reason, beside].filter((reason) => reason !== null);
  const reason = reasons.length === 0 ? null : reasons.join('; ');
  const more = counts === null ? {} : { server_counts: counts };
  return { ...jsonOf(mirror), result, reason, agreement, ...more };
}

function agreementJson(report: ReplicasReport): object {
  const bounded = (found: ReplicasReport['differences']): object[] =>
    found.map(({ ranges, ...each }) => ({ ...each, ranges: ranges.slice(0, RANGES_MAX) }));
  return {
    ...report,
    differences: bounded(report.differences),
    behind: bounded(report.behind),
    explained: report.explained.map(({ kind, first, last, count }) => ({
      ...{ kind, first, last, count },
    })),
    unconfirmed: report.unconfirmed.slice(0, RANGES_MAX),
  };
}

function perfData({ differences, explained, behind, coverage }: ReplicasReport): string {
  return [
    `differences=${total(differences)}`,
    `explained=${total(explained)}`,
    `behind=${total(behind)}`,
    `compared=${coverage.compared}`,
  ].join(' ');
}

function prometheus(report: ReplicasReport): string {
  const { stream, result, coverage, up_to, replicas, differences, behind, explained } = report;
  const labels = `stream="${escaped(stream.name)}"`;
  return metrics('lockstep_verify_replicas_', [
    [`result{${labels},result="${result}"}`, 1],
    [`from{${labels}}`, coverage.from],
    [`up_to{${labels}}`, up_to],
    [`compared_sequences{${labels}}`, coverage.compared],
    ...Object.entries(replicas).map(([server, { messages }]): [string, number] => [
      `messages{${labels},server="${escaped(server)}"}`,
      messages,
    ]),
    [`sequences{${labels},kind="different"}`, total(differences)],
    [`sequences{${labels},kind="behind"}`, total(behind)],
    [`sequences{${labels},kind="explained"}`, total(explained)],
  ]);
}

function countsMetrics({ stream, result, replicas }: CountsReport): string {
  const labels = `stream="${escaped(stream.name)}"`;
  return metrics('lockstep_verify_counts_', [
    [`result{${labels},result="${result}"}`, 1],
    ...Object.entries(replicas).flatMap(([server, { state }]): [string, number][] => {
      if (state === null) return [];
      return [[`messages{${labels},server="${escaped(server)}"}`, state.messages]];
    }),
  ]);
}
