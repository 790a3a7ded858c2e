/** The work that a client can leave to others: their consumers, and their queue groups. */
import type { Frame } from './protocol.js';
import { pulledConsumer } from './subjects.js';

export interface Taker {
  readonly canShareWork: boolean;
  hasPulled(stream: string, consumer: string): boolean;
  hasJoined(subject: string, group: string): boolean;
}

export class SharedWork {
  readonly #takers: readonly Taker[];
  /** They have only just started, so any pull request and any queue group may be theirs too. */
  readonly #isUnknown: boolean;

  constructor(takers: readonly Taker[]) {
    this.#takers = takers;
    this.#isUnknown = !takers.some(({ canShareWork }) => canShareWork);
  }

  /** A subscription without a group takes nothing from others, and may be the only one that answers. */
  covers(subject: string, group: string | undefined): boolean {
    if (group === undefined) return false;
    return this.#isUnknown || this.#takers.some((taker) => taker.hasJoined(subject, group));
  }

  /** Whether a frame of the client asks for that work. */
  isAskedBy(frame: Frame): boolean {
    if (frame.kind === 'control') {
      const { operation, args } = frame;
      return operation === 'SUB' && args.length === 3 && this.covers(args[0]!, args[1]);
    }
    const pulled = frame.kind === 'message' ? pulledConsumer(frame.subject) : null;
    if (pulled === null) return false;
    const [stream = '', consumer = ''] = pulled.split('.');
    return this.#isUnknown || this.#takers.some((taker) => taker.hasPulled(stream, consumer));
  }
}
