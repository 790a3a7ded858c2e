/** The output of a service, with the time at which each line appeared. */
import { readFileSync, statSync } from 'node:fs';
import { attempt } from '../../base/errors.js';
import { inOneLine } from '../../base/one-line.js';
import { timestamp } from './clock.js';

const SHOWN_MAX = 400;
/** Lines of a crash that hide its message: stack frames, and the version that Node adds. */
const FRAME = /^\s+at |^Node\.js v\d/;

/** The service writes to its file directly, so that a kill loses no line. Its size gives the times. */
const SAMPLE_EVERY_MS = 20;
const SAMPLES_MAX = 100_000;
const LINES_MAX = 100_000;
const LINE_FEED = 0x0a;

export interface LogLine {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly text: string;
}

export class ServiceLog implements Disposable {
  readonly path: string;
  readonly #samples: { readonly size: number; readonly atMs: number }[] = [];
  readonly #timer = setInterval(() => this.sample(), SAMPLE_EVERY_MS).unref();

  constructor(path: string) {
    this.path = path;
  }

  /** In bytes. */
  get size(): number {
    return statSync(this.path, { throwIfNoEntry: false })?.size ?? 0;
  }

  textFrom(offset: number): string {
    return this.#read().toString('utf8', offset);
  }

  /** The first lines, each with the time by which it had been written. */
  lines(): LogLine[] {
    this.sample();
    const bytes = this.#read();
    const lines: LogLine[] = [];
    let from = 0;
    for (const { size, atMs } of this.#samples) {
      while (from < Math.min(size, bytes.length) && lines.length < LINES_MAX) {
        const end = bytes.indexOf(LINE_FEED, from) + 1 || bytes.length;
        lines.push({ atMs, text: bytes.toString('utf8', from, end).trimEnd() });
        from = end;
      }
    }
    return lines;
  }

  /** Notes the time of the lines that have appeared since the last call. */
  sample(): void {
    const { size } = this;
    if (size === this.#samples.at(-1)?.size || this.#samples.length === SAMPLES_MAX) return;
    this.#samples.push({ size, atMs: timestamp() });
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #read(): Buffer {
    return attempt(() => readFileSync(this.path)) ?? Buffer.alloc(0);
  }
}

/** The end of a log in one line, for errors. */
export function logTail(log: string): string {
  const lines = log.split('\n').map((line) => line.trimEnd());
  const text = lines.filter((line) => line !== '' && !FRAME.test(line)).join(' | ');
  if (text === '') return 'it logged nothing';
  const end = text.length > SHOWN_MAX ? `…${text.slice(-SHOWN_MAX)}` : text;
  return `its log ends with: ${inOneLine(end)}`;
}
