/**
 * A fault that puts the store ahead of its mirror's cursor, without the mirror's knowledge:
 *   1. a delivery arrives, and the fault proposes its first message itself;
 *   2. the mirror is told that the log has no room, until the store has that message;
 *   3. the mirror proposes the same message, and the store refuses it as a mismatch.
 * nats-server's TestJetStreamMirrorRetriesOnSeqAlreadySeenMismatch sets up the same state.
 *
 * The fault can also hide step 3, for the behaviour before pull request 8152. The mirror then hears
 * neither the refusal nor any further frame, so only its health check replaces the consumer.
 */
import type { Proposal } from '../mirror/ports.js';
import type { MirrorStatus, OriginFrame } from '../mirror/types.js';
import { recordSize, validateMessages, viewOf } from '../stream/layout.js';

/** A message that the fault has proposed, and the consumer that delivered it. */
interface Written {
  readonly seq: number;
  readonly generation: number;
  readonly isHidden: boolean;
}

/** What the fault reads of its replica. */
export interface StoreAheadPorts {
  mirror(): Pick<MirrorStatus, 'opening' | 'cursor'>;
  /** Whether the mirror's consumer is set up and in no skip. */
  isReceiving(): boolean;
  storeLast(): number;
  /** Returns whether the log accepted it. */
  propose(term: number, proposal: Proposal): boolean;
}

export class StoreAhead {
  readonly #ports: StoreAheadPorts;
  /** For each armed fault, in order: whether it hides the mismatch. */
  #armed: boolean[] = [];
  #written: Written | null = null;
  /** The generation of the consumer from which a mismatch was hidden. */
  #silenced: number | null = null;

  constructor(ports: StoreAheadPorts) {
    this.#ports = ports;
  }

  arm(isHidden: boolean): void {
    this.#armed.push(isHidden);
  }

  disarm(): void {
    this.#armed = [];
  }

  /** Whether the mirror has to wait as if the log had no room. */
  get holdsMirror(): boolean {
    if (this.silencesMirror) return true;
    const written = this.#written;
    return written !== null && this.#ports.storeLast() < written.seq;
  }

  /** Whether frames are kept from the mirror. It ends with the consumer. */
  get silencesMirror(): boolean {
    return this.#silenced !== null && this.#isLive(this.#silenced);
  }

  /** Sees each frame before the mirror does. */
  frame(frame: OriginFrame): void {
    if (this.#armed.length === 0 || frame.type !== 'deliver') return;
    if (this.#written !== null && this.#isLive(this.#written.generation)) return;
    const { term, generation } = frame.opening;
    if (!this.#isLive(generation) || !this.#ports.isReceiving()) return;
    const seq = firstSeqOf(frame);
    if (seq !== this.#ports.mirror().cursor.seq + 1) return;
    const bytes = frame.bytes.subarray(0, recordSize(viewOf(frame.bytes), 0));
    const message = { what: 'messages', bytes, count: 1, first: seq, last: seq } as const;
    if (!this.#ports.propose(term, message)) return;
    this.#written = { seq, generation, isHidden: this.#armed.shift()! };
  }

  /** The store refused a proposal as a mismatch. Returns whether the mirror must not learn of it. */
  hidesMismatch(): boolean {
    const written = this.#written;
    this.#written = null;
    if (written?.isHidden !== true || !this.#isLive(written.generation)) return false;
    this.#silenced = written.generation;
    return true;
  }

  #isLive(generation: number): boolean {
    return this.#ports.mirror().opening?.generation === generation;
  }
}

/** Null: another fault has spoilt the delivery, which is for the mirror to find. */
function firstSeqOf({ bytes, count }: Extract<OriginFrame, { type: 'deliver' }>): number | null {
  try {
    return validateMessages(bytes, count).first;
  } catch {
    return null;
  }
}
