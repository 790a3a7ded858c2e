/**
 * Records what happened to the servers and services of a test, and when: faults, starts and ends.
 * An error then names the nearest fault, and the report of a failed test shows all of it.
 */
import { duration } from '../../base/duration-text.js';
import type { ProcessEvent, TimedEvent } from '../../run/events.js';
import type { FaultMark, Suspect } from '../received/fault-marks.js';
import { timestamp } from './clock.js';

/** For each stream, the last sequence that a consumer had acknowledged. */
export type Floors = ReadonlyMap<string, number>;

export interface Injection {
  readonly fault: string;
  /** The name of a server, service or stream. */
  readonly on: string;
  /** Follows the name in errors: ` by 50ms`. */
  readonly detail?: string;
}

interface LoggedFault extends Injection {
  readonly atMs: number;
  readonly floors: Floors;
  healedMs: number | null;
}

export interface StreamSuspect extends Suspect {
  readonly stream: string;
}

/** A message, and when the stream received it. */
interface Stored {
  readonly seq: number;
  readonly atMs: number;
}

const NO_FLOORS: Floors = new Map();
/** Faults that last until they are healed, at the latest when the test ends. */
const LASTING: ReadonlySet<string> = new Set(['freeze', 'cut', 'delay', 'loss', 'outage']);

export class FaultLog {
  /** When the test began, in milliseconds since 1970. */
  readonly zeroMs = Date.now();
  readonly #faults: LoggedFault[] = [];
  readonly #processes: TimedEvent[] = [];
  /** By stream and consumer: the findings of its latest check. */
  readonly #suspects = new Map<string, readonly StreamSuspect[]>();

  /**
   * @param floors  for a fault of a service: it is located by what the service had processed, not
   * by what was published
   * @returns a function that records its end
   */
  add(injection: Injection, floors: Floors = NO_FLOORS, atMs = timestamp()): () => void {
    const logged: LoggedFault = { ...injection, atMs, floors, healedMs: null };
    this.#faults.push(logged);
    return () => void (logged.healedMs ??= timestamp());
  }

  get count(): number {
    return this.#faults.length;
  }

  /** Ends the faults of this kind. */
  healed(fault: string, on: string): void {
    for (const logged of this.#faults) {
      if (logged.fault === fault && logged.on === on) logged.healedMs ??= timestamp();
    }
  }

  /** Records that a server or service started, got ready or ended. */
  process(event: Omit<ProcessEvent, 'kind'>): void {
    const atMs = timestamp() - this.zeroMs;
    this.#processes.push({ atMs, body: { kind: 'process', ...event } });
  }

  /** One line for each fault, in order. */
  lines(): string[] {
    return this.#faults.map((logged) => this.#textOf(logged));
  }

  /** Each fault in words, with its time since the test began. */
  moments(): { atMs: number; text: string }[] {
    return this.#faults.map((each) => ({ atMs: each.atMs - this.zeroMs, text: nameOf(each) }));
  }

  /** @param messages  those of the stream, in rising order */
  marks(stream: string, messages: readonly Stored[]): FaultMark[] {
    return this.#faults.map((logged) => {
      const { atMs, floors } = logged;
      const before = messages.findLast((message) => message.atMs <= atMs);
      const seq = floors.get(stream) ?? before?.seq ?? 0;
      return { text: this.#textOf(logged), seq, atMs: atMs - this.zeroMs };
    });
  }

  /** Replaces the findings of an earlier check of the same stream or consumer. */
  suspect(
    { stream, consumer }: { readonly stream: string; readonly consumer: string | null },
    suspects: readonly Suspect[],
  ): void {
    this.#suspects.set(
      `${stream} ${consumer ?? ''}`,
      suspects.map((each) => ({ ...each, stream })),
    );
  }

  get suspects(): StreamSuspect[] {
    return [...this.#suspects.values()].flat();
  }

  /** The first fault between two times since the test began; null: none. */
  firstBetween(fromMs: number, toMs: number): number | null {
    const times = this.#faults.map(({ atMs }) => atMs - this.zeroMs);
    return times.find((ms) => ms >= fromMs && ms <= toMs) ?? null;
  }

  /** Everything so far, in order. Lasting faults end now if nothing healed them. */
  events(): TimedEvent[] {
    const faults = this.#faults.flatMap(({ fault, on, atMs, healedMs }, at): TimedEvent[] => {
      const common = { kind: 'fault', id: `${at + 1}`, fault, slot: on } as const;
      const logged = { atMs: atMs - this.zeroMs, body: { ...common, state: 'installed' } } as const;
      if (!LASTING.has(fault)) return [logged];
      const endMs = (healedMs ?? timestamp()) - this.zeroMs;
      return [logged, { atMs: endMs, body: { ...common, state: 'healed' } }];
    });
    return [...this.#processes, ...faults].sort((one, other) => one.atMs - other.atMs);
  }

  #textOf(logged: LoggedFault): string {
    return `the ${nameOf(logged)} at ${duration(logged.atMs - this.zeroMs)}`;
  }
}

function nameOf({ fault, on, detail = '' }: Injection): string {
  return `${fault} of ${on}${detail}`;
}
