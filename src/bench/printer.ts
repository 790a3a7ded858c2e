/** Prints what was measured, line by line, as soon as it is known. */
import type { DriverName } from '../scenario/types.js';
import type { Measured } from './bench.js';
import { comparisonLines } from './compare-text.js';
import {
  faultHead,
  faultLine,
  figureLine,
  latencyLines,
  notMeasuredLine,
  ratioSection,
  scaleLine,
} from './text.js';
import type { BenchResult, FaultReport, Figure } from './types.js';

export class BenchPrinter {
  readonly #drivers: readonly DriverName[];
  readonly #write: (line: string) => void;
  readonly #faults: FaultReport[] = [];
  /** Details of the first driver, which wait for those of the second. */
  readonly #waiting: Figure[] = [];

  /** @param drivers  what is measured on the second one stands below the same of the first */
  constructor(drivers: readonly DriverName[], write: (line: string) => void) {
    this.#drivers = drivers;
    this.#write = write;
  }

  measured(measured: Measured): void {
    const { fault, figures } = measured;
    if (measured.on === this.#drivers[0]) this.#flush();
    if (fault === null) {
      for (const figure of figures) this.#figure(figure);
      return;
    }
    if (this.#faults.length === 0) {
      this.#write('');
      this.#write(faultHead(fault));
    }
    this.#faults.push(fault);
    this.#write(faultLine(measured, fault, this.#labelOf(fault)));
  }

  /** @param earlier  the path of what it was compared with */
  ended(result: BenchResult, earlier: string): void {
    const { notMeasured, comparison } = result;
    this.#flush();
    if (this.#faults.length > 0) this.#write(scaleLine(this.#faults));
    for (const each of notMeasured) this.#write(notMeasuredLine(each));
    if (this.#faults.length > 0) {
      this.#section(latencyLines(this.#faults, (fault) => this.#labelOf(fault)));
    }
    if (result.ratios.length > 0) this.#section(ratioSection(result));
    if (comparison !== null) this.#section(comparisonLines(comparison, earlier));
  }

  #figure(figure: Figure): void {
    if (figure.isDetail === true && this.#drivers.length > 1) {
      if (figure.on === this.#drivers[0]) {
        this.#waiting.push(figure);
        return;
      }
      this.#flush();
    }
    this.#write(figureLine(figure, this.#labelOf(figure)));
  }

  #flush(): void {
    for (const figure of this.#waiting.splice(0)) this.#write(figureLine(figure));
  }

  #section(lines: readonly string[]): void {
    for (const line of ['', ...lines]) this.#write(line);
  }

  #labelOf({ name, on }: Pick<FaultReport, 'name' | 'on'>): string {
    return on === this.#drivers[0] ? name : `  on ${on}`;
  }
}
