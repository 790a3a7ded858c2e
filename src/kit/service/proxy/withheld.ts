/** Keeps some frames of a client from its server, while its other frames pass. */
import type { Frame } from './protocol.js';

/** A client gets no response to these frames, so it sends few. */
const FRAMES_MAX = 10_000;

export class Withheld {
  readonly #fits: (frame: Frame) => boolean;
  readonly #frames: Buffer[] = [];
  /** The ids of the withheld subscriptions, whose end must not overtake them. */
  readonly #subscriptions = new Set<string | undefined>();

  constructor(fits: (frame: Frame) => boolean) {
    this.#fits = fits;
  }

  get isFull(): boolean {
    return this.#frames.length >= FRAMES_MAX;
  }

  get bytes(): Buffer {
    return Buffer.concat(this.#frames);
  }

  /** False: the frame may pass. */
  take(frame: Frame): boolean {
    const { operation = '', args = [] } = frame.kind === 'control' ? frame : {};
    const isTaken = operation === 'UNSUB' ? this.#subscriptions.has(args[0]) : this.#fits(frame);
    if (!isTaken) return false;
    if (operation === 'SUB') this.#subscriptions.add(args.at(-1));
    this.#frames.push(frame.bytes);
    return true;
  }
}
