/**
 * The frequent messages between threads, as flat arrays. A port takes longer to clone the name of a
 * field, or a nested array, than a value. Rare messages have no row and travel as they are.
 */
import type { Member } from '../../base/member.js';
import type { OriginCommand, OriginFrame } from '../../core/mirror/types.js';
import type { AppendRequest, Entry, Message } from '../../core/raft/types.js';
import type { PackedBytes, SegmentTable } from './segments.js';

/** A message of a peer, a frame of the origin, or a command to the origin. */
export type Traffic =
  | { readonly kind: 'message'; readonly message: Message }
  | { readonly kind: 'frame'; readonly frame: OriginFrame }
  | { readonly kind: 'command'; readonly command: OriginCommand };

type Address = [from: Member, to: Member, term: number];
type Delivery = [member: Member, term: number, generation: number, deliverySeq: number];
type Commits = [commit: number, released: number];
type EntryCells = [term: number, index: number, kind: Entry['kind'], count: number, ...PackedBytes];
type AppendHead = ['append', ...Address, ...Commits, prevIndex: number, prevTerm: number];
type AppendRow = [...AppendHead, ...EntryCells[number][]];
type MessageRow =
  | AppendRow
  | ['appendReply', ...Address, accepted: boolean, index: number, hint: number, hintTerm: number]
  | ['heartbeat', ...Address, ...Commits]
  | ['heartbeatReply', ...Address];

export type Row =
  | MessageRow
  | ['deliver', ...Delivery, count: number, pending: number, ...PackedBytes]
  | ['credit', ...Delivery];

type Pack = (bytes: Uint8Array) => PackedBytes;

const HEAD_CELLS: AppendHead['length'] = 8;
const ENTRY_CELLS: EntryCells['length'] = 7;

export function messageRow(message: Message, pack: Pack): Row | null {
  const { type, from, to, term } = message;
  switch (type) {
    case 'append':
      return appendRow(message, pack);
    case 'appendReply': {
      const { accepted, index, hintIndex, hintTerm } = message;
      return [type, from, to, term, accepted, index, hintIndex, hintTerm];
    }
    case 'heartbeat':
      return [type, from, to, term, message.commit, message.released];
    case 'heartbeatReply':
      return [type, from, to, term];
    default:
      return null;
  }
}

function appendRow(append: AppendRequest, pack: Pack): AppendRow {
  const { from, to, term, commit, released, prevIndex, prevTerm } = append;
  const row: AppendRow = ['append', from, to, term, commit, released, prevIndex, prevTerm];
  for (const entry of append.entries) {
    // oxlint-disable-next-line lockstep/no-unbounded-spread -- a tuple
    row.push(entry.term, entry.index, entry.kind, entry.count, ...pack(entry.bytes));
  }
  return row;
}

export function frameRow(frame: OriginFrame, pack: Pack): Row | null {
  if (frame.type !== 'deliver') return null;
  const { deliverySeq, count, pending, bytes } = frame;
  const { member, term, generation } = frame.opening;
  return ['deliver', member, term, generation, deliverySeq, count, pending, ...pack(bytes)];
}

export function commandRow(command: OriginCommand): Row | null {
  if (command.type !== 'credit') return null;
  const { member, term, generation } = command.opening;
  return ['credit', member, term, generation, command.deliverySeq];
}

export function trafficOf(row: Row, table: SegmentTable): Traffic {
  if (row[0] !== 'deliver' && row[0] !== 'credit') {
    return { kind: 'message', message: messageOf(row, table) };
  }
  const opening = { member: row[1], term: row[2], generation: row[3] };
  const deliverySeq = row[4];
  if (row[0] === 'credit') {
    return { kind: 'command', command: { type: 'credit', opening, deliverySeq } };
  }
  const bytes = table.unpack(row[7], row[8], row[9]);
  return {
    kind: 'frame',
    frame: { type: 'deliver', opening, deliverySeq, count: row[5], pending: row[6], bytes },
  };
}

function messageOf(row: MessageRow, table: SegmentTable): Message {
  const { 1: from, 2: to, 3: term } = row;
  switch (row[0]) {
    case 'append': {
      const { 4: commit, 5: released, 6: prevIndex, 7: prevTerm } = row;
      const entries = entriesOf(row, table);
      return { type: 'append', from, to, term, prevIndex, prevTerm, commit, released, entries };
    }
    case 'appendReply': {
      const { 4: accepted, 5: index, 6: hintIndex, 7: hintTerm } = row;
      return { type: 'appendReply', from, to, term, accepted, index, hintIndex, hintTerm };
    }
    case 'heartbeat':
      return { type: 'heartbeat', from, to, term, commit: row[4], released: row[5] };
    case 'heartbeatReply':
      return { type: 'heartbeatReply', from, to, term };
  }
}

function entriesOf(row: AppendRow, table: SegmentTable): Entry[] {
  const entries: Entry[] = [];
  for (let at: number = HEAD_CELLS; at < row.length; at += ENTRY_CELLS) {
    const cells = row.slice(at, at + ENTRY_CELLS) as EntryCells;
    const bytes = table.unpack(cells[4], cells[5], cells[6]);
    entries.push({ term: cells[0], index: cells[1], kind: cells[2], count: cells[3], bytes });
  }
  return entries;
}
