/**
 * Applies the rules of the target that all sources share. A message of one source can replace that
 * of another on a subject, make it a duplicate, or push it out of a full stream.
 */
import { getOrInsert, sumOf } from '../../base/collections.js';
import { numberOf } from '../../base/json.js';
import { counted } from '../../base/text.js';
import type { StoredMessage } from '../../core/stream/types.js';
import { subjectOf } from '../../nats/jetstream/batches.js';
import { nanosecondsOf } from '../../nats/jetstream/descriptions.js';
import { headerOf } from '../record-compare.js';
import { CLOCK_SLACK_NS, roomFor } from '../retention.js';
import type { Absences, Absent, Capacity } from './absences.js';
import { checkSequenceCount } from './sequence-count.js';
import type { Position, Target } from './target.js';

/** A search follows a busy target for its own length and this many sequences beyond its end. */
const OVERRUN = 100_000;
/** More than a store adds to a message. */
const OVERHEAD_BYTES = 1_024;

interface Candidate {
  readonly absent: Absent;
  readonly of: Absences;
  /** Messages on its subject that the target can have stored after it. */
  successors: number;
}

/** Judges all messages that are still open. Errors: timeout, originRefused, interrupted. */
export async function checkAcrossSources(
  target: Target,
  all: readonly Absences[],
  end: Position,
  capacity: Capacity,
): Promise<void> {
  const isComplete = await search(target, candidatesOf(all));
  // Removed messages that no source holds: nothing is known about their subjects, ids and sizes.
  const unaccounted = (): number =>
    Math.max(0, end.removed - target.unused - sumOf(all, ({ removed }) => removed.count));
  const hasUnaccounted = unaccounted() > 0;
  const candidates = candidatesOf(all);
  const hasUnaccountedGaps = target.facts.state.num_deleted > candidates.length;
  // Those at the head come first, because their ids may explain the others.
  candidates.sort((one, other) => Number(other.absent.isAtHead) - Number(one.absent.isAtHead));
  const rolledUpBelow = all.reduce((most, each) => Math.max(most, each.rolledUpBelow), 0);
  for (const { absent, of } of candidates) {
    const { id } = absent;
    if (absent.isAtHead && absent.lowest < rolledUpBelow) {
      of.explain(absent, 'trimmed');
      continue;
    }
    if (
      id !== null &&
      all.some(({ removedIds }) => isInWindow(absent, removedIds.get(id), target))
    ) {
      of.explain(absent, 'deduplicated');
      continue;
    }
    const mayBeDuplicate =
      id !== null &&
      (hasUnaccounted || capacity.ids === 0) &&
      (hasUnaccountedGaps || isWindowCut(absent, target));
    const mayBeReplaced =
      absent.mayHaveBeenStored &&
      mayHaveLostSuccessors(of) &&
      (hasUnaccounted || all.some(hasExpiredByTtl));
    of.conclude(absent, !isComplete || mayBeDuplicate || mayBeReplaced);
  }
  checkRoomBelowFirst(target, all);
  judgeHeads(target, all, unaccounted());
  checkSequenceCount(target, all, end);
}

/** Whether a message can have arrived within the duplicate window of one stored at this time. */
function isInWindow(
  { earliest }: Absent,
  storedAt: bigint | undefined,
  { facts }: Target,
): boolean {
  return storedAt !== undefined && earliest <= storedAt + facts.duplicateWindowNs + CLOCK_SLACK_NS;
}

/**
 * All sources share the sequences below the target's first message. If together they need more than
 * there are, a copy lay higher, where the limits on size and age remove nothing.
 */
function checkRoomBelowFirst({ facts, unused }: Target, all: readonly Absences[]): void {
  const { retention, allowsTtl, maxAgeMs, state, name } = facts;
  // Behind a message that never expires, `max_age` removes messages too.
  if (retention !== 'limits' || (allowsTtl && maxAgeMs > 0)) return;
  const excess = sumOf(all, ({ belowFirst }) => belowFirst.count) - (state.first_seq - 1 - unused);
  if (excess <= 0) return;
  const suspects = all.filter(
    ({ belowFirst: { last } }) => last !== null && last.gap.before.removed >= state.first_seq,
  );
  // A message with an id may have been a duplicate, which takes no sequence.
  const isProved = excess > sumOf(all, ({ belowFirst }) => belowFirst.withId);
  for (const suspect of suspects) {
    suspect.retractLast(isProved && suspects.length === 1);
    if (!isProved) continue;
    suspect.check.notes.push(
      `${name} lacks ${counted(excess, 'message')} more than its limits removed`,
    );
  }
}

function candidatesOf(all: readonly Absences[]): Candidate[] {
  return all.flatMap((of) => Array.from(of.deferred, (absent) => ({ absent, of, successors: 0 })));
}

/** Whether the target has dropped messages that were within the duplicate window of this one. */
function isWindowCut(
  { earliest }: Absent,
  { facts: { state, duplicateWindowNs }, unused }: Target,
): boolean {
  if (state.first_seq <= unused + 1) return false;
  return (
    state.messages === 0 ||
    nanosecondsOf(state.first_ts) + duplicateWindowNs + CLOCK_SLACK_NS >= earliest
  );
}

/** Whether a message can have replaced another one in the target alone, and then have expired. */
function mayHaveLostSuccessors({
  check: { mirror, origin, comparison, target },
}: Absences): boolean {
  if (!mirror.allowsTtl || mirror.maxPerSubject <= 0) return false;
  const keepsMore = origin.maxPerSubject <= 0 || origin.maxPerSubject > mirror.maxPerSubject;
  return keepsMore || target.hasSeveralWriters || !comparison.selection.keepsSubjects;
}

function hasExpiredByTtl({ check }: Absences): boolean {
  return check.comparison.explained.count('ttl') > 0;
}

/**
 * Reads the target's headers for messages that explain the candidates. It reads to the current end,
 * since a successor may be replaced in its turn. False: the target grew faster than it was read.
 */
async function search(target: Target, candidates: readonly Candidate[]): Promise<boolean> {
  if (candidates.length === 0) return true;
  const byId = new Map<string, Candidate[]>();
  const bySubject = new Map<string, Candidate[]>();
  let first = Infinity;
  for (const candidate of candidates) {
    const { id, subject, mayHaveBeenStored, lowest } = candidate.absent;
    if (id !== null) getOrInsert(byId, id, () => []).push(candidate);
    if (subject !== null && mayHaveBeenStored)
      getOrInsert(bySubject, subject, () => []).push(candidate);
    first = Math.min(first, id === null ? lowest : 1);
  }
  const { last_seq, messages } = target.facts.state;
  const last = last_seq + messages + OVERRUN;
  for await (const batch of target.read({ first, last }, true)) {
    for (const message of batch) {
      const id = byId.size === 0 ? null : headerOf(message.headers, 'Nats-Msg-Id');
      if (id !== null) explainDuplicates(message, byId.get(id) ?? [], target);
      explainReplaced(message, bySubject.get(subjectOf(message)) ?? [], target);
    }
  }
  await target.refresh();
  return target.facts.state.last_seq <= last;
}

function explainDuplicates(
  { seq, timestamp }: StoredMessage,
  candidates: readonly Candidate[],
  target: Target,
): void {
  for (const { absent, of } of candidates) {
    const isEarlier = absent.gap.isTail || seq < absent.gap.before.seq;
    if (isEarlier && isInWindow(absent, timestamp, target) && of.deferred.has(absent))
      of.explain(absent, 'deduplicated');
  }
}

function explainReplaced(
  { seq, timestamp, headers }: StoredMessage,
  candidates: readonly Candidate[],
  { facts: { allowsRollup, maxPerSubject } }: Target,
): void {
  if (candidates.length === 0) return;
  const isRollup = allowsRollup && headerOf(headers, 'Nats-Rollup') !== null;
  if (!isRollup && maxPerSubject <= 0) return;
  for (const candidate of candidates) {
    const { absent, of } = candidate;
    const isLater = seq > absent.lowest && timestamp + CLOCK_SLACK_NS >= absent.earliest;
    if (!isLater || !of.deferred.has(absent)) continue;
    if (isRollup || ++candidate.successors >= maxPerSubject) of.explain(absent, 'trimmed');
  }
}

/**
 * `max_msgs` and `max_bytes` remove only what does not fit. If the target has room that no other
 * removal accounts for, the newest messages below its first one should still be there.
 */
function judgeHeads(target: Target, all: readonly Absences[], unaccounted: number): void {
  const { facts } = target;
  const heads = all
    .filter(({ head }) => head.count > 0)
    .sort((one, other) => Number(other.lastOfHead!.earliest - one.lastOfHead!.earliest));
  const size = heads.reduce((most, { removed }) => Math.max(most, removed.largestAtHead), 1);
  const messages = facts.state.messages + sumOf(all, ({ removed }) => removed.freedMessages);
  const bytes = facts.state.bytes + sumOf(all, ({ removed }) => removed.freedBytes);
  const sizeLimit = numberOf(facts.config['max_msg_size']);
  const sizeMax = (sizeLimit > 0 ? sizeLimit : target.side.access.payloadMax) + OVERHEAD_BYTES;
  const unseen = unaccounted + Math.max(0, facts.state.last_seq - target.start.state.last_seq);
  // Unlike the limit per subject, a rollup can leave room behind.
  const rolledUp = facts.allowsRollup
    ? sumOf(all, ({ check }) => check.comparison.explained.count('trimmed'))
    : 0;
  let suspect = Math.min(roomFor(size, facts, { messages, bytes }), roomFor(size, target.start));
  let lost = roomFor(size, facts, {
    messages: messages + unseen + rolledUp,
    bytes: bytes + unseen * sizeMax,
  });
  const isAmbiguous = heads.length > 1 && lost < sumOf(heads, ({ head }) => head.count);
  for (const {
    head,
    lastOfHead,
    check: { comparison, notes },
  } of heads) {
    if (isAmbiguous && suspect > 0 && lost > 0) {
      notes.push(
        `${facts.name} lost its oldest messages, which may also be those of another source`,
      );
    }
    for (const { first, last } of head.ranges().reverse()) {
      let seq = last;
      for (; seq >= first && suspect > 0; seq--, suspect--) {
        if (lost-- > 0 && lastOfHead!.expiry !== 'unknown') comparison.reportMissing(seq, null);
        else comparison.explained.add('unknown', seq);
      }
      if (seq >= first) comparison.explained.tally('trimmed', first, seq);
    }
  }
}
