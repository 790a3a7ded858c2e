/** A verification as JSON. */
import { LISTED_RANGES_MAX } from '../../base/limits.js';
import type { ReplicasReport } from '../replicas/report.js';
import type { VerifyReport } from '../result.js';
import type { ReplicasOutcome } from '../replicas/verify-replicas.js';

/**
 * Lists each range as `{kind, first, last, count}`. A kind that is only counted has one range
 * around all of it.
 */
export function mirrorJson(report: VerifyReport): object {
  const all = [...report.differences, ...report.unknown, ...report.explained];
  return {
    ...report,
    explained: report.explained.flatMap(rangesOf),
    unknown: report.unknown.flatMap(rangesOf),
    differences: report.differences.flatMap(rangesOf),
    counts: Object.fromEntries(all.map(({ kind, count }) => [kind, count])),
  };
}

function rangesOf(
  found: VerifyReport['explained'][number] | VerifyReport['differences'][number],
): object[] {
  const { kind, first, last, count, ranges, subject } = found;
  const parts = 'parts' in found ? { parts: found.parts } : {};
  if (ranges === null) return [{ kind, first, last, count, subject, ...parts }];
  return ranges
    .slice(0, LISTED_RANGES_MAX)
    .map((range) => ({ kind, ...range, count: range.last - range.first + 1, subject }));
}

/** For a mirror: the fields of its comparison, with those of its replicas next to them. */
export function replicasJson({
  result,
  mirror,
  replicas,
  counts,
  sources,
}: ReplicasOutcome): object {
  const agreement = replicas === null ? null : agreementJson(replicas);
  if (sources !== undefined)
    return { ...(agreement ?? counts), result, sources: sources.map(mirrorJson) };
  if (mirror === null) return agreement ?? { ...counts };
  const beside = replicas?.reason ?? counts?.reason ?? null;
  const reasons = [mirror.reason, beside].filter((reason) => reason !== null);
  const reason = reasons.length === 0 ? null : reasons.join('; ');
  const more = counts === null ? {} : { server_counts: counts };
  return { ...mirrorJson(mirror), result, reason, agreement, ...more };
}

function agreementJson(report: ReplicasReport): object {
  const bounded = (found: ReplicasReport['differences']): object[] =>
    found.map(({ ranges, ...each }) => ({ ...each, ranges: ranges.slice(0, LISTED_RANGES_MAX) }));
  return {
    ...report,
    differences: bounded(report.differences),
    behind: bounded(report.behind),
    explained: report.explained.map(({ ranges: _, ...counted }) => counted),
    unconfirmed: report.unconfirmed.slice(0, LISTED_RANGES_MAX),
  };
}
