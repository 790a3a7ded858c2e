/** The histories that tests record, so that the report of a failed test shows their operations. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { minOf } from '../../base/collections.js';
import type { TimedEvent } from '../../run/events.js';
import { isAnswered, type Operation } from '../history/operation.js';
import { Recorder, type RecordedHistory, type RecorderOptions } from '../history/recorder.js';
import { textOfCall, type HistoryReport } from '../history/report.js';

interface Recorded {
  readonly history: RecordedHistory;
  /** The violations that matchers found. */
  readonly wrong: HistoryReport[];
}

/** A wrong answer. Whatever caused it happened between these times. */
export interface WrongAnswer {
  readonly fromMs: number;
  readonly toMs: number;
  readonly text: string;
}

/** The histories of one test. Times are milliseconds since its beginning. */
export class Histories implements Disposable {
  static readonly #open = new Set<Histories>();
  static readonly #ofTrial = new AsyncLocalStorage<Histories>();
  readonly #zeroMs: number;
  readonly #recorded: Recorded[] = [];

  /** @param zeroMs  when the test began, in milliseconds since 1970 */
  constructor(zeroMs: number) {
    this.#zeroMs = zeroMs;
    Histories.#open.add(this);
  }

  /**
   * Starts a history on the clock of the running test, which its faults use too. Tests that run at
   * the same time cannot be told apart here, so none of them gets the history.
   */
  static record(options: RecorderOptions): RecordedHistory {
    const ofTrial = Histories.#ofTrial.getStore();
    const [test, ...others] = ofTrial === undefined ? Histories.#open : [ofTrial];
    if (test === undefined || others.length > 0) return new Recorder(options);
    const history = new Recorder(options, onSteadyClock(test.#zeroMs));
    test.#recorded.push({ history, wrong: [] });
    return history;
  }

  static checked(history: unknown, report: HistoryReport): void {
    if (report.wrong === undefined) return;
    for (const test of Histories.#open) {
      test.#recorded.find((each) => each.history === history)?.wrong.push(report);
    }
  }

  /** The histories that the trial records are these, whatever runs beside it. */
  during<T>(trial: () => T): T {
    return Histories.#ofTrial.run(this, trial);
  }

  events(): TimedEvent[] {
    return this.#recorded.flatMap(({ history, wrong }) => {
      // No two calls of a recorder have the same time.
      const wrongAt = new Set(wrong.map((report) => report.wrong?.invoked));
      const excluding = wrong.flatMap(({ excludedBy = [] }) => excludedBy);
      const excludingAt = new Set(excluding.map(({ invoked }) => invoked));
      return history.operations.map((operation) =>
        eventOf(operation, wrongAt.has(operation.invoked), excludingAt.has(operation.invoked)),
      );
    });
  }

  wrongAnswers(): WrongAnswer[] {
    return this.#recorded.flatMap(({ wrong: reports }) =>
      reports.map(({ wrong, excludedBy = [], lines }) => {
        const toMs = wrong!.returned ?? wrong!.invoked;
        const fromMs = excludedBy
          .map(({ invoked, returned }) => returned ?? invoked)
          .reduce((last, ms) => (ms <= toMs ? Math.max(last, ms) : last), 0);
        return { fromMs, toMs, text: lines[0]! };
      }),
    );
  }

  [Symbol.dispose](): void {
    Histories.#open.delete(this);
  }
}

/** A pause between the readings of the two clocks makes the result late, so the earliest one counts. */
function onSteadyClock(ms: number): number {
  return minOf(Array.from({ length: 3 }, () => ms - Date.now() + performance.now()));
}

function eventOf(operation: Operation, isWrong: boolean, excludesWrong: boolean): TimedEvent {
  const { key, invoked, returned } = operation;
  const call = { at: 0, operation, invoked, returned: returned ?? Infinity };
  const tookMs = isAnswered(call) ? call.returned - invoked : null;
  const about = { key, text: textOfCall(call), tookMs, isWrong, excludesWrong };
  return { atMs: invoked, body: { kind: 'operation', ...about } };
}

/** Records the calls of clients in this process. In a test with `nats`, times count from its start. */
export function recordHistory(options: RecorderOptions = {}): RecordedHistory {
  return Histories.record(options);
}
