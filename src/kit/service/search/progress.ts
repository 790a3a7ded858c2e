/** The lines by which a search can be watched: one for each trial, and some during a long one. */
import { toErrorData } from '../../../base/errors.js';
import { duration, printable } from '../../../base/text.js';
import type { NatsFixture } from '../nats-fixture.js';
import type { FaultPoint } from './fault-point.js';
import { labelAmong } from './point-text.js';
import type { Trial } from './report.js';
import type { TrialRun } from './trial.js';

const REMIND_EVERY_MS = 15_000;

/** @internal */
export class Progress {
  readonly #print: (line: string) => void;
  readonly #misses = new Set<string>();
  #planned: readonly FaultPoint[] = [];
  #done = 0;

  constructor(print = (line: string): void => void process.stderr.write(`lockstep: ${line}\n`)) {
    this.#print = print;
  }

  /** From now on the lines count the trials of these points. */
  plan(points: readonly FaultPoint[]): void {
    this.#planned = points;
  }

  /** Says from time to time what a trial waits for, until the result is disposed. */
  watch(point: FaultPoint | null, { parts, armed }: NatsFixture): Disposable {
    const remind = (): void => {
      const waiting =
        parts.patience.waiting ??
        `for ${typeof armed?.busyWith === 'string' ? 'its fault to end' : "the test's own code"}`;
      const after = duration(Date.now() - parts.faults.zeroMs, 0);
      this.#say(
        parts.traffic.redactor.redact(`after ${after}, ${this.#nameOf(point)} waits ${waiting}`),
      );
    };
    const timer = setInterval(remind, REMIND_EVERY_MS).unref();
    return { [Symbol.dispose]: () => clearInterval(timer) };
  }

  /** The last attempt at a planned point is over. */
  decided(run: TrialRun): void {
    this.ended(run, `${++this.#done} of ${this.#planned.length}`);
  }

  /** @param role  begins the line, as in `repeat` */
  ended({ trial, failure }: TrialRun, role: string): void {
    const { point, outcome, observed, elapsedMs } = trial;
    const head = `${role}: ${this.#nameOf(point)}`;
    const result = `${outcome === 'undecided' ? 'was undecided' : outcome} in ${duration(elapsedMs)}`;
    if (outcome !== 'undecided') return this.#say(`${head} ${result}`);
    if (failure === null) return this.#say(`${head} tested nothing: ${observed!}`);
    const [reason] = failure.timeline.redact(toErrorData(failure.error).message).split('\n', 1);
    this.#say(`${head} ${result}: ${reason!}`);
  }

  missed({ point, observed }: Trial): void {
    const line = `${this.#nameOf(point)} is tried again: ${observed!}`;
    if (!this.#misses.has(line)) this.#say(line);
    this.#misses.add(line);
  }

  #nameOf(point: FaultPoint | null): string {
    return point === null ? 'the test' : labelAmong(point, this.#planned);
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
