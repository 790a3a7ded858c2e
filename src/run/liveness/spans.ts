/** Spans of time, and how much of them counts. */

export interface Span {
  readonly fromMs: number;
  /** Infinite while the span is open. */
  readonly toMs: number;
}

/** How much of a span other spans cover; they may overlap. */
export function coveredMs({ fromMs, toMs }: Span, spans: readonly Span[]): number {
  let covered = 0;
  let behind = fromMs;
  for (const span of [...spans].sort((one, other) => one.fromMs - other.fromMs)) {
    const from = Math.max(behind, span.fromMs);
    const to = Math.min(toMs, span.toMs);
    if (to <= from) continue;
    covered += to - from;
    behind = to;
  }
  return covered;
}

/** Spans that follow each other without overlap. */
export class Spans {
  readonly #all: { readonly fromMs: number; toMs: number }[] = [];

  get all(): readonly Span[] {
    return this.#all;
  }

  /** Whether the last span is still open. */
  get isOpen(): boolean {
    return this.#all.at(-1)?.toMs === Number.POSITIVE_INFINITY;
  }

  /** Opens a new span or closes the last one; does nothing if that is already so. */
  turn(isOpen: boolean, atMs: number): void {
    if (isOpen === this.isOpen) return;
    if (isOpen) this.#all.push({ fromMs: atMs, toMs: Number.POSITIVE_INFINITY });
    else this.#all.at(-1)!.toMs = atMs;
  }
}
