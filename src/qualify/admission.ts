/**
 * Decides when the next cluster starts. A cluster mostly waits, but how much depends on its streams
 * and on the machine. So beyond a few, another one starts only while processors are idle.
 */
import { cpus } from 'node:os';
import { sumOf } from '../base/collections.js';

/** How many clusters run at a time. */
export interface Clusters {
  readonly least: number;
  readonly most: number;
}

/** Returns whether the machine has had room for another cluster since the last call. */
export type Gauge = () => boolean;

/** Long enough to see the start of the cluster that was admitted last. */
const LOOK_EVERY_MS = 2_000;
/** Clusters need more at their faults and their check than on average. */
const BUSY_MAX = 0.6;

export class Admission {
  readonly #clusters: Clusters;
  readonly #newGauge: () => Gauge;
  readonly #waiting: (() => void)[] = [];
  #running = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(clusters: Clusters, newGauge = machineGauge) {
    this.#clusters = clusters;
    this.#newGauge = newGauge;
  }

  /** Runs the work when its turn has come. */
  async run<T>(work: () => Promise<T> | T): Promise<T> {
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
      this.#admitUpTo(this.#clusters.least);
    });
    try {
      return await work();
    } finally {
      this.#running--;
      this.#admitUpTo(this.#clusters.least);
    }
  }

  #admitUpTo(count: number): void {
    while (this.#running < count && this.#waiting.length > 0) {
      this.#running++;
      this.#waiting.shift()!();
    }
    if (this.#waiting.length === 0) {
      clearInterval(this.#timer ?? undefined);
      this.#timer = null;
    } else if (this.#timer === null) {
      const hasRoom = this.#newGauge();
      this.#timer = setInterval(() => {
        if (hasRoom()) this.#admitUpTo(Math.min(this.#clusters.most, this.#running + 1));
      }, LOOK_EVERY_MS);
    }
  }
}

/** One thread drives all clusters, so it can be the limit on a machine with many cores. */
function machineGauge(): Gauge {
  const read = (): { idle: number; all: number } => {
    const times = cpus().map((core) => core.times);
    const all = sumOf(times, ({ user, nice, sys, irq, idle }) => user + nice + sys + irq + idle);
    return { idle: sumOf(times, ({ idle }) => idle), all };
  };
  let [cores, thread] = [read(), performance.eventLoopUtilization()];
  return () => {
    const before = { cores, thread };
    [cores, thread] = [read(), performance.eventLoopUtilization()];
    const busy = 1 - (cores.idle - before.cores.idle) / (cores.all - before.cores.all);
    const { utilization } = performance.eventLoopUtilization(thread, before.thread);
    return Math.max(busy, utilization) < BUSY_MAX;
  };
}
