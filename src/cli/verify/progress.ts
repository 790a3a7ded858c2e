/** Shows the progress of a verification on stderr. */
import { counted, grouped } from '../../base/text.js';
import type { VerifyProgress } from '../../verify/request.js';
import { howFar, StatusLine } from '../status-line.js';

export class VerifyProgressLine extends StatusLine {
  #startedMs = performance.now();
  /** The first sequence of this reading. A resumed verification does not begin at the start. */
  #begun: number | null = null;
  #next = 0;

  readonly update = (progress: VerifyProgress): void => {
    const nowMs = performance.now();
    // A new reading has begun: first the replicas are read, then the origin.
    if (progress.next < this.#next) {
      this.#startedMs = nowMs;
      this.#begun = null;
    }
    this.#next = progress.next;
    this.#begun ??= progress.next;
    if (this.isDue) this.show(progressParts(progress, this.#begun, nowMs - this.#startedMs));
  };
}

/** Percentage and remaining time come first, because a narrow terminal cuts off the rest. */
function progressParts(
  { next, from, to, messages, differences }: VerifyProgress,
  begun: number,
  elapsedMs: number,
): string[] {
  const size = to - from + 1;
  const done = Math.max(0, next - from);
  const here = Math.max(0, next - Math.max(begun, from));
  const left = to + 1 - Math.max(next, from);
  const rate = grouped(Math.round((1_000 * messages) / Math.max(1, elapsedMs)));
  return [
    ...howFar(size > 0 ? done / size : 1, here === 0 ? null : (elapsedMs / here) * left),
    `sequence ${grouped(Math.max(from, next))} of ${grouped(to)}`,
    counted(differences, 'difference'),
    `${rate} messages/s read`,
  ];
}
