/** The histories that tests record, so that the report of a failed test shows their operations. */
import { recordHistory as record, type RecorderOptions } from '../history/recorder.js';
import type { RecordedHistory } from '../history/recorder.js';
import { isAnswered, type Operation } from '../history/operation.js';
import { textOfCall, type HistoryReport } from '../history/report.js';
import type { TimedEvent } from '../service/fault-log.js';

interface Recorded {
  readonly history: RecordedHistory;
  /** The zero of its clock, in milliseconds since 1970. */
  readonly zeroMs: number;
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
  readonly #zeroMs: number;
  readonly #recorded: Recorded[] = [];

  /** @param zeroMs  when the test began, in milliseconds since 1970 */
  constructor(zeroMs: number) {
    this.#zeroMs = zeroMs;
    Histories.#open.add(this);
  }

  /** Tests that run at the same time cannot be told apart here: none of them gets the history. */
  static add(recorded: Recorded): void {
    const [test, ...others] = Histories.#open;
    if (test !== undefined && others.length === 0) test.#recorded.push(recorded);
  }

  static checked(history: unknown, report: HistoryReport): void {
    if (report.wrong === undefined) return;
    for (const test of Histories.#open) {
      test.#recorded.find((each) => each.history === history)?.wrong.push(report);
    }
  }

  events(): TimedEvent[] {
    return this.#recorded.flatMap(({ history, zeroMs, wrong }) => {
      const wrongAt = new Set(wrong.map((report) => report.wrong?.invoked));
      return history.operations.map((operation) =>
        eventOf(operation, zeroMs - this.#zeroMs, wrongAt.has(operation.invoked)),
      );
    });
  }

  wrongAnswers(): WrongAnswer[] {
    return this.#recorded.flatMap(({ zeroMs, wrong: reports }) =>
      reports.map(({ wrong, excludedBy = [], lines }) => {
        const shiftMs = zeroMs - this.#zeroMs;
        const toMs = wrong!.returned ?? wrong!.invoked;
        const before = excludedBy.map(({ invoked, returned }) => returned ?? invoked);
        const fromMs = Math.max(0, ...before.filter((ms) => ms <= toMs));
        return { fromMs: fromMs + shiftMs, toMs: toMs + shiftMs, text: lines[0]! };
      }),
    );
  }

  [Symbol.dispose](): void {
    Histories.#open.delete(this);
  }
}

function eventOf(operation: Operation, shiftMs: number, isWrong: boolean): TimedEvent {
  const { key, invoked, returned } = operation;
  const call = { at: 0, operation, invoked, returned: returned ?? Infinity };
  const tookMs = isAnswered(call) ? call.returned - invoked : null;
  const about = { key, text: textOfCall(call), tookMs, isWrong };
  return { atMs: invoked + shiftMs, body: { kind: 'operation', ...about } };
}

/** Records the clients of one process, by its clock. */
export function recordHistory(options: RecorderOptions = {}): RecordedHistory {
  const history = record(options);
  Histories.add({ history, zeroMs: Date.now(), wrong: [] });
  return history;
}
