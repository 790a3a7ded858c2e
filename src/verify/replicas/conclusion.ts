/**
 * Turns the first reading and the second one into a result, with a claim that states only what they
 * prove.
 */
import { decideOn, type Decision, type Evidence } from '../../base/decision.js';
import { grouped, listed } from '../../base/text.js';
import type { SeqRange } from '../../core/stream/types.js';
import { countOf, type Ranges } from '../../core/stream/ranges.js';
import { explainInLine } from '../report/explain.js';
import { wasRecreated } from '../identity.js';
import { nextStepOfReplicas } from '../next-step.js';
import { partsSeen } from '../record-compare.js';
import { loadReport } from '../result.js';
import { leastHeld } from '../scope.js';
import { loadOf, type ReplicaReader } from './access.js';
import type { ReplicaComparison } from './comparison.js';
import { unnamed, type ReplicatedStream } from './facts.js';
import type { Rechecked } from './recheck.js';
import {
  disagreements,
  type AgainstOrigin,
  type Disagreement,
  type ReplicaReport,
  type ReplicasReport,
  type ReplicasResult,
} from './report.js';

export interface ReplicasRead extends Rechecked {
  readonly before: ReplicatedStream;
  readonly after: ReplicatedStream;
  /** The servers that were to be read, and their readers. */
  readonly servers: readonly string[];
  readonly sources: readonly ReplicaReader[];
  readonly from: number;
  readonly to: number;
  readonly comparison: ReplicaComparison;
  /** False: the reading was interrupted. */
  readonly isWhole: boolean;
  readonly againstOrigin: readonly AgainstOrigin[];
  readonly calls: number;
}

type Replicas = Readonly<Record<string, ReplicaReport>>;

export function concludeReplicas(read: ReplicasRead): ReplicasReport {
  const { servers, from, comparison, isWhole, unconfirmed, explained } = read;
  const { name, createdText, state } = read.before.facts;
  const replicas = replicaReports(read);
  const differences = disagreements(read.differences, servers);
  const behind = disagreements(read.behind, servers);
  const isRecreated = wasRecreated(read.before.facts, read.after.facts);
  const decision = decideOn(evidenceOf(read, replicas));
  const result = resultOf(decision, explained.total > 0);
  const reasons = [
    ...(isRecreated ? [`${name} was recreated while it was read`] : []),
    ...(isWhole ? [] : ['it was interrupted']),
    ...unnamed(read.before),
    ...doubts(replicas, behind, unconfirmed),
    ...(isUnshared(read) ? ['no message was there long enough to be read on two replicas'] : []),
    ...(isUndelivered(read) ? ['the leader counts more messages than the replicas delivered'] : []),
  ];
  const to = comparedTo(read);
  const report = {
    schema: 1 as const,
    result,
    reason: reasons.length === 0 ? null : reasons.join('; '),
    evidence: decision.evidence,
    stream: { name, created: createdText, state },
    up_to: to,
    coverage: {
      depth: 'full' as const,
      from,
      to,
      compared: comparison.compared,
      claim: explainInLine(decision, () =>
        claimed(read, result, replicas, { first: from, last: to }),
      ),
    },
    replicas,
    differences,
    against_origin: read.againstOrigin,
    parts: partsSeen(read.parts),
    explained: explained.all(),
    behind,
    unconfirmed: [...unconfirmed],
    load: loadReport(loadOf(read.sources), read.calls),
  };
  return { ...report, next: explainInLine(report, () => nextStepOfReplicas(report)) };
}

/** The last sequence read from at least two replicas; below `from`: there is none. */
function comparedTo({ sources, from, to, comparison, isWhole }: ReplicasRead): number {
  const [, second = 0] = sources.map(({ readTo }) => readTo).sort((one, other) => other - one);
  return Math.max(from - 1, Math.min(to, second, isWhole ? to : comparison.last));
}

function evidenceOf(read: ReplicasRead, replicas: Replicas): Evidence[] {
  const { before, after, comparison, differences, behind, unconfirmed } = read;
  const { compared, shared } = comparison;
  // The messages compared were not of one stream.
  if (wasRecreated(before.facts, after.facts)) {
    return [{ unit: 'messages', required: null, examined: compared, violations: 0 }];
  }
  const all = Object.values(replicas);
  const open = behind.total + countOf(unconfirmed);
  return [
    {
      unit: 'replicas',
      required: Math.max(2, all.length, before.configured),
      examined: all.filter((replica) => replica.read === 'whole' && replica.current).length,
      violations: 0,
    },
    {
      unit: 'messages',
      required: Math.max(compared, open, heldIn(after, read)),
      examined: Math.max(0, compared - open),
      violations: differences.total,
    },
    {
      unit: 'messages on two replicas',
      required: heldAny(read) ? 1 : 0,
      examined: shared,
      violations: 0,
    },
  ];
}

function heldIn({ facts }: ReplicatedStream, { from, to }: ReplicasRead): number {
  return leastHeld(facts, { first: from, last: to });
}

function heldAny(read: ReplicasRead): boolean {
  return read.comparison.compared > 0 || heldIn(read.before, read) > 0;
}

/** Replicas that all fail to deliver the same message look alike. Only the count shows it. */
function isUndelivered(read: ReplicasRead): boolean {
  const isRead = read.isWhole && read.sources.every(({ failure }) => failure === null);
  return isRead && read.comparison.compared < heldIn(read.after, read);
}

function resultOf({ outcome }: Decision, isExplained: boolean): ReplicasResult {
  if (outcome === 'failed') return 'different';
  if (outcome === 'undecided') return 'inconclusive';
  return isExplained ? 'explained' : 'identical';
}

function replicaReports({ before, after, servers, sources, isWhole }: ReplicasRead): Replicas {
  const reports: Record<string, ReplicaReport> = {};
  for (const { server, isOffline } of before.replicas) {
    const source = sources[servers.indexOf(server)];
    const now = after.replicas.find((each) => each.server === server);
    const { messages = 0, bytes = 0 } = source?.load ?? {};
    const reason = isOffline ? 'offline' : (source?.failure ?? null);
    const isRead = source !== undefined && reason === null && isWhole;
    const unread = messages === 0 ? 'none' : 'part';
    reports[server] = {
      leader: now?.isLeader ?? false,
      current: now?.isCurrent ?? false,
      read: isRead ? 'whole' : unread,
      messages,
      bytes,
      reason,
    };
  }
  return reports;
}

/** Reasons against a conclusion; empty: there are none. */
function doubts(
  replicas: Replicas,
  behind: readonly Disagreement[],
  unconfirmed: Ranges,
): string[] {
  const unread = Object.entries(replicas).flatMap(([server, { read, reason }]) => {
    return reason === null ? [] : [`${server} was ${READ[read]} (${reason})`];
  });
  const late = [...new Set(behind.flatMap(({ lacking }) => lacking))];
  const others = Object.entries(replicas).flatMap(([server, { current, reason }]) => {
    return current || reason !== null || late.includes(server) ? [] : [server];
  });
  const count = countOf(unconfirmed);
  return [
    ...unread,
    ...late.map((server) => `${server} is not current, and what it lacks may still come`),
    ...others.map((server) => `${server} is not current: it does not follow its leader`),
    ...(count === 0 ? [] : [`what differed at ${grouped(count)} could not be read again`]),
  ];
}

/** Whether the stream removed its messages before any of them was read from two replicas. */
function isUnshared(read: ReplicasRead): boolean {
  const { comparison, sources, isWhole, differences } = read;
  const isRead = isWhole && sources.filter(({ failure }) => failure === null).length > 1;
  return isRead && heldAny(read) && comparison.shared === 0 && differences.total === 0;
}

const READ = { none: 'not read', part: 'read in part', whole: 'read' };

function claimed(
  read: ReplicasRead,
  result: ReplicasResult,
  replicas: Replicas,
  range: SeqRange,
): string {
  if (read.to < read.from) return 'there is nothing to compare';
  if (isUnshared(read)) return 'nothing: no message was read on two replicas';
  return read.isWhole
    ? claimOf(result, replicas, range)
    : interruptedClaim(read, result, replicas, range);
}

/**
 * A run continued with `--from` skips what was compared, so the claim suggests it only if nothing
 * is open up to there.
 */
function interruptedClaim(
  { before, behind, unconfirmed }: ReplicasRead,
  result: ReplicasResult,
  replicas: Replicas,
  { first, last }: SeqRange,
): string {
  const names = Object.keys(replicas).filter((server) => replicas[server]!.reason === null);
  if (last < first) return 'nothing: it was interrupted before anything was compared';
  if (names.length < 2) return 'nothing: fewer than two replicas were read';
  const isAll = names.length === before.replicas.length && unnamed(before).length === 0;
  const isOpen = behind.total > 0 || unconfirmed.length > 0;
  const goOn = isAll && !isOpen ? `; continue with --from ${last + 1}` : '';
  const seen = result === 'different' ? 'they differ' : 'no lasting difference was seen';
  return `${listed(names)} compared from ${grouped(first)} to ${grouped(last)}, ${seen}${goOn}`;
}

/** Returns the claim, with the replicas that it holds for. */
function claimOf(result: ReplicasResult, replicas: Replicas, { first, last }: SeqRange): string {
  const whole = Object.keys(replicas).filter((server) => replicas[server]!.read === 'whole');
  const where = `from ${grouped(first)} to ${grouped(last)}`;
  if (whole.length < 2) return 'nothing: fewer than two replicas were read to the end';
  const names = listed(whole);
  switch (result) {
    case 'identical':
      return `${names} are identical, byte for byte, ${where}`;
    case 'explained':
      return `${names} hold the same ${where}, except for what is explained`;
    case 'different':
      return `${names} were read ${where}, and they differ`;
    case 'inconclusive':
      return `no lasting difference was seen ${where} among ${names}`;
  }
}
