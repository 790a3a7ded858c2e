/** The events of a run with `streams`: servers, faults, leaders, and each copy's progress. */
import { getOrInsert } from '../base/collections.js';
import type { RunEventBody, TimedEvent } from '../run/events.js';
import { leadersIn } from '../testbed/leader-log.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import { ACCOUNT } from '../testbed/testbed.js';
import type { StreamResult } from './stream-result.js';

/** Over all streams. A run of 200 streams on three servers reaches it after seven minutes. */
const SAMPLES_MAX = 500_000;

export class StreamsEvents {
  #zeroMs = Date.now();
  #startedMs = performance.now();
  readonly #events: TimedEvent[] = [];
  /** By stream. */
  readonly #progress = new Map<string, TimedEvent[]>();
  /** By stream and server: the last sequence that was recorded. */
  readonly #lasts = new Map<string, number>();
  #samples = 0;

  get nowMs(): number {
    return performance.now() - this.#startedMs;
  }

  /** Times count from here. */
  begin(): void {
    this.#zeroMs = Date.now();
    this.#startedMs = performance.now();
  }

  readonly add = (body: RunEventBody, agoMs = 0): void => {
    this.#events.push({ atMs: this.nowMs - agoMs, body });
  };

  /** Records the copies whose last sequence has changed. */
  sample(monitor: ClusterMonitor, stream: string): void {
    for (const [slot, { last, messages }] of monitor.copiesOf(stream)) {
      const key = `${stream} ${slot}`;
      if (this.#lasts.get(key) === last || this.#samples === SAMPLES_MAX) continue;
      this.#lasts.set(key, last);
      this.#samples++;
      const body = { kind: 'progress', slot, stream, last, messages } as const;
      getOrInsert(this.#progress, stream, () => []).push({ atMs: this.nowMs, body });
    }
  }

  addLog(server: string, log: string): void {
    for (const { atMs, body } of leadersIn(server, log, ACCOUNT))
      this.#events.push({ atMs: Math.max(0, atMs - this.#zeroMs), body });
  }

  /** In order. Progress is that of one stream: the first that did not pass, or else the first. */
  all(results: readonly StreamResult[]): TimedEvent[] {
    const shown = results.find(({ symptom }) => symptom !== null) ?? results[0];
    const [first = []] = this.#progress.values();
    const progress = this.#progress.get(shown?.name ?? '') ?? first;
    return [...this.#events, ...progress].sort((one, other) => one.atMs - other.atMs);
  }
}
