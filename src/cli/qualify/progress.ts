/** Shows a status line at regular intervals, until it is disposed. */
import { duration } from '../../base/text.js';
import { statusStream, type OutputFlags } from '../output-flags.js';
import { StatusLine } from '../status-line.js';

/** Runs on real servers take minutes, so a log gets a line less often than usual. */
const LOG_EVERY_MS = 15_000;

export class Progress implements Disposable {
  readonly line: StatusLine;
  readonly #startedMs = performance.now();
  readonly #timer: NodeJS.Timeout;

  constructor(flags: OutputFlags, parts: () => readonly string[]) {
    const stream = statusStream(flags);
    this.line = new StatusLine(stream);
    const show = (): void => this.line.show([duration(this.elapsedMs, 0), ...parts()]);
    this.#timer = setInterval(show, stream.isTTY ? this.line.everyMs : LOG_EVERY_MS);
  }

  get elapsedMs(): number {
    return Math.round(performance.now() - this.#startedMs);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.line[Symbol.dispose]();
  }
}
