/**
 * Compares the replicas of one stream: at which sequences they differ, and which replica holds what
 * there. No replica counts as the correct one. A merge reports the messages, with the first replica
 * as its reference. This class reads nothing itself and keeps only ranges.
 */
import type { StoredMessage } from '../../core/stream/types.js';
import { Findings } from '../findings.js';
import type { MergeSink } from '../merge.js';
import type { MessagePart } from '../record-compare.js';

/**
 * Shows what each replica holds at a sequence, one character per replica. A letter stands for a
 * content, so replicas with the same content have the same letter. `-` means no message, `?` means
 * not read.
 */
export type Pattern = string;

export const NONE = '-';
export const UNREAD = '?';
const FIRST_LETTER = 'a'.charCodeAt(0);

/** The message of each replica at a sequence; null: it has no message there. */
export type Held = readonly (StoredMessage | null)[];

export interface ReplicaComparisonOptions {
  readonly replicas: number;
  /** Whether that replica's reader failed before this sequence. */
  readonly isUnread: (replica: number, seq: number) => boolean;
  /** Selects the sequences to compare; default: all. */
  readonly isWanted?: (seq: number) => boolean;
  /** Called for each sequence at which all replicas that were read hold the same. */
  readonly onAgreement?: (seq: number) => void;
  /** Called for each difference. The messages are views, valid only during the call. */
  readonly onDifference?: (seq: number, pattern: Pattern, held: Held) => void;
}

export class ReplicaComparison implements MergeSink {
  readonly differences = new Findings<Pattern>();
  /** For each part, the number of sequences at which it differs. */
  readonly parts: Record<MessagePart, number> = { time: 0, subject: 0, headers: 0, payload: 0 };
  /** Sequences that at least one replica holds. */
  compared = 0;
  /** Sequences that at least two replicas hold. */
  shared = 0;
  /** The last sequence that was compared; 0: none yet. */
  last = 0;
  readonly #options: ReplicaComparisonOptions;
  readonly #held: (StoredMessage | null)[];
  /** Whether any difference was reported at this sequence. */
  #differs = false;

  constructor(options: ReplicaComparisonOptions) {
    this.#options = options;
    this.#held = Array.from({ length: options.replicas }, () => null);
  }

  missing(copy: number, message: StoredMessage): void {
    this.#record(copy, message, null);
  }

  extra(copy: number, message: StoredMessage): void {
    this.#record(copy, null, message);
  }

  unlike(copy: number, reference: StoredMessage, message: StoredMessage): void {
    this.#record(copy, reference, message);
  }

  passed(seq: number): void {
    this.compared++;
    this.last = seq;
    const { isWanted, onAgreement, onDifference, replicas } = this.#options;
    const differs = this.#differs;
    this.#differs = false;
    const held = differs ? this.#held.filter((message) => message !== null).length : replicas;
    if (held > 1) this.shared++;
    if (isWanted?.(seq) === false) return;
    const pattern = differs ? this.#pattern(seq) : '';
    if (!isDifference(pattern)) {
      onAgreement?.(seq);
      return;
    }
    this.differences.add(pattern, seq);
    for (const part of partsOf(this.#held)) this.parts[part]++;
    onDifference?.(seq, pattern, this.#held);
  }

  #record(copy: number, reference: StoredMessage | null, message: StoredMessage | null): void {
    // The merge reports only differences, so all other replicas hold what the reference holds.
    if (!this.#differs) this.#held.fill(reference);
    this.#differs = true;
    this.#held[copy + 1] = message;
  }

  #pattern(seq: number): Pattern {
    const contents: StoredMessage[] = [];
    let pattern = '';
    for (const [replica, message] of this.#held.entries()) {
      if (this.#options.isUnread(replica, seq)) {
        this.#held[replica] = null;
        pattern += UNREAD;
      } else if (message === null) pattern += NONE;
      else {
        let at = contents.findIndex((content) => partsBetween(content, message).length === 0);
        if (at < 0) at = contents.push(message) - 1;
        pattern += String.fromCharCode(FIRST_LETTER + at);
      }
    }
    return pattern;
  }
}

/** Whether the replicas that were read disagree. */
export function isDifference(pattern: Pattern): boolean {
  const seen = new Set(pattern);
  seen.delete(UNREAD);
  return seen.size > 1;
}

/**
 * `missing`: all replicas that hold the message hold the same; `changed`: there are at least two
 * contents.
 */
export function kindOf(pattern: Pattern): 'missing' | 'changed' {
  return contentsOf(pattern).length > 1 ? 'changed' : 'missing';
}

/** The distinct contents in a pattern. */
export function contentsOf(pattern: Pattern): string[] {
  return [...new Set(pattern)].filter((letter) => letter !== NONE && letter !== UNREAD);
}

/** The parts in which two messages at one sequence differ. Replicas must match byte for byte. */
function partsBetween(one: StoredMessage, other: StoredMessage): MessagePart[] {
  if (one === other) return [];
  const parts: MessagePart[] = [];
  if (one.timestamp !== other.timestamp) parts.push('time');
  for (const part of ['subject', 'headers', 'payload'] as const) {
    if (Buffer.compare(one[part], other[part]) !== 0) parts.push(part);
  }
  return parts;
}

function partsOf(held: Held): MessagePart[] {
  const messages = held.filter((message) => message !== null);
  const parts = messages.slice(1).flatMap((message) => partsBetween(messages[0]!, message));
  return [...new Set(parts)];
}
