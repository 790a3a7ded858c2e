/** Measures for how long no instance of a service has had a connection to NATS. */
import { getOrInsert } from '../../../../base/collections.js';
import type { Service } from '../../service.js';
import { siblingsOf } from '../injection.js';

const LOOK_EVERY_MS = 20;

/** @internal */
export class Absences implements Disposable {
  readonly #seen = new Map<Service, { sinceMs: number | null; longestMs: number }>();
  readonly #timer: NodeJS.Timeout;

  constructor(all: readonly Service[]) {
    this.#timer = setInterval(() => {
      for (const [service, seen] of this.#seen) {
        const isAway = [service, ...siblingsOf(service, all)].every(
          (each) => each.server() === null,
        );
        seen.sinceMs = isAway ? (seen.sinceMs ?? Date.now()) : null;
        seen.longestMs = Math.max(seen.longestMs, Date.now() - (seen.sinceMs ?? Infinity));
      }
    }, LOOK_EVERY_MS);
  }

  watch(services: readonly Service[]): void {
    for (const service of services)
      getOrInsert(this.#seen, service, () => ({ sinceMs: null, longestMs: 0 }));
  }

  longestMsOf(service: Service): number {
    return this.#seen.get(service)!.longestMs;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
