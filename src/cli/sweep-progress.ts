/**
 * Shows the progress of a sweep on stderr. A terminal has one line that is redrawn, a file gets a
 * line every 5 s. Each failed seed is printed once as soon as it fails, above the progress.
 */
import { counted, grouped, printable } from '../base/text.js';
import type { SweepTally } from '../verdict/sweep.js';
import { howFar, leftOf, StatusLine, type StatusStream } from './status-line.js';

const REDRAW_MS = 200;
const LINE_MS = 5_000;

/** The limits of a sweep; null: no such limit. */
export interface SweepEnds {
  /** The number of seeds in this shard. */
  readonly seeds: number | null;
  readonly timeLimitMs: number | null;
}

export class SweepProgress implements Disposable {
  readonly #isTerminal: boolean;
  readonly #line: StatusLine;
  readonly #tally: SweepTally;
  readonly #ends: SweepEnds;
  readonly #startedAt = performance.now();
  readonly #timer: NodeJS.Timeout;
  /** How many failed seeds were already printed. */
  #named = 0;

  constructor(stream: StatusStream, tally: SweepTally, ends: SweepEnds) {
    this.#isTerminal = stream.isTTY;
    this.#line = new StatusLine(stream);
    this.#tally = tally;
    this.#ends = ends;
    this.#timer = setInterval(() => this.#draw(), this.#isTerminal ? REDRAW_MS : LINE_MS);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#line[Symbol.dispose]();
  }

  #draw(): void {
    const { failed } = this.#tally;
    for (const { seed, property, text } of failed.slice(this.#named)) {
      this.#line.keep(`seed ${seed} failed: ${printable(`${property}: ${text}`)}`);
    }
    this.#named = failed.length;
    const parts = sweepParts(this.#tally, this.#ends, performance.now() - this.#startedAt);
    if (this.#isTerminal) this.#line.draw(parts);
    else this.#line.keep(parts.join(', '));
  }
}

/** The most important parts come first, because a narrow terminal cuts off the rest. */
export function sweepParts(tally: SweepTally, ends: SweepEnds, wallMs: number): string[] {
  const { seeds, simulatedMs, cells, failed } = tally;
  // The limit that is reached first ends the sweep.
  const done = Math.max(
    ends.seeds === null ? 0 : seeds / ends.seeds,
    ends.timeLimitMs === null ? 0 : wallMs / ends.timeLimitMs,
  );
  const isKnown = ends.seeds !== null || ends.timeLimitMs !== null;
  const wanted = ends.seeds === null ? '' : ` of ${grouped(ends.seeds)}`;
  const rate = Math.round((seeds * 10_000) / wallMs) / 10;
  return [
    ...(isKnown ? howFar(done, leftOf(done, wallMs)) : []),
    `${grouped(seeds)}${wanted} seeds`,
    `${grouped(failed.length)} failed`,
    `${rate} seeds/s`,
    counted(cells, 'cell'),
    `${grouped(Math.round(simulatedMs / 1_000))} virtual seconds`,
  ];
}
