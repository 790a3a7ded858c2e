/** Turns all findings into one result and its report. */
import { decideOn, explain, type Decision, type Evidence } from '../base/decision.js';
import { LISTED_RANGES_MAX } from '../base/limits.js';
import { counted, grouped } from '../base/text.js';
import type { SeqRange } from '../core/stream/types.js';
import { claimOf, type Reading } from './claims.js';
import type { MirrorComparison } from './comparison.js';
import { explainInLine } from './report/explain.js';
import type { DifferenceKind, Explanation, Found } from './findings.js';
import { nextStep } from './next-step.js';
import { isOlderThanOrigin, configNotes } from './config-notes.js';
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
import { leastHeld } from './scope.js';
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
  const decision = decideOn(evidenceOf(conclusion));
  const result = resultOf(decision, conclusion);
  const explained = comparison.explained.all().map((found) => sharing(found, conclusion));
  const report = {
    schema: 1 as const,
    ...(mirror.mirror === null ? { promoted: true as const } : {}),
    result,
    reason: explainInLine(decision, () => reasonOf(result, conclusion)),
    evidence: decision.evidence,
    origin: { ...sideReport(origin), exists: end.origin.exists },
    mirror: { ...sideReport(mirror), reported: mirror.reported },
    up_to: reading.reached,
    coverage: {
      depth: reading.depth,
      from: reading.from,
      to: reading.reached,
      compared: comparison.compared,
      sampled: sampledOf(reading),
      claim: explainInLine(decision, () => claimOf(reading)),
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
    notes: explain(decision, () => [...shiftNotes(conclusion), ...configNotes(end), ...notes]),
    replicas: { origin: origin.servers, mirror: mirror.servers },
    load,
  };
  return { ...report, next: explainInLine(report, () => nextStep(report)) };
}

/** The number of sequences drawn; null: every sequence was read. */
function sampledOf({ sample }: Reading): number | null {
  if (sample === null) return null;
  return sample.drawn === null ? null : sizeOf(sample);
}

function sharing<Kind extends DifferenceKind | Explanation>(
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

function evidenceOf(conclusion: Conclusion): Evidence[] {
  const { comparison, reading, backlog, ended, end } = conclusion;
  if (!end.origin.exists) return [{ unit: 'origins', required: 1, examined: 1, violations: 1 }];
  const { compared, explained, differences } = comparison;
  const unknown = explained.count('unknown');
  const examined = compared + differences.count('missing') + explained.total - unknown;
  // After an early end, differences are unconfirmed and the amount left to read is unknown.
  if (ended !== null || (isUnrelated(conclusion) && differences.total === 0)) {
    return [{ unit: 'messages', required: null, examined, violations: 0 }];
  }
  return [
    {
      unit: 'sequences',
      required: isRangeEmpty(conclusion) ? null : Math.max(0, reading.to - reading.from + 1),
      examined: Math.max(0, reading.reached - reading.from + 1),
      violations: 0,
    },
    {
      unit: 'messages',
      required: Math.max(examined + unknown, heldAny(conclusion) ? 1 : 0),
      examined,
      violations: differences.total,
    },
    {
      unit: 'backlogs',
      required: 1,
      examined: backlog.status === 'unknown' ? 0 : 1,
      violations: BEHIND.includes(backlog.status) ? 1 : 0,
    },
  ];
}

function resultOf(
  { outcome }: Decision,
  { comparison, reading, end }: Conclusion,
): VerifyResultKind {
  if (outcome === 'undecided') return 'inconclusive';
  if (outcome === 'failed') {
    return end.origin.exists && comparison.differences.total === 0 ? 'behind' : 'different';
  }
  if (comparison.explained.total > 0) return 'explained';
  const isWhole = reading.depth === 'full' && comparison.comparesContent;
  return isWhole ? 'identical' : 'no difference seen';
}

function reasonOf(result: VerifyResultKind, conclusion: Conclusion): string | null {
  const { comparison, backlog, ended, end } = conclusion;
  if (!end.origin.exists)
    return `${end.origin.name} does not exist: it was deleted, or is elsewhere`;
  if (result === 'behind') return behindReason(backlog);
  if (result !== 'inconclusive') return null;
  if (ended !== null) return ended;
  if (isUnrelated(conclusion)) {
    return 'they share no message, and the origin is newer: it may have been recreated';
  }
  const unknown = comparison.explained.count('unknown');
  if (unknown > 0)
    return `cannot tell whether ${end.mirror.name} lost ${counted(unknown, 'message')} or its retention rules applied`;
  if (backlog.status === 'unknown') return `cannot tell whether ${end.mirror.name} has caught up`;
  return isRangeEmpty(conclusion)
    ? 'there was nothing to compare'
    : 'every message was removed before it could be read';
}

/** Whether the mirror held a message in the range at the start, so that one has to be examined. */
function heldAny({ start, reading }: Conclusion): boolean {
  return leastHeld(start.mirror, { first: reading.from, last: reading.to }) > 0;
}

/** Whether the origin may be another stream than the one that was copied. */
function isUnrelated({ comparison, end }: Conclusion): boolean {
  return comparison.compared === 0 && isOlderThanOrigin(end);
}

function shiftNotes({ comparison: { shift }, start: { origin, mirror } }: Conclusion): string[] {
  if (shift === null) return [];
  const where = `from ${grouped(shift.from)} on, ${mirror.name} holds ${origin.name}'s messages`;
  return [`${where} ${counted(shift.by, 'sequence')} too low`];
}

/** Whether the range to read was empty although the streams hold messages. */
function isRangeEmpty({ start, reading, backlog }: Conclusion): boolean {
  const { from, to } = reading;
  return to < from && (to < start.mirror.state.last_seq || backlog.watchedMs !== null);
}

function behindReason({ status, messages }: BacklogReport): string {
  if (messages === 0) return `${status}, and the origin has removed what was pending`;
  return `${status}, ${messages === null ? 'messages' : counted(messages, 'message')} pending`;
}

function sideReport({ name, exists, createdText, state }: StreamFacts): SideReport {
  return { name, exists, created: createdText, state };
}
