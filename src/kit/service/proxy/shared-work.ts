/** The work that a client can leave to others: their consumers, and the subjects to which they subscribe. */
import type { Frame } from './protocol.js';
import { pulledConsumer } from './subjects.js';

export interface Taker {
  readonly canShareWork: boolean;
  hasPulled(stream: string, consumer: string): boolean;
  hasSubscribed(subject: string): boolean;
}

export class SharedWork {
  readonly #takers: readonly Taker[];
  /** They have only just started, so any pull request and any queue group may be theirs too. */
  readonly isUnknown: boolean;

  constructor(takers: readonly Taker[]) {
    this.#takers = takers;
    this.isUnknown = !takers.some(({ canShareWork }) => canShareWork);
  }

  comesOn(subject: string): boolean {
    return this.#takers.some((taker) => taker.hasSubscribed(subject));
  }

  /** Whether a frame of the client asks for that work. */
  isAskedBy(frame: Frame): boolean {
    if (frame.kind === 'control') {
      const { operation, args } = frame;
      const isInGroup = args.length === 3;
      return operation === 'SUB' && (this.comesOn(args[0] ?? '') || (isInGroup && this.isUnknown));
    }
    const pulled = frame.kind === 'message' ? pulledConsumer(frame.subject) : null;
    if (pulled === null) return false;
    const [stream = '', consumer = ''] = pulled.split('.');
    return this.isUnknown || this.#takers.some((taker) => taker.hasPulled(stream, consumer));
  }
}
