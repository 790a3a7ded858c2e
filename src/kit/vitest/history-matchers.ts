/**
 * Matchers for the history of operations that clients called on a service. An unknown verdict fails
 * with `not` as well, because it is unknown whether the service is correct.
 */
import { expect, type MatcherResult } from 'vitest';
import { LockstepError } from '../../base/errors.js';
import { isObject } from '../../base/json.js';
import { parsePositiveDuration } from '../../base/units.js';
import { checkCounter, type CounterOptions } from '../history/counter.js';
import { checkUniqueIds } from '../history/ids.js';
import type { Limits } from '../history/budget.js';
import type { History } from '../history/operation.js';
import { checkQueue, type QueueOptions } from '../history/queue.js';
import { checkRegister, type RegisterOptions } from '../history/register.js';
import type { HistoryReport } from '../history/report.js';
import { checkSet } from '../history/set.js';
import { refusal } from '../../io/usage-errors.js';
import { Histories } from './histories.js';

/** Options of a check, with a duration instead of its clock. */
export type Timed<O extends Limits> = Omit<O, 'isOver'> & {
  /** Time limit for the check. After it the verdict is unknown. Default 10s. */
  readonly within?: string;
};

declare module 'vitest' {
  // The shape of vitest's own declaration, which it is merged with.
  // oxlint-disable-next-line typescript/no-explicit-any
  interface Matchers<T = any> {
    /** The reads, writes, deletes and compare-and-sets of each key are linearizable. */
    toBeLinearizable: (options?: Timed<RegisterOptions>) => undefined;
    /** Each read of a set returns what was added and not removed, each element once. */
    toBehaveAsSet: (options?: Timed<Limits>) => undefined;
    /** Each read of a counter returns the sum of the additions before it. */
    toBehaveAsCounter: (options?: Timed<CounterOptions>) => undefined;
    /** Each value that was enqueued is dequeued once, in order. */
    toBehaveAsQueue: (options?: QueueOptions) => undefined;
    /** No id was issued twice. */
    toHaveUniqueIds: () => undefined;
  }
}

const WITHIN = '10s';

type Checker<O> = (history: History, options: O) => HistoryReport;

function matcher<O extends object>(name: string, check: Checker<O>) {
  return (received: unknown, options?: O): MatcherResult => {
    const report = check(historyOf(name, received), options ?? ({} as O));
    Histories.checked(received, report);
    const lines = [`${name}: ${HEADS[report.verdict]}`, ...report.lines];
    if (report.verdict === 'unknown') throw new LockstepError('undecided', lines.join('\n'));
    return { pass: report.verdict === 'ok', message: () => lines.join('\n') };
  };
}

const HEADS: Readonly<Record<HistoryReport['verdict'], string>> = {
  ok: 'expected a violation, but found none',
  violated: 'failed',
  unknown: 'cannot decide',
};

function historyOf(name: string, received: unknown): History {
  const operations = isObject(received) ? received['operations'] : received;
  if (Array.isArray(operations)) return received as History;
  throw refusal(name, received, 'a history: recordHistory() or a list of operations');
}

/** Adds a time limit to a check. */
function timed<O extends Limits>(check: Checker<O>): Checker<Timed<O>> {
  return (history, { within = WITHIN, ...options }) => {
    const end = performance.now() + parsePositiveDuration('within', within);
    return check(history, { ...options, isOver: () => performance.now() > end } as unknown as O);
  };
}

expect.extend({
  toBeLinearizable: matcher('toBeLinearizable', timed(checkRegister)),
  toBehaveAsSet: matcher('toBehaveAsSet', timed(checkSet)),
  toBehaveAsCounter: matcher('toBehaveAsCounter', timed(checkCounter)),
  toBehaveAsQueue: matcher('toBehaveAsQueue', checkQueue),
  toHaveUniqueIds: matcher('toHaveUniqueIds', checkUniqueIds),
});
