/**
 * The stall clock: the longest time without progress while progress was required. Progress is the
 * highest last sequence of any replica, skips included. Each replica has its own marks in order of
 * time; they are merged when the clock is read. In a long run old marks are merged earlier, and
 * only the pauses that can matter are kept.
 */
import { coveredMs, type Span } from './spans.js';

export interface Stall {
  readonly ms: number;
  /** When the longest stall began; null when there was none. */
  readonly fromMs: number | null;
  /**
   * When the longest stall ended. Exempt time lies within it, so `toMs - fromMs` may exceed `ms`.
   */
  readonly toMs: number | null;
}

/** Progress of one replica: the times, and the sequences it reached. Both ascend. */
interface Marks {
  readonly at: number[];
  readonly last: number[];
}

/** A time without progress, and the highest sequence during it. */
interface Pause extends Span {
  readonly high: number;
}

/** Marks of one replica at which the older half is merged: at least 4 s of them on threads. */
const MARKS_MAX = 4_096;
/** A fault may exempt the longest pause, so this many are kept, and every long one. */
const PAUSES_KEPT = 256;
const LONG_MS = 100;

const NONE: Stall = { ms: 0, fromMs: null, toMs: null };

export class StallClock {
  readonly #marks = new Map<string, Marks>();
  #fromMs: number | null = null;
  /** The pauses kept from merged marks. The last one has not ended. */
  #merged: readonly Pause[] = [];

  /** From now on the origin has something to deliver. */
  start(atMs: number): void {
    if (this.#fromMs !== null) return;
    this.#fromMs = atMs;
    this.#merged = [{ fromMs: atMs, toMs: Infinity, high: 0 }];
  }

  progress(who: string, atMs: number, last: number): void {
    let marks = this.#marks.get(who);
    if (marks === undefined) {
      marks = { at: [], last: [] };
      this.#marks.set(who, marks);
    }
    if (last > (marks.last.at(-1) ?? 0)) {
      marks.at.push(atMs);
      marks.last.push(last);
    }
    if (marks.at.length > MARKS_MAX) this.#mergeUntil(marks.at[MARKS_MAX / 2]!);
  }

  /** When any replica last made progress; the start if none has. */
  lastProgressMs(): number | null {
    let latest = this.#fromMs;
    for (const { at } of this.#marks.values()) {
      const last = at.at(-1);
      if (last !== undefined && (latest === null || last > latest)) latest = last;
    }
    return latest;
  }

  /**
   * The longest stall up to `untilMs`. Nothing is required once a replica has reached `target`.
   * `paceMs` is the origin's own time between two messages, which is not a stall. Exempt times do
   * not count either, for example while a fault silenced the origin.
   */
  longest(untilMs: number, target: number, paceMs: number, exempt: readonly Span[] = []): Stall {
    let best = NONE;
    for (const { fromMs, high, ...pause } of this.#pausesUntil(Infinity)) {
      if (high > 0 && high >= target) break;
      const toMs = pause.toMs === Infinity ? untilMs : pause.toMs;
      const ms = toMs - fromMs - coveredMs({ fromMs, toMs }, exempt) - paceMs;
      if (ms > best.ms) best = { ms, fromMs, toMs };
    }
    return best;
  }

  /** In order of time; none before the start. */
  #pausesUntil(untilMs: number): Pause[] {
    const pauses = [...this.#merged];
    let open = pauses.pop();
    if (open === undefined) return [];
    for (const { at, last } of merged([...this.#marks.values()])) {
      if (at > untilMs) break;
      if (last <= open.high) continue;
      pauses.push({ fromMs: open.fromMs, toMs: at, high: open.high });
      open = { fromMs: at, toMs: Infinity, high: last };
    }
    return [...pauses, open];
  }

  #mergeUntil(untilMs: number): void {
    if (this.#fromMs === null) return;
    const pauses = this.#pausesUntil(untilMs);
    const lengthOf = ({ fromMs, toMs }: Span): number => toMs - fromMs;
    const sorted = pauses.toSorted((one, other) => lengthOf(other) - lengthOf(one));
    const longest = new Set(sorted.slice(0, PAUSES_KEPT));
    this.#merged = pauses.filter((pause) => longest.has(pause) || lengthOf(pause) >= LONG_MS);
    for (const { at, last } of this.#marks.values()) {
      // The newest merged mark stays: later marks of its replica are compared with it.
      const count = at.findLastIndex((atMs) => atMs <= untilMs);
      at.splice(0, count);
      last.splice(0, count);
    }
  }
}

/** By time, then by sequence. */
function* merged(all: readonly Marks[]): Generator<{ readonly at: number; readonly last: number }> {
  const next = all.map(() => 0);
  for (;;) {
    let from = -1;
    let rise = { at: Infinity, last: Infinity };
    for (const [which, marks] of all.entries()) {
      const at = marks.at[next[which]!];
      const last = marks.last[next[which]!];
      if (at === undefined || last === undefined) continue;
      if (at > rise.at || (at === rise.at && last >= rise.last)) continue;
      from = which;
      rise = { at, last };
    }
    if (from < 0) return;
    next[from]!++;
    yield rise;
  }
}
