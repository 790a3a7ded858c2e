/** The record of what was published to one stream and what was acknowledged, outside the servers. */

/** Room for the numbers of the stream and of the message. */
export const SIZE_MIN = 16;

export interface Published {
  /** Its position in the ledger. */
  readonly id: number;
  readonly subject: string;
  readonly size: number;
  /** Milliseconds since 1970. */
  readonly sentMs: number;
  /** The sequence in its acknowledgement; null: none came, so it may be stored or not. */
  seq: number | null;
  acknowledgedMs?: number;
  /** Set for the messages of workloads: more than a store needs for their headers. */
  headerBytes?: number;
}

/** The server sets it on the marker that it writes for a subject whose last message expired. */
export const MARKER_HEADER = 'Nats-Marker-Reason';

/** Null: such a message was never published to this stream. Undefined: the server wrote it. */
export type Identify = (found: {
  readonly subject: string;
  readonly payload: Uint8Array;
  /** Whether it has `MARKER_HEADER`. */
  readonly isMarked: boolean;
}) => Published | null | undefined;

export class Ledger {
  readonly messages: Published[] = [];
  /** The sequences that acknowledgements have named. */
  readonly acknowledged = new Set<number>();
  readonly #stream: number;

  /** @param stream  a number that no other ledger of the run has */
  constructor(stream: number) {
    this.#stream = stream;
  }

  add(subject: string, size: number, sentMs: number): Published {
    const message = { id: this.messages.length, subject, size, sentMs, seq: null };
    this.messages.push(message);
    return message;
  }

  acknowledge(message: Published, seq: number): void {
    message.seq = seq;
    message.acknowledgedMs = Date.now();
    this.acknowledged.add(seq);
  }

  /** No two messages of a run have the same payload: `2.17 2.17 2.17…`. */
  payloadOf({ id, size }: Published): Buffer {
    return Buffer.alloc(size, `${this.#stream}.${id} `);
  }

  /** The message with exactly this payload; null: it was never published. */
  identify(payload: Uint8Array): Published | null {
    const head = Buffer.from(payload.subarray(0, SIZE_MIN)).toString('latin1');
    const message = this.messages[Number(/^\d+\.(\d+) /.exec(head)?.[1])];
    return message !== undefined && this.payloadOf(message).equals(payload) ? message : null;
  }
}
