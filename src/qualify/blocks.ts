/** Counts the full storage blocks of streams. A purge or a limit can remove them before a fault meets them. */
import { minOf } from '../base/collections.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import { ACCOUNT, type Testbed } from '../testbed/testbed.js';
import { fullBlocksOf } from '../testbed/truncation.js';
import { isInMemory, isQueue } from './config.js';
import type { TestedStream } from './stream.js';
import { SEVERAL_BLOCKS } from './untested.js';

export class Blocks {
  readonly #bed: Testbed;
  readonly #monitor: ClusterMonitor;
  readonly #streams: readonly TestedStream[];
  /** By stream: the most that a server had to recover. */
  readonly #atStarts = new Map<string, number>();

  constructor(bed: Testbed, monitor: ClusterMonitor, streams: readonly TestedStream[]) {
    this.#bed = bed;
    this.#monitor = monitor;
    this.#streams = streams.filter(({ config }) => !isInMemory(config) && !isQueue(config));
  }

  /** Those of the server that has the fewest. */
  readonly of = (stream: string): number => {
    const counts = this.#monitor.holdersOf(stream).map((server) => this.#on(server, stream));
    return counts.length === 0 ? 0 : minOf(counts);
  };

  noteStart(server: string): void {
    for (const { name } of this.#streams) {
      if (!this.#monitor.holdersOf(name).includes(server)) continue;
      this.#atStarts.set(name, Math.max(this.#atStarts.get(name) ?? 0, this.#on(server, name)));
    }
  }

  /** Call it after the faults. */
  end(): void {
    for (const { name, untested } of this.#streams)
      if ((this.#atStarts.get(name) ?? this.of(name)) < 2) untested.push(SEVERAL_BLOCKS);
  }

  #on(server: string, stream: string): number {
    return fullBlocksOf(this.#bed.servers.server(server), ACCOUNT, stream);
  }
}
