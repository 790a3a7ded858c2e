/** The progress line of a command on stderr. On a terminal it is redrawn in place. */
import { duration } from '../base/text.js';

const COLUMNS_DEFAULT = 80;
/** The smallest part of the work that allows an estimate of the rest. */
const DONE_LEAST = 0.001;

const REDRAW_MS = 200;
const LINE_MS = 5_000;

export type StatusStream = Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>;

export class StatusLine implements Disposable {
  readonly #stream: StatusStream;
  /** The number of characters to erase. */
  #drawn = 0;

  #shownMs = performance.now();

  constructor(stream: StatusStream) {
    this.#stream = stream;
  }

  /** The time between two updates. */
  get everyMs(): number {
    return this.#stream.isTTY ? REDRAW_MS : LINE_MS;
  }

  get isDue(): boolean {
    return performance.now() - this.#shownMs >= this.everyMs;
  }

  /** Redraws the line on a terminal. A file gets a new line. */
  show(parts: readonly string[]): void {
    this.#shownMs = performance.now();
    if (this.#stream.isTTY) this.draw(parts);
    else this.keep(parts.join(', '));
  }

  /** Draws as many parts as fit into the terminal's width, starting with the first. */
  draw(parts: readonly string[]): void {
    const text = fitted(parts, this.#columns() - 1);
    this.#stream.write(`${this.#erasing()}${text}`);
    this.#drawn = text.length;
  }

  /** Prints a permanent line above the one that is redrawn. */
  keep(text: string): void {
    this.#stream.write(`${this.#drawn === 0 ? '' : this.#erasing()}${text}\n`);
    this.#drawn = 0;
  }

  [Symbol.dispose](): void {
    if (this.#drawn > 0) this.#stream.write(this.#erasing());
    this.#drawn = 0;
  }

  #columns(): number {
    return this.#stream.columns > 0 ? this.#stream.columns : COLUMNS_DEFAULT;
  }

  /** If the terminal became narrower, the line has wrapped, so all its rows are erased. */
  #erasing(): string {
    const above = Math.ceil(this.#drawn / this.#columns()) - 1;
    return above > 0 ? `\r\u001b[${above}A\u001b[J` : '\r\u001b[K';
  }
}

/** `37 %` and `about 2 min 10 s left`. @param leftMs  null: unknown */
export function howFar(done: number, leftMs: number | null): string[] {
  const percent = `${Math.min(99, Math.floor(100 * done))} %`;
  if (leftMs === null) return [percent];
  return [percent, `about ${duration(Math.max(1_000, leftMs), 0)} left`];
}

/** The time left at the current rate; null: too little is done for an estimate. */
export function leftOf(done: number, elapsedMs: number): number | null {
  return done < DONE_LEAST ? null : (elapsedMs / done) * Math.max(0, 1 - done);
}

function fitted(parts: readonly string[], width: number): string {
  const text = parts.join(', ');
  if (text.length <= width) return text;
  return parts.length > 1 ? fitted(parts.slice(0, -1), width) : text.slice(0, Math.max(0, width));
}
