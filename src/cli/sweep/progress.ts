/**
 * Shows the progress of a sweep on stderr. A terminal has one line that is redrawn, a file gets a
 * line every 5 s. Each failed seed is printed once as soon as it fails, above the progress.
 */
import { counted, grouped, printable } from '../../base/text.js';
import type { SweepAsked, SweepTally } from '../../sweep/summary.js';
import { howFar, leftOf, StatusLine, type StatusStream } from '../status-line.js';

/** The limits of this shard of a sweep. */
type SweepEnds = Pick<SweepAsked, 'seeds' | 'timeLimitMs'>;

export class SweepProgress extends StatusLine {
  readonly #timer: NodeJS.Timeout;

  constructor(stream: StatusStream, tally: SweepTally, ends: SweepEnds) {
    super(stream);
    const startedMs = performance.now();
    let printed = 0;
    this.#timer = setInterval(() => {
      for (const { seed, property, text } of tally.failed.slice(printed)) {
        this.keep(`seed ${seed} failed: ${printable(`${property}: ${text}`)}`);
      }
      printed = tally.failed.length;
      this.show(sweepParts(tally, ends, performance.now() - startedMs));
    }, this.everyMs);
  }

  override [Symbol.dispose](): void {
    clearInterval(this.#timer);
    super[Symbol.dispose]();
  }
}

/** The most important parts come first, because a narrow terminal cuts off the rest. */
function sweepParts(tally: SweepTally, ends: SweepEnds, wallMs: number): string[] {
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
