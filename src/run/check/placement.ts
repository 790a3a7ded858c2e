/**
 * Finds where misplaced content belongs. Content is a message without its sequence: timestamp,
 * subject, headers and payload together, so two messages with the same payload still differ. One
 * pass over the origin's messages settles many misplaced ones at once.
 */
import type { Slot } from '../../base/member.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { CopyReader, Difference, LedgerReader, RecordDigest } from '../types.js';

/** A message whose content was not handed out at its sequence. */
export interface Misplaced {
  readonly seq: number;
  readonly content: string;
  /** The difference to report if the content belongs nowhere else. */
  readonly otherwise: Pick<Difference, 'kind' | 'text'>;
}

export interface PlacementTask {
  readonly replica: Slot;
  readonly misplaced: readonly Misplaced[];
  /** The origin's messages in ascending order, a few blocks to a range. */
  readonly ranges: readonly SeqRange[];
  readonly ledger: LedgerReader;
  readonly copy: CopyReader;
}

/** A sequence at which the origin has this content. */
interface Owner {
  readonly seq: number;
  /**
   * Whether the copy holds the content there, or this sequence already explains another message.
   */
  held: boolean;
}

export function contentOf(record: RecordDigest): string {
  return `${record.timestamp} ${record.subject} ${record.headers} ${record.payload}`;
}

/**
 * Content of another sequence is `reordered` if the copy no longer holds it there, and `duplicated`
 * if it still does. The result has the order of `misplaced`.
 */
export async function placeAll(task: PlacementTask): Promise<readonly Difference[]> {
  const owners = new Map<string, Owner[]>();
  for (const { content } of task.misplaced) owners.set(content, []);
  for (const range of task.ranges) await findOwners(task, range, owners);
  return task.misplaced.map((message) => ({
    replica: task.replica,
    seq: message.seq,
    ...placed(message, owners.get(message.content) ?? []),
  }));
}

async function findOwners(
  task: PlacementTask,
  range: SeqRange,
  owners: ReadonlyMap<string, Owner[]>,
): Promise<void> {
  const wanted = (await task.ledger.records(range)).filter((record) =>
    owners.has(contentOf(record)),
  );
  if (wanted.length === 0) return;
  const held = new Map<number, string>();
  for (const record of await task.copy.records(range)) held.set(record.seq, contentOf(record));
  for (const record of wanted) {
    const content = contentOf(record);
    owners.get(content)?.push({ seq: record.seq, held: held.get(record.seq) === content });
  }
}

function placed(message: Misplaced, owners: readonly Owner[]): Pick<Difference, 'kind' | 'text'> {
  const elsewhere = owners.filter((owner) => owner.seq !== message.seq);
  const [first] = elsewhere;
  if (first === undefined) return message.otherwise;
  const vacant = elsewhere.find((owner) => !owner.held);
  if (vacant === undefined) {
    return { kind: 'duplicated', text: `holds the message of ${first.seq}, which has it too` };
  }
  // One vacant sequence explains one moved message. Further copies of the message are duplicates.
  vacant.held = true;
  return { kind: 'reordered', text: `holds the message of ${vacant.seq}, which does not` };
}
