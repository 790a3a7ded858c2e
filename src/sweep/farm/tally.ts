/**
 * Adds up the reports of a farm, which may run for days. Of the seeds that fail on one property,
 * only the first is listed. The others are counted.
 */
import type { Planted } from './summary.js';
import { SweepTally } from '../summary.js';
import type { SeedReport } from '../../run/seed-report.js';

export class FarmTally extends SweepTally {
  readonly #onFailure: (report: SeedReport) => void;
  readonly #failures = new Map<string, number>();
  readonly #missed: number[] = [];
  #found = 0;

  constructor(replayOf: (seed: number) => string, onFailure: (report: SeedReport) => void) {
    super(replayOf);
    this.#onFailure = onFailure;
  }

  get planted(): Planted {
    return { found: this.#found, missed: this.#missed };
  }

  get failures(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#failures);
  }

  override add(report: SeedReport): void {
    const { failure, planted, seed } = report;
    if (planted === 'found') this.#found++;
    if (planted === 'missed') this.#missed.push(seed);
    if (failure === null) return super.add(report);
    const before = this.#failures.get(failure.property) ?? 0;
    this.#failures.set(failure.property, before + 1);
    super.add(before === 0 ? report : { ...report, failure: null });
    this.#onFailure(report);
  }
}
