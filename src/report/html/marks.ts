/** Single events of a run. Violations stand alone; others of one kind in one bucket become one. */
import type { TimeAxis } from './buckets.js';
import type { Mark, MarkKind } from './types.js';

/** Violations that are listed; more of them are counted in the last one. */
const FINDINGS_MAX = 1_000;
/** Buckets of the axis in which marks of one kind become one. */
const BUCKETS = 4;

/** Whether this mark fails a run. */
export function isFinding({ kind }: Mark): boolean {
  return kind === 'violation' || kind === 'harness' || kind === 'failure';
}

export class Marks {
  readonly #axis: TimeAxis;
  readonly #findings: Mark[] = [];
  readonly #merged = new Map<string, Mark>();
  #widthMs = 0;

  constructor(axis: TimeAxis) {
    this.#axis = axis;
  }

  add(atMs: number, kind: MarkKind, slot: string, text: string): void {
    const mark = { atMs, kind, slot, text, count: 1 };
    if (isFinding(mark)) this.#addFinding(mark);
    else this.#merge(mark);
  }

  /** Whether a mark explains why the run failed. */
  get hasFinding(): boolean {
    return this.#findings.length > 0;
  }

  all(): Mark[] {
    this.#widen();
    return [...this.#findings, ...this.#merged.values()].sort((a, b) => a.atMs - b.atMs);
  }

  #addFinding(mark: Mark): void {
    if (this.#findings.length < FINDINGS_MAX) {
      this.#findings.push(mark);
      return;
    }
    const last = this.#findings.at(-1)!;
    this.#findings[FINDINGS_MAX - 1] = { ...last, count: last.count + 1 };
  }

  #merge(mark: Mark): void {
    this.#put(mark);
    if (this.#axis.widthMs !== this.#widthMs) this.#widen();
  }

  /** Buckets became wider since the last mark: marks that share one are merged. */
  #widen(): void {
    this.#widthMs = this.#axis.widthMs;
    const marks = [...this.#merged.values()];
    this.#merged.clear();
    for (const mark of marks) this.#put(mark);
  }

  #put(mark: Mark): void {
    const place = Math.floor(this.#axis.at(mark.atMs) / BUCKETS);
    const key = `${place} ${mark.kind === 'member' ? mark.text : mark.kind} ${mark.slot}`;
    const there = this.#merged.get(key);
    const count = mark.count + (there?.count ?? 0);
    this.#merged.set(key, { ...(there ?? mark), count });
  }
}
