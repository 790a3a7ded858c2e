/** The state that all parts of the page share: the visible time range and the selected moment. */
import type { Mark, MarkKind, Story } from '../src/report/html/types.js';

export class View {
  readonly story: Story;
  readonly #listeners: (() => void)[] = [];
  #fromMs: number;
  #toMs: number;
  #atMs: number;

  constructor(story: Story) {
    this.story = story;
    this.#fromMs = story.fromMs;
    this.#toMs = story.toMs;
    const pause = story.verdict === 'stalled' ? story.pause : null;
    this.#atMs =
      story.marks.find(isWorst)?.atMs ?? pause?.fromMs ?? story.faults[0]?.fromMs ?? story.fromMs;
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

  /** The bucket of the story that the moment lies in. */
  get bucket(): number {
    const { timesMs } = this.story;
    const at = timesMs.findIndex((endMs) => endMs > this.#atMs);
    return at < 0 ? timesMs.length - 1 : at;
  }

  /** Calls back at once, and whenever the range or the moment changes. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
    listener();
  }

  look(atMs: number): void {
    const at = Math.min(this.story.toMs, Math.max(this.story.fromMs, atMs));
    if (at === this.#atMs) return;
    this.#atMs = at;
    this.#changed();
  }

  show(fromMs: number, toMs: number): void {
    const from = Math.max(this.story.fromMs, fromMs);
    const to = Math.min(this.story.toMs, toMs);
    if (from === this.#fromMs && to === this.#toMs) return;
    this.#fromMs = from;
    this.#toMs = to;
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}

/** The place of a time on the lanes. */
export type Scale = (ms: number) => number;

/** The marks that fail a run. */
const WORST: ReadonlySet<MarkKind> = new Set(['violation', 'harness', 'failure']);

export function isWorst({ kind }: Mark): boolean {
  return WORST.has(kind);
}
