/** The lines by which a search can be watched: one for each trial, and some during a long one. */
import { duration, printable } from '../../../base/text.js';
import type { NatsFixture } from '../nats-fixture.js';
import type { FaultPoint } from './fault-point.js';
import { pointText } from './point-text.js';
import type { Trial } from './report.js';

const REMIND_EVERY_MS = 15_000;

/** @internal */
export class Progress {
  readonly #print: (line: string) => void;
  #total = 0;
  #done = 0;

  constructor(print = (line: string): void => void process.stderr.write(`lockstep: ${line}\n`)) {
    this.#print = print;
  }

  /** From now on the lines count to this number of points. */
  plan(total: number): void {
    this.#total = total;
  }

  /** Says from time to time what a trial waits for, until the result is disposed. */
  watch(point: FaultPoint | null, { parts, armed }: NatsFixture): Disposable {
    const remind = (): void => {
      const waiting =
        parts.patience.waiting ??
        `for ${typeof armed?.busyWith === 'string' ? 'its fault' : "the test's own code"}`;
      const after = duration(Date.now() - parts.faults.zeroMs, 0);
      this.#say(parts.traffic.redactor.redact(`after ${after}, ${nameOf(point)} waits ${waiting}`));
    };
    const timer = setInterval(remind, REMIND_EVERY_MS).unref();
    return { [Symbol.dispose]: () => clearInterval(timer) };
  }

  /**
   * The last attempt at a planned point is over.
   *
   * @param isOutOfReach  no trial can make its situation, which the result names as not tested
   */
  decided(trial: Trial, isOutOfReach: boolean): void {
    const role = `${++this.#done} of ${this.#total}`;
    if (!isOutOfReach) return this.ended(trial, role);
    this.#say(`${role}: ${nameOf(trial.point)} is left out: ${trial.observed!}`);
  }

  /** @param role  begins the line, as in `repeat` */
  ended({ point, outcome, elapsedMs }: Trial, role: string): void {
    this.#say(`${role}: ${nameOf(point)} ${outcome} in ${duration(elapsedMs)}`);
  }

  missed({ point, observed }: Trial): void {
    this.#say(`${nameOf(point)} is tried again: ${observed!}`);
  }

  #say(line: string): void {
    this.#print(
      line
        .split(/\n(?: +\| )?/)
        .map(printable)
        .join(' | '),
    );
  }
}

function nameOf(point: FaultPoint | null): string {
  return point === null ? 'the test' : pointText(point);
}
