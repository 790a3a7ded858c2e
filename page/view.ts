/** The state that all parts of the page share: the visible time range and the cursor. */
import type { ReportData } from '../src/report/html/types.js';

const RANGE_MIN_MS = 0.01;

export class View {
  readonly report: ReportData;
  readonly #listeners: (() => void)[] = [];
  #fromMs: number;
  #toMs: number;
  #atMs: number;

  constructor(report: ReportData) {
    this.report = report;
    this.#fromMs = report.fromMs;
    this.#toMs = report.toMs;
    const { focus, faults, fromMs } = report;
    // The fault that caused a stall may be injected after its start. The cursor shows its effect.
    this.#atMs =
      focus === null
        ? (faults[0]?.fromMs ?? fromMs)
        : Math.max(focus.atMs, focus.faults[0]?.fromMs ?? fromMs);
  }

  get fromMs(): number {
    return this.#fromMs;
  }

  get toMs(): number {
    return this.#toMs;
  }

  get atMs(): number {
    return this.#atMs;
  }

  /** The bucket of the report that the cursor lies in. */
  get bucket(): number {
    const { timesMs } = this.report;
    const at = timesMs.findIndex((endMs) => endMs > this.#atMs);
    return at < 0 ? timesMs.length - 1 : at;
  }

  /** Whether any part of this interval is in the visible range. */
  shows(fromMs: number, toMs = fromMs): boolean {
    return fromMs <= this.#toMs && toMs >= this.#fromMs;
  }

  /** Calls back at once, and whenever the range or the cursor changes. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
    listener();
  }

  moveCursor(atMs: number): void {
    const at = Math.min(this.report.toMs, Math.max(this.report.fromMs, atMs));
    if (at === this.#atMs) return;
    this.#atMs = at;
    if (!this.shows(at)) {
      const half = (this.#toMs - this.#fromMs) / 2;
      this.show(at - half, at + half);
    }
    this.#changed();
  }

  show(fromMs: number, toMs: number): void {
    const from = Math.max(this.report.fromMs, fromMs);
    const to = Math.min(this.report.toMs, toMs);
    if (to - from < RANGE_MIN_MS || (from === this.#fromMs && to === this.#toMs)) return;
    this.#fromMs = from;
    this.#toMs = to;
    this.#atMs = Math.min(to, Math.max(from, this.#atMs));
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}

/** The place of a time on the lanes. */
export type Scale = (ms: number) => number;
