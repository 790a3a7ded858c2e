/**
 * The two kinds of link of a replica's thread: to a peer and to the origin. Both are MessagePorts.
 */
import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import type { OriginCommand, OriginFrame } from '../../core/mirror/types.js';
import type { Message } from '../../core/raft/types.js';
import { commandRow, frameRow, messageRow, trafficOf, type Row, type Traffic } from './rows.js';
import type { PackedBytes, SegmentCarrier, SegmentTable } from './segments.js';
import { SegmentSender } from './segments.js';

/** The contents of a link: each segment once, then the messages that refer to it. */
type Parcel = { readonly kind: 'segment'; readonly carrier: SegmentCarrier } | Row | Received;

/** A fault of the origin, by its position in the plan. A member reached its state. */
export interface OriginFaultOrder {
  readonly kind: 'inject';
  readonly at: number;
}

/** The items that a link delivers, one at a time and in the order of sending. */
export type Received = Traffic | OriginFaultOrder;

/**
 * One end of a link. Messages are pulled, not pushed: `wake` is called when a message waits, and
 * the receiver then takes all that have arrived. The queue is the port's own. The sender's window
 * bounds it (raft's in-flight window, the origin's window).
 */
export class Link {
  readonly #port: MessagePort;
  readonly #table: SegmentTable;
  readonly #sender: SegmentSender;
  /** At most two: one from an event of the port, and one from looking ahead. */
  readonly #ahead: Received[] = [];
  #closed = false;

  constructor(port: MessagePort, table: SegmentTable, wake: () => void) {
    this.#port = port;
    this.#table = table;
    this.#sender = new SegmentSender(table, (carrier) => {
      this.#post({ kind: 'segment', carrier });
    });
    port.on('message', (parcel: Parcel) => {
      const received = this.#open(parcel);
      if (received === undefined) return;
      this.#ahead.push(received);
      wake();
    });
  }

  /** Returns the oldest waiting item, or undefined. */
  take(): Received | undefined {
    return this.#ahead.shift() ?? this.#receive();
  }

  waits(): boolean {
    if (this.#ahead.length > 0) return true;
    const received = this.#receive();
    if (received === undefined) return false;
    this.#ahead.push(received);
    return true;
  }

  sendMessage(message: Message): void {
    this.#post(messageRow(message, this.#pack) ?? { kind: 'message', message });
  }

  sendFrame(frame: OriginFrame): void {
    this.#post(frameRow(frame, this.#pack) ?? { kind: 'frame', frame });
  }

  sendCommand(command: OriginCommand): void {
    this.#post(commandRow(command) ?? { kind: 'command', command });
  }

  /** Link faults do not affect this message, because it belongs to the harness. */
  sendFault(at: number): void {
    this.#post({ kind: 'inject', at });
  }

  close(): void {
    this.#closed = true;
    this.#port.close();
  }

  readonly #pack = (bytes: Uint8Array): PackedBytes => this.#sender.pack(bytes);

  #post(parcel: Parcel): void {
    if (!this.#closed) this.#port.postMessage(parcel);
  }

  #receive(): Received | undefined {
    for (;;) {
      const next = receiveMessageOnPort(this.#port) as { message: Parcel } | undefined;
      if (next === undefined) return undefined;
      const received = this.#open(next.message);
      if (received !== undefined) return received;
    }
  }

  #open(parcel: Parcel): Received | undefined {
    if (Array.isArray(parcel)) return trafficOf(parcel, this.#table);
    if (parcel.kind !== 'segment') return parcel;
    this.#table.add(parcel.carrier.segment, parcel.carrier.memory);
    return undefined;
  }
}
