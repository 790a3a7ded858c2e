/**
 * A leader's view of one follower: how far its log matches, what to send next, what is under
 * way. Until the match is known the leader probes with one append at a time; then it replicates
 * with a window. A follower whose next entry is no longer in the log gets one chunk at a time,
 * each up to twice as large as the one before, so that it gains on a leader under load.
 */
import type { Member } from '../../base/member.js';

/** The last entry that a follower applied, and the position of its state machine. */
export interface Applied {
  readonly index: number;
  readonly position: number;
}

interface Flight {
  readonly lastIndex: number;
  readonly bytes: number;
}

export class Progress {
  readonly member: Member;
  match = 0;
  next: number;
  probing = true;
  /** An append that probes, or a chunk, is unanswered since the last heartbeat reply. */
  paused = false;
  /** Where the next chunk begins. Null: the follower has to be asked. */
  applied: Applied | null = null;
  /** Chunks sent since the follower last was within the log. */
  chunks = 0;
  /** The size that the next chunk may have. */
  chunkBytes = 0;
  /** A reply of an earlier round left the follower before the last chunk could reach it. */
  round = 0;
  /** The entry that the last chunk leads to. */
  chunkIndex = 0;
  /** The probe at `next` was sent before, and may still be on its way. */
  hasProbed = false;
  /** A follower that is behind answered a heartbeat: ask where it stands. */
  checkDue = false;
  /** The highest commit index that was sent to this follower and that it can act on. */
  toldCommit = 0;
  /** The tick of this leadership at which it last answered in this term. */
  answeredAt = 0;
  #flights: Flight[] = [];
  #bytes = 0;

  constructor(member: Member, next: number) {
    this.member = member;
    this.next = next;
  }

  /** The bound in bytes may be passed by the append that reaches it. */
  hasRoom(appendsMax: number, bytesMax: number): boolean {
    return this.#flights.length < appendsMax && this.#bytes < bytesMax;
  }

  /** An append that ends at `lastIndex` went out. */
  sent(lastIndex: number, bytes: number): void {
    this.next = lastIndex + 1;
    this.#flights.push({ lastIndex, bytes });
    this.#bytes += bytes;
  }

  /** A chunk that leads to `index` is about to go out. */
  beginChunk(index: number, bytes: number, bytesMax: number): void {
    this.round++;
    this.chunks++;
    this.chunkIndex = index;
    this.chunkBytes = Math.min(bytesMax, 2 * Math.max(this.chunkBytes, bytes));
  }

  /**
   * The log continues the chunk that just went out, so appends follow it at once: by the time of its
   * reply a busy leader has dropped them. They also outdate the position in that reply.
   */
  appendAfterChunk(): void {
    this.round++;
    this.paused = false;
    this.#replicateFrom(this.chunkIndex + 1);
  }

  /** The follower holds everything up to `index`. A late reply changes nothing. */
  accepted(index: number): void {
    if (index < this.match) return;
    this.match = index;
    this.chunks = 0;
    this.chunkBytes = 0;
    this.paused = false;
    if (this.probing) {
      this.#replicateFrom(index + 1);
      return;
    }
    if (this.next <= index) this.next = index + 1;
    while (this.#flights.length > 0 && this.#flights[0]!.lastIndex <= index) {
      this.#bytes -= this.#flights.shift()!.bytes;
    }
  }

  /**
   * The follower's log does not match at `refused`; it may match just before `next`. A refusal of
   * anything but the probe under way, or of what is known to match, is a late one.
   */
  rejected(refused: number, next: number): void {
    const late = this.probing ? refused !== this.next - 1 : refused <= this.match;
    if (late) return;
    this.probing = true;
    this.paused = false;
    this.#restartFrom(Math.max(this.match + 1, next));
  }

  /** The follower applied everything up to `index`, and our log holds what follows. */
  caughtUp(index: number): void {
    this.match = Math.max(this.match, index);
    this.paused = false;
    this.applied = null;
    this.chunks = 0;
    this.chunkBytes = 0;
    this.#replicateFrom(this.match + 1);
  }

  #replicateFrom(next: number): void {
    this.#restartFrom(next);
    this.probing = false;
  }

  #restartFrom(next: number): void {
    this.next = next;
    this.hasProbed = false;
    this.#flights = [];
    this.#bytes = 0;
  }
}
