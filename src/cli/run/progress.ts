/**
 * Shows the progress of a run on stderr. On a terminal one line is redrawn: progress, time left,
 * rate, leader, faults, and how far each replica is behind the first. Notes stay above it.
 */
import { maxOf } from '../../base/collections.js';
import type { Slot } from '../../base/member.js';
import { counted, grouped, listed, printable } from '../../base/text.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { Plan } from '../../scenario/types.js';
import { howFar, leftOf, StatusLine, type StatusStream } from '../status-line.js';

export class RunProgress extends StatusLine {
  readonly #isTerminal: boolean;
  /** The last sequence of the origin; null: unknown before the run. */
  readonly #end: number | null;
  readonly #last = new Map<Slot, number>();
  readonly #messages = new Map<Slot, number>();
  readonly #down = new Set<Slot>();
  readonly #struck = new Set<string>();
  readonly #planned: number;
  readonly #startedMs = performance.now();
  #leader: Slot | null = null;

  constructor(stream: StatusStream, { origin, faults }: Pick<Plan, 'origin' | 'faults'>) {
    super(stream);
    this.#isTerminal = stream.isTTY;
    this.#end = endOf(origin);
    this.#planned = faults.length;
  }

  event(event: ClusterEvent): void {
    if (event.kind === 'note') this.keep(noteText(event.text));
    if (!this.#isTerminal) return;
    this.#take(event);
    if (this.#last.size === 0 || !this.isDue) return;
    this.show(this.#parts(performance.now() - this.#startedMs));
  }

  #take(event: ClusterEvent): void {
    if (event.kind === 'progress') {
      this.#last.set(event.slot, event.last);
      this.#messages.set(event.slot, event.messages);
      this.#down.delete(event.slot);
    }
    if (event.kind === 'replica' && event.event.kind === 'role') {
      if (event.event.role === 'leader') this.#leader = event.slot;
      else this.#leaves(event.slot);
    }
    if (event.kind === 'exit' && event.slot !== 'origin') {
      this.#down.add(event.slot);
      this.#leaves(event.slot);
    }
    if (event.kind === 'fault' && event.state === 'installed') this.#struck.add(event.id);
  }

  #leaves(slot: Slot): void {
    if (slot === this.#leader) this.#leader = null;
  }

  /** The most important parts come first, because a narrow terminal cuts off the rest. */
  #parts(elapsedMs: number): string[] {
    const furthest = maxOf(this.#last.values());
    const done = this.#end === null ? null : furthest / this.#end;
    const rate = (maxOf(this.#messages.values()) * 1_000) / elapsedMs;
    const behind = [...this.#last]
      .filter(([slot, last]) => last < furthest && !this.#down.has(slot))
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([slot, last]) => `${slot} ${grouped(furthest - last)} behind`);
    const down = [...this.#down].sort();
    return [
      ...(done === null ? [] : howFar(done, leftOf(done, elapsedMs))),
      `${grouped(Math.round(rate))} messages/s`,
      this.#leader === null ? 'no leader' : `${this.#leader} leads`,
      ...(this.#planned === 0
        ? []
        : [`${this.#struck.size} of ${counted(this.#planned, 'fault')}`]),
      ...(down.length === 0 ? [] : [`${listed(down)} down`]),
      ...behind,
    ];
  }
}

export function noteText(text: string): string {
  return `note: ${printable(text)}`;
}

function endOf(origin: Plan['origin']): number | null {
  if (origin.kind === 'nats' || origin.kind === 'module') return null;
  if (origin.kind !== 'synthetic') return origin.last;
  return origin.gaps.reduce((last, { count }) => last + count, origin.messages);
}
