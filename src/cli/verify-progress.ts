/**
 * Shows the progress of a verification on stderr: redrawn on a terminal, otherwise a line every 5
 * s.
 */
import { counted, grouped } from '../base/text.js';
import type { VerifyProgress } from '../verify/request.js';
import { howFar, StatusLine, type StatusStream } from './status-line.js';

const LINE_EVERY_MS = 5_000;
const DRAW_EVERY_MS = 200;

export class VerifyProgressLine implements Disposable {
  readonly #isTerminal: boolean;
  readonly #line: StatusLine;
  #startedMs = performance.now();
  #saidMs = this.#startedMs;
  /** The first sequence of this reading. A resumed verification does not begin at the start. */
  #begun: number | null = null;
  #next = 0;

  constructor(stream: StatusStream) {
    this.#isTerminal = stream.isTTY;
    this.#line = new StatusLine(stream);
  }

  tell(progress: VerifyProgress): void {
    const nowMs = performance.now();
    if (progress.next < this.#next) this.#restart(nowMs);
    this.#next = progress.next;
    this.#begun ??= progress.next;
    if (nowMs - this.#saidMs < (this.#isTerminal ? DRAW_EVERY_MS : LINE_EVERY_MS)) return;
    this.#saidMs = nowMs;
    const parts = progressParts(progress, this.#begun, nowMs - this.#startedMs);
    if (this.#isTerminal) this.#line.draw(parts);
    else this.#line.keep(parts.join(', '));
  }

  /** A new reading has begun: first the replicas are read, then the origin. */
  #restart(nowMs: number): void {
    this.#startedMs = nowMs;
    this.#begun = null;
  }

  [Symbol.dispose](): void {
    this.#line[Symbol.dispose]();
  }
}

/** Percentage and remaining time come first, because a narrow terminal cuts off the rest. */
export function progressParts(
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
