/** The origin of a trio: messages in shared memory, and their delivery to its leader. */
import { EventEmitter, once } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import type { Opening, OriginFrame } from '../../src/core/mirror/types.js';
import { messageSize, viewOf, writeMessage } from '../../src/core/stream/layout.js';
import { Link } from '../../src/drivers/threads/links.js';
import { SegmentTable } from '../../src/drivers/threads/segments.js';
import type { BareBatch } from './protocol.js';

export const PAYLOAD_BYTES = 128;
const SUBJECT = new TextEncoder().encode('orders.10');
export const RECORD_BYTES = messageSize(SUBJECT.length, 0, PAYLOAD_BYTES);

/** Delivers the messages after one sequence, up to another. */
export type Feed = (after: number, last: number) => void;

export function recordsOf(count: number): SharedArrayBuffer {
  const bytes = new Uint8Array(new SharedArrayBuffer(count * RECORD_BYTES));
  const view = viewOf(bytes);
  const [headers, payload] = [new Uint8Array(0), new Uint8Array(PAYLOAD_BYTES).fill(120)];
  for (let seq = 1, at = 0; seq <= count; seq++) {
    at = writeMessage(bytes, view, at, { seq, timestamp: 0n, subject: SUBJECT, headers, payload });
  }
  return bytes.buffer;
}

export function bareFeed(port: MessagePort): Feed {
  // Receives the credits of a mimic.
  port.on('message', () => undefined);
  return (after, last) => {
    port.postMessage([after * RECORD_BYTES, last * RECORD_BYTES, last] satisfies BareBatch);
  };
}

/** Resolves when the leader has opened its mirror. */
export async function mirrorFeed(
  port: MessagePort,
  memory: SharedArrayBuffer,
  signal: AbortSignal,
): Promise<Feed> {
  const table = new SegmentTable();
  table.add(0, memory);
  const commands = new EventEmitter();
  const link = new Link(port, table, () => {
    const received = link.take();
    if (received?.kind === 'command')
      commands.emit(received.command.type, received.command.opening);
  });
  const [opening] = (await once(commands, 'open', { signal })) as [Opening];
  return openedFeed(opening, memory, (frame) => link.sendFrame(frame));
}

/** Answers the request for an opening. */
export function openedFeed(
  opening: Opening,
  memory: SharedArrayBuffer,
  send: (frame: OriginFrame) => void,
): Feed {
  const all = memory.byteLength / RECORD_BYTES;
  const identity = { name: 'ORDERS', created: 1n };
  send({ type: 'opened', opening, identity, startsAfter: 0, last: all, pending: all });
  return (after, last) => {
    const [count, deliverySeq, pending] = [last - after, after + 1, all - last];
    const bytes = new Uint8Array(memory, after * RECORD_BYTES, count * RECORD_BYTES);
    send({ type: 'deliver', opening, deliverySeq, count, pending, bytes });
  };
}
