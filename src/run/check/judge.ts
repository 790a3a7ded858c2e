/**
 * Compares every replica with the messages that the origin handed out. A replica may hold any
 * content that was handed out at a sequence, or a gap if some consumer skipped it. Anything else
 * is a difference, as is a mixture of an origin and its recreation, and all replicas must agree. Ranges and block digests are compared first; single
 * messages are read only where those leave a doubt. So equal copies of any size are checked quickly
 * and in flat memory.
 */
import { pushAll } from '../../base/collections.js';
import type { Hasher } from '../../base/hasher.js';
import { DIGEST_BLOCK } from '../../base/limits.js';
import type { Slot } from '../../base/member.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange, StreamState } from '../../core/stream/types.js';
import { checkAgreement } from './agreement.js';
import type { Comparison, CopyView, LedgerView } from './comparison.js';
import { copyDigest } from './copy.js';
import { Differences } from './differences.js';
import { contentOf, placeAll, type Misplaced } from './placement.js';
import { rangesOfBlocks, rangeText, setOf } from '../../core/stream/ranges.js';
import type {
  CopyReader,
  CopyReport,
  Difference,
  LedgerReader,
  LedgerReport,
  MessageCounts,
  OriginRecord,
  RecordDigest,
} from '../types.js';

/** How many blocks one call of a reader covers. */
const BLOCKS_A_READ = 4;
const DIFFERENCES_MAX = 20;
const MISPLACED_MAX = 65_536;

/** One living replica. */
export interface CheckedCopy {
  readonly slot: Slot;
  readonly reader: CopyReader;
  /** The last sequence that the replica must hold: the required one, or one it was seen to hold. */
  readonly upTo: number;
}

export interface CopyCheck {
  readonly ledger: LedgerReader;
  readonly copies: readonly CheckedCopy[];
  readonly hasher: Hasher;
  /** How many differences of each replica are put in words; all are counted. Default 20. */
  readonly differencesMax?: number;
  /** How many misplaced messages of one replica are looked up in one pass over the origin. */
  readonly misplacedMax?: number;
}

export interface Judgement {
  readonly differences: readonly Difference[];
  /**
   * Sequences by outcome. A sequence that two replicas lost counts once. `ok`: every replica holds
   * the message as it was handed out. `unknown`: nobody kept the content to compare with.
   */
  readonly counts: MessageCounts;
  readonly replicas: readonly (StreamState & { readonly id: Slot; readonly digest: string })[];
}

/** Rejects with the reader's error (timeout, workerExited). */
export async function checkCopies(task: CopyCheck): Promise<Judgement> {
  const ledger = viewLedger(task.ledger, await task.ledger.report());
  const comparison: Comparison = {
    ledger,
    misplacedMax: task.misplacedMax ?? MISPLACED_MAX,
    differences: new Differences(task.differencesMax ?? DIFFERENCES_MAX),
  };
  const reports = await Promise.all(task.copies.map(({ reader }) => reader.report()));
  const copies: CopyView[] = [];
  for (const [at, copy] of task.copies.entries()) {
    copies.push(viewCopy(copy, reports[at]!, ledger.report, copies));
  }
  for (const copy of copies) {
    checkState(comparison, copy);
    await checkAbsences(comparison, copy);
    await checkContents(comparison, copy);
  }
  await checkAgreement(comparison, copies);
  const [first, ...others] = copies;
  const heldByAll = others.reduce(
    (shared, { held }) => (held === shared ? shared : shared.intersect(held)),
    first?.held ?? new IntervalSet(),
  );
  return {
    differences: comparison.differences.list(copies.map((copy) => copy.slot)),
    counts: comparison.differences.counts(heldByAll),
    replicas: copies.map(({ slot, report }) => ({
      id: slot,
      ...report.state,
      digest: copyDigest(report, task.hasher),
    })),
  };
}

function viewLedger(reader: LedgerReader, report: LedgerReport): LedgerView {
  return {
    reader,
    report,
    delivered: IntervalSet.of(report.delivered),
    passedOver: IntervalSet.of(report.passedOver),
    digests: byBlock(report.blocks),
  };
}

/**
 * @param others  earlier views: a copy that holds the same sequences, as nearly all do, reuses
 * their sets
 */
function viewCopy(
  { slot, reader, upTo: least }: CheckedCopy,
  report: CopyReport,
  { origin }: LedgerReport,
  others: readonly CopyView[],
): CopyView {
  const { state, gaps, blocks } = report;
  const upTo = Math.max(least, Math.min(state.last, origin.last));
  const digests = byBlock(blocks);
  const twin = others.find((other) => other.upTo === upTo && holdsSame(other.report, report));
  if (twin !== undefined) return { ...twin, slot, reader, report, digests };
  const inner = IntervalSet.of(gaps);
  const held =
    state.messages === 0
      ? new IntervalSet()
      : IntervalSet.span(state.first, state.last).without(inner);
  // A copy that begins with 1 and reaches its end lacks its gaps alone. There may be millions.
  const isWhole = state.messages > 0 && state.first === 1 && state.last >= upTo;
  const absent =
    isWhole && inner.last <= state.last
      ? inner
      : IntervalSet.span(1, Math.max(state.last, upTo)).without(held);
  return { slot, reader, report, upTo, held, absent, digests };
}

function holdsSame(one: CopyReport, other: CopyReport): boolean {
  return (
    one.state.first === other.state.first &&
    one.state.last === other.state.last &&
    one.state.messages === other.state.messages &&
    one.gaps.length === other.gaps.length &&
    one.gaps.every((bound, at) => bound === other.gaps[at])
  );
}

function byBlock(blocks: CopyReport['blocks']): Map<number, bigint> {
  const digests = new Map<number, bigint>();
  for (const [at, block] of blocks.blocks.entries()) digests.set(block, blocks.digests[at]!);
  return digests;
}

/** Checks that the state matches the copy's own messages and gaps, and ends where it should. */
function checkState(comparison: Comparison, copy: CopyView): void {
  const { differences, ledger } = comparison;
  const { upTo } = copy;
  const { first, last, messages, deleted } = copy.report.state;
  const add = (seq: number, text: string): void => {
    differences.add({ kind: 'state', replica: copy.slot, seq, text });
  };
  // A live origin may grow after its state was read. The ledger has what it delivered since.
  const end = Math.max(upTo, ledger.report.origin.last, ledger.delivered.last);
  if (last < upTo) add(last + 1, `ends at ${last}; the mirror had to reach ${upTo}`);
  if (last > end) add(end + 1, `ends at ${last}; the origin ends at ${end}`);
  const gapCount = IntervalSet.of(copy.report.gaps).count;
  const heldCount = copy.held.count;
  if (messages !== heldCount || deleted !== gapCount) {
    add(
      first,
      `says ${messages} messages and ${deleted} deleted; ` +
        `first ${first}, last ${last} and its gaps make ${heldCount} and ${gapCount}`,
    );
  }
  const firstHeld = copy.held.nextIn(0) ?? first;
  if (firstHeld !== first) add(first, `says first ${first}; its first message is ${firstHeld}`);
}

/** Checks sequences without a message: some consumer must have skipped each. */
async function checkAbsences(comparison: Comparison, copy: CopyView): Promise<void> {
  const { ledger, differences } = comparison;
  const { passedOver, delivered } = ledger;
  const wrong = copy.absent.without(passedOver);
  for (const range of wrong.intersect(delivered)) addLost(differences, copy, range);

  // Neither delivered nor skipped: lost if the origin has a message there. The origin never had
  // sequences before its first, and nothing is required beyond upTo.
  const from = Math.max(1, ledger.report.origin.first);
  const owed = wrong.without(delivered).within(from, copy.upTo);
  const blocks = [...ledger.digests.keys()].filter((block) => meets(owed, block));
  const lost = new IntervalSet();
  for (const range of rangesOfBlocks(blocks, BLOCKS_A_READ)) {
    for (const { seq } of await ledger.reader.records(range)) {
      if (owed.has(seq)) lost.add(seq, seq);
    }
  }
  for (const range of lost) addLost(differences, copy, range);
  for (const range of owed.without(lost).within(1, copy.report.state.last)) {
    const text = `skipped ${rangeText(range)}, which no consumer skipped`;
    differences.add({ kind: 'state', replica: copy.slot, seq: range.first, text });
  }
}

function addLost(differences: Differences, copy: CopyView, range: SeqRange): void {
  const reached = range.first <= copy.report.state.last;
  const text = reached ? 'the origin had a message here; it is a gap' : 'was never stored';
  differences.addRange('lost', copy.slot, range, text);
}

function meets(set: IntervalSet, block: number): boolean {
  return set.intersects(block * DIGEST_BLOCK + 1, (block + 1) * DIGEST_BLOCK);
}

/** The generation of the origin that a replica copies; null until one of its messages shows it. */
interface CopySource {
  generation: number | null;
}

/**
 * Checks sequences with a message. A block with the origin's digest holds exactly the origin's
 * messages in their places, so it is sound if all of them were delivered. The other blocks are
 * read.
 */
async function checkContents(comparison: Comparison, copy: CopyView): Promise<void> {
  const { ledger } = comparison;
  const blocks = [...copy.digests.keys()];
  const bare = copy.held.without(setOf(rangesOfBlocks(blocks, Infinity)));
  checkBare(comparison, copy, bare);
  const undelivered = copy.held.without(ledger.delivered);
  const doubtful = blocks.filter(
    (block) => copy.digests.get(block) !== ledger.digests.get(block) || meets(undelivered, block),
  );
  // The ledger's digests are those of the first generation.
  const source: CopySource = { generation: doubtful.length < blocks.length ? 0 : null };
  let misplaced: Misplaced[] = [];
  for (const range of rangesOfBlocks(doubtful, BLOCKS_A_READ)) {
    pushAll(misplaced, await checkRange(comparison, copy, range, source));
    if (misplaced.length < comparison.misplacedMax) continue;
    await place(comparison, copy, misplaced);
    misplaced = [];
  }
  await place(comparison, copy, misplaced);
}

async function place(
  comparison: Comparison,
  copy: CopyView,
  misplaced: readonly Misplaced[],
): Promise<void> {
  if (misplaced.length === 0) return;
  const { ledger, differences } = comparison;
  const found = await placeAll({
    replica: copy.slot,
    misplaced,
    ranges: rangesOfBlocks(ledger.digests.keys(), BLOCKS_A_READ),
    ledger: ledger.reader,
    copy: copy.reader,
  });
  for (const difference of found) differences.add(difference);
}

/** Reports sequences that a copy counts as held but has no record of. */
function checkBare(comparison: Comparison, copy: CopyView, bare: IntervalSet): void {
  const { ledger, differences } = comparison;
  for (const range of bare.without(ledger.passedOver)) {
    differences.addRange('lost', copy.slot, range, 'counted as stored, but no message is there');
  }
  for (const range of bare.intersect(ledger.passedOver)) {
    const text = `${rangeText(range)}: neither a message nor skipped`;
    differences.add({ kind: 'state', replica: copy.slot, seq: range.first, text });
  }
}

/**
 * Compares message by message. Returns messages with content that does not belong at their
 * sequence.
 */
async function checkRange(
  comparison: Comparison,
  copy: CopyView,
  range: SeqRange,
  source: CopySource,
): Promise<Misplaced[]> {
  const [made, found] = await Promise.all([
    comparison.ledger.reader.records(range),
    copy.reader.records(range),
  ]);
  const held = copy.held.within(range.first, range.last);
  const records = new IntervalSet();
  for (const { seq } of found) records.add(seq, seq);
  checkBare(comparison, copy, held.without(records));
  for (const { first } of records.without(held)) {
    const text = 'a message is there; its state says that there is none';
    comparison.differences.add({ kind: 'state', replica: copy.slot, seq: first, text });
  }
  const misplaced: Misplaced[] = [];
  let at = 0;
  for (const record of found) {
    while (at < made.length && made[at]!.seq < record.seq) at++;
    if (!held.has(record.seq)) continue;
    const allowed = atSeq(made, at, record.seq);
    const message = checkRecord(comparison, record, allowed);
    if (message !== null) misplaced.push(message);
    else if (!isOfSource(record, allowed, source)) {
      const text = 'a message of another stream: the origin was recreated';
      comparison.differences.add({ kind: 'phantom', replica: copy.slot, seq: record.seq, text });
    }
  }
  return misplaced;
}

/** True also if nobody kept the content of the message. */
function isOfSource(
  record: RecordDigest,
  allowed: readonly OriginRecord[],
  source: CopySource,
): boolean {
  const content = contentOf(record);
  const generations = allowed
    .filter((made) => contentOf(made) === content)
    .map(({ generation = 0 }) => generation);
  const [first] = generations;
  return first === undefined || generations.includes((source.generation ??= first));
}

function atSeq(made: readonly OriginRecord[], from: number, seq: number): OriginRecord[] {
  const same: OriginRecord[] = [];
  for (let at = from; made[at]?.seq === seq; at++) same.push(made[at]!);
  return same;
}

function checkRecord(
  comparison: Comparison,
  record: RecordDigest,
  allowed: readonly RecordDigest[],
): Misplaced | null {
  const { ledger, differences } = comparison;
  const { seq } = record;
  const content = contentOf(record);
  if (!ledger.delivered.has(seq)) {
    return { seq, content, otherwise: { kind: 'phantom', text: phantomText(ledger, seq) } };
  }
  if (allowed.length === 0) {
    differences.unknown(seq);
    return null;
  }
  if (allowed.some((made) => contentOf(made) === content)) return null;
  return { seq, content, otherwise: { kind: 'corrupt', text: partsText(record, allowed) } };
}

function phantomText(ledger: LedgerView, seq: number): string {
  const { first, last } = ledger.report.origin;
  if (seq > last) return `a message beyond the end of the origin, ${last}`;
  if (seq < first) return `a message before the first of the origin, ${first}`;
  return 'a message that was never delivered';
}

const PARTS = ['timestamp', 'subject', 'headers', 'payload'] as const;

/** Names the parts that differ from the most similar message handed out at this sequence. */
function partsText(record: RecordDigest, allowed: readonly RecordDigest[]): string {
  const differing = allowed
    .map((made) => PARTS.filter((part) => made[part] !== record[part]))
    .reduce((fewest, parts) => (parts.length < fewest.length ? parts : fewest));
  return `differs in ${differing.join(', ')}`;
}
