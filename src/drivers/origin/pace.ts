/**
 * When messages begin to exist: at a rate from the first delivery on, or all at once; and none
 * before it is published, where another part publishes.
 */
import type { OriginContent } from './content.js';

export class Pace {
  readonly #rate: number | null;
  #published = Number.POSITIVE_INFINITY;
  /** When the first delivery was made, and the number of the message that it began with. */
  #from: { readonly ms: number; readonly number: number } | null = null;

  /** @param rate  messages a second; null: everything exists already */
  constructor(rate: number | null) {
    this.#rate = rate;
  }

  /** Messages from this number on do not exist before this is called again. */
  publishUpTo(number: number): void {
    this.#published = number;
  }

  /**
   * Holds back this share at the end of the content, but never its first message. Returns the last
   * published sequence; null: nothing is held back.
   */
  holdBack(share: number, content: Pick<OriginContent, 'messages' | 'seqOf'>): number | null {
    const held = Math.min(Math.ceil(share * content.messages), content.messages - 1);
    this.#published = held > 0 ? content.messages - held : Number.POSITIVE_INFINITY;
    return held > 0 ? content.seqOf(this.#published - 1) : null;
  }

  /** The number of the first message that is held back. */
  get published(): number {
    return this.#published;
  }

  /** Not held back; the rate may still keep it. */
  isPublished(number: number): boolean {
    return number < this.#published;
  }

  /** The message with that number is about to be delivered; only the first call counts. */
  begin(nowMs: number, number: number): void {
    this.#from ??= { ms: nowMs, number };
  }

  /** How many messages from this number on exist by now; one, before the first delivery. */
  available(number: number, nowMs: number): number {
    return Math.min(this.#published - number, this.#paced(number, nowMs));
  }

  /** When the message with that number comes to exist, or came; now, where nothing is paced. */
  dueMs(number: number, nowMs: number): number {
    if (this.#rate === null || this.#from === null) return nowMs;
    return this.#from.ms + ((number - this.#from.number) / this.#rate) * 1_000;
  }

  get isPaced(): boolean {
    return this.#rate !== null && this.#from !== null;
  }

  #paced(number: number, nowMs: number): number {
    if (this.#rate === null) return Number.POSITIVE_INFINITY;
    if (this.#from === null) return 1;
    const made = Math.floor(((nowMs - this.#from.ms) * this.#rate) / 1_000) + 1;
    return made - (number - this.#from.number);
  }
}
