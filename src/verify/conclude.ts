/** Turns all findings into one result and its report. */
import { LISTED_RANGES_MAX } from '../base/limits.js';
import { grouped } from '../base/text.js';
import type { SeqRange } from '../core/stream/types.js';
import { claimOf, type Reading } from './claims.js';
import type { MirrorComparison } from './comparison.js';
import type { DifferenceKind, Excuse, Found } from './findings.js';
import { nextStep } from './next-step.js';
import { isOlderThanOrigin, remarks } from './config-notes.js';
import type {
  BacklogReport,
  BacklogStatus,
  ChangedParts,
  LoadReport,
  ObjectFinding,
  Shared,
  SideReport,
  VerifyReport,
  VerifyResultKind,
} from './result.js';
import { sizeOf } from './sampling.js';
import type { Facts } from './resolve-streams.js';
import type { StreamFacts } from './stream-facts.js';

export interface Conclusion {
  readonly start: Facts;
  readonly end: Facts;
  readonly comparison: MirrorComparison;
  readonly reading: Reading;
  readonly backlog: BacklogReport;
  readonly objects: readonly ObjectFinding[];
  readonly ended: string | null;
  readonly notes: readonly string[];
  readonly load: LoadReport;
}

/** The origin has more messages, and the mirror has not taken them. */
const BEHIND: readonly BacklogStatus[] = ['lagging', 'stopped', 'stopped: sealed', 'pending'];

export function reportOf(conclusion: Conclusion): VerifyReport {
  const { start, end, comparison, reading, backlog, notes, load } = conclusion;
  const { origin, mirror } = start;
  explainScope(conclusion);
  const { result, reason } = resultOf(conclusion);
  const explained = comparison.explained.all().map((found) => sharing(found, conclusion));
  const report = {
    schema: 1 as const,
    ...(mirror.mirror === null ? { promoted: true as const } : {}),
    result,
    reason,
    origin: { ...sideReport(origin), exists: end.origin.exists },
    mirror: { ...sideReport(mirror), reported: mirror.reported },
    up_to: reading.reached,
    coverage: {
      depth: reading.depth,
      from: reading.from,
      to: reading.reached,
      compared: comparison.compared,
      sampled: sampledOf(reading),
      claim: claimOf(reading),
    },
    backlog,
    explained: explained.filter(({ kind }) => kind !== 'unknown'),
    unknown: explained.filter(({ kind }) => kind === 'unknown'),
    differences: comparison.differences.all().map((found) => {
      const shared = sharing(found, conclusion);
      return found.kind === 'changed' ? withParts(shared, comparison) : shared;
    }),
    examples: [...comparison.examples],
    objects: conclusion.objects,
    notes: [...remarks(end), ...notes],
    replicas: { origin: origin.servers, mirror: mirror.servers },
    load,
  };
  return { ...report, next: nextStep(report) };
}

/** The number of sequences drawn; null: every sequence was read. */
function sampledOf({ sample }: Reading): number | null {
  if (sample === null) return null;
  return sample.drawn === null ? null : sizeOf(sample);
}

function sharing<Kind extends DifferenceKind | Excuse>(
  found: Found<Kind>,
  { start, comparison }: Conclusion,
): Shared<Kind> {
  const { subjects } = start.origin.config;
  const ofStream = Array.isArray(subjects) ? subjects.map(String) : [];
  const subject = comparison.subjects.get(found.kind)?.among(ofStream) ?? null;
  return { ...found, subject };
}

/** Adds the differing parts to each range, up to the number of ranges that the report shows. */
function withParts(
  found: Shared<DifferenceKind>,
  { parts }: MirrorComparison,
): VerifyReport['differences'][number] {
  const partsIn = (range: SeqRange): ChangedParts => {
    const counts = parts.all().map(({ kind }) => [kind, parts.countIn(kind, range)] as const);
    return Object.fromEntries(counts.filter(([, count]) => count > 0));
  };
  const ranges = found.ranges?.map((range, at) => {
    return at < LISTED_RANGES_MAX ? { ...range, parts: partsIn(range) } : range;
  });
  return { ...found, parts: partsIn(found), ranges: ranges ?? null };
}

/**
 * Adds explanations that no single message shows: sequences below a configured start, and a gap at
 * the tail.
 */
function explainScope({ start, reading, comparison, backlog }: Conclusion): void {
  const { origin, mirror } = start;
  const below = Math.min((mirror.mirror?.startSeq ?? 0) - 1, reading.from - 1);
  if (below >= origin.state.first_seq && reading.depth !== 'full') {
    comparison.explained.tally('outOfScope', Math.max(1, origin.state.first_seq), below);
  }
  if (backlog.status === 'tail gap' && origin.state.last_seq > mirror.state.last_seq) {
    comparison.explained.tally('tailGap', mirror.state.last_seq + 1, origin.state.last_seq);
  }
}

function resultOf(conclusion: Conclusion): { result: VerifyResultKind; reason: string | null } {
  const { comparison, reading, backlog, ended, end } = conclusion;
  const { differences, explained, compared } = comparison;
  if (!end.origin.exists) {
    const reason = `${end.origin.name} does not exist: it was deleted, or is elsewhere`;
    return { result: 'different', reason };
  }
  if (ended !== null) return { result: 'inconclusive', reason: ended };
  if (differences.total > 0) return { result: 'different', reason: null };
  const isStuck = BEHIND.includes(backlog.status);
  if (isVoid(conclusion) && !isStuck)
    return { result: 'inconclusive', reason: 'there was nothing to compare' };
  if (compared === 0 && isOlderThanOrigin(end)) {
    const reason = 'no message is in both, and the origin is the younger: it may be another one';
    return { result: 'inconclusive', reason };
  }
  if (isStuck) return { result: 'behind', reason: behindReason(backlog) };
  if (explained.count('unknown') > 0) {
    const many = grouped(explained.count('unknown'));
    const reason = `the mirror's own rules may have removed ${many} that it lacks`;
    return { result: 'inconclusive', reason };
  }
  if (explained.total > 0) return { result: 'explained', reason: null };
  const isWhole = reading.depth === 'full' && comparison.comparesContent;
  return { result: isWhole ? 'identical' : 'no difference seen', reason: null };
}

/** Whether the range to read was empty although the streams hold messages. */
function isVoid({ start, reading, backlog }: Conclusion): boolean {
  const { from, to } = reading;
  return to < from && (to < start.mirror.state.last_seq || backlog.watchedMs !== null);
}

function behindReason({ status, messages }: BacklogReport): string {
  return `${status}, ${messages === null ? 'messages are' : `${messages} messages`} to come`;
}

function sideReport({ name, exists, createdText, state }: StreamFacts): SideReport {
  return { name, exists, created: createdText, state };
}
