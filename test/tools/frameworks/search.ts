/** Runs the search on a set-up once, and reads its answer. */
import { AssertionError } from 'node:assert';
import { availableParallelism, loadavg } from 'node:os';
import { LockstepError } from '../../../src/base/errors.js';
import { SearchError, searchFaults, type SearchReport } from '../../../src/index.js';
import type { ServiceFault } from '../../../src/kit/service/search/fault-point.js';
import type { SetUp } from './set-ups.js';

export interface Run {
  readonly answer: SetUp['expected'] | 'undecided' | 'fails otherwise';
  /** The fault that decided it; null: none. */
  readonly fault: ServiceFault | null;
  /** How many fault points passed. */
  readonly points: number;
  /** The slowest recovery at those points; null: none was seen. */
  readonly slowest: { readonly fault: ServiceFault; readonly ms: number } | null;
  readonly elapsedMs: number;
  readonly server: string;
  /** The machine's load average over the last five minutes of the run. */
  readonly load: number;
  readonly cores: number;
  /** What a user would read. */
  readonly text: string;
}

export interface Place {
  readonly cwd: string;
  readonly outDir: string;
  readonly signal: AbortSignal;
}

export const CONCURRENCY = 4;

/** Errors: usage; harness; interrupted. */
export async function search({ name, test, settings }: SetUp, place: Place): Promise<Run> {
  const { cwd, outDir, signal } = place;
  const fromMs = performance.now();
  const onProgress = (line: string): void => console.error(`${name}: ${line}`);
  const options = { concurrency: CONCURRENCY, name, outDir, signal, onProgress };
  const { report, cause } = await searchFaults(
    ({ nats }) => test({ nats, cwd, SETTINGS: settings }),
    options,
  ).then(
    (report) => ({ report, cause: null }),
    (error: unknown) => {
      if (error instanceof SearchError) return error;
      throw error;
    },
  );
  if (cause instanceof LockstepError && cause.code === 'harness') throw cause;
  const passed = report.trials.filter(({ reached, outcome }) => reached && outcome === 'passed');
  const recoveries = passed.flatMap(({ point, recoveryMs: ms }) =>
    point === null || ms === null ? [] : [{ fault: point.fault, ms }],
  );
  return {
    answer: answerOf(report, cause),
    fault: report.failure?.point?.fault ?? null,
    points: passed.length,
    slowest: recoveries.sort((a, b) => b.ms - a.ms)[0] ?? null,
    elapsedMs: performance.now() - fromMs,
    server: report.server.version,
    load: loadavg()[1]!,
    cores: availableParallelism(),
    text: report.lines.join('\n'),
  };
}

export function isExpected({ expected, under }: SetUp, { answer, fault }: Run): boolean {
  return answer === expected && (under === undefined || under.includes(fault!));
}

function answerOf({ verdict, failure, trials }: SearchReport, cause: unknown): Run['answer'] {
  if (verdict === 'ok') return 'passes';
  if (failure === null) return 'undecided';
  if (failure.point === null) return 'fails otherwise';
  if (trials.at(-1)?.reached !== true) return 'undecided';
  if (verdict === 'violated') return isLoss(cause) ? 'loses' : 'fails otherwise';
  return cause instanceof LockstepError && cause.code === 'timeout' ? 'hangs' : 'undecided';
}

/** The test's comparison failed, or `settled()` named a message that was dropped. */
function isLoss(cause: unknown): boolean {
  if (cause instanceof AssertionError) {
    const [found, sent] = [cause.actual, cause.expected] as [string[], string[]];
    return sent.some((id) => !found.includes(id));
  }
  return cause instanceof LockstepError && cause.message.includes('given up');
}
