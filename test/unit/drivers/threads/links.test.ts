/** A link delivers what was sent. Every field has a value of its own, so that a swap shows. */
import { MessageChannel } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import type { OriginCommand, OriginFrame } from '../../../../src/core/mirror/types.js';
import type { Entry, Message } from '../../../../src/core/raft/types.js';
import { Link } from '../../../../src/drivers/threads/links.js';
import { SegmentTable } from '../../../../src/drivers/threads/segments.js';

const segment = new Uint8Array(new SharedArrayBuffer(8));
segment.set([1, 2, 3, 4, 5, 6, 7, 8]);
const address = { from: 'r1.1', to: 'r2.3', term: 11 } as const;
const opening = { member: 'r1.1', term: 11, generation: 12 } as const;
const append = {
  type: 'append',
  ...address,
  prevIndex: 2 ** 53 - 9,
  prevTerm: 2,
  commit: 3,
  released: 4,
} as const;
const entries: Entry[] = [
  { term: 5, index: 6, kind: 'noop', count: 0, bytes: new Uint8Array(0) },
  { term: 7, index: 8, kind: 'batch', count: 9, bytes: segment.subarray(2, 7) },
  { term: 10, index: 12, kind: 'config', count: 13, bytes: Uint8Array.of(9, 8, 7).subarray(1) },
];
const deliver = {
  type: 'deliver',
  opening,
  deliverySeq: 1,
  count: 2,
  pending: 3,
  bytes: segment.subarray(1, 5),
} as const;

function linked(): [Link, Link] {
  const { port1, port2 } = new MessageChannel();
  onTestFinished(() => port1.close());
  const table = new SegmentTable();
  table.add(-1, segment.buffer);
  const wake = (): void => undefined;
  return [new Link(port1, table, wake), new Link(port2, new SegmentTable(), wake)];
}

it.each<Message>([
  { ...append, entries: [] },
  { ...append, entries },
  { type: 'appendReply', ...address, accepted: false, index: 1, hintIndex: 2, hintTerm: 3 },
  { type: 'heartbeat', ...address, commit: 1, released: 2 },
  { type: 'heartbeatReply', ...address },
  { type: 'voteReply', ...address, pre: true, granted: false },
])('message $type arrives unchanged', (message) => {
  const [sender, receiver] = linked();
  sender.sendMessage(message);
  expect(receiver.take()).toEqual({ kind: 'message', message });
});

it.each<OriginFrame>([deliver, { type: 'heartbeat', opening, lastDeliverySeq: 1 }])(
  'frame $type arrives unchanged',
  (frame) => {
    const [sender, receiver] = linked();
    sender.sendFrame(frame);
    expect(receiver.take()).toEqual({ kind: 'frame', frame });
  },
);

it.each<OriginCommand>([
  { type: 'credit', opening, deliverySeq: 1 },
  { type: 'open', opening, startSeq: 1 },
])('command $type arrives unchanged', (command) => {
  const [sender, receiver] = linked();
  sender.sendCommand(command);
  expect(receiver.take()).toEqual({ kind: 'command', command });
});
