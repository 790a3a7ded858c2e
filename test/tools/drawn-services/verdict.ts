/** Reads the answer of a search from its report. The service's label plays no part in that. */
import { LockstepError, toErrorData } from '../../../src/base/errors.js';
import { SearchError, type SearchReport } from '../../../src/index.js';
import type { DrawnService } from './description.js';

/**
 * `found`: the search failed the service under a fault, or named a stall after one. `faultless`: the
 * test failed without a fault. `harness`: the search itself failed.
 */
export type Verdict = 'found' | 'passed' | 'undecided' | 'faultless' | 'harness';

export interface Answer {
  readonly verdict: Verdict;
  /** The fault that found it; null: none. */
  readonly fault: string | null;
  /** The version of nats-server; null: the search has no report. */
  readonly server: string | null;
  /** What a user would read. */
  readonly text: string;
}

export async function answerOf(search: Promise<SearchReport>): Promise<Answer> {
  try {
    const { server, lines } = await search;
    return { verdict: 'passed', fault: null, server: server.version, text: lines.join('\n') };
  } catch (error) {
    const { message: text } = toErrorData(error);
    if (!(error instanceof SearchError)) return harnessFault(text);
    return { ...judge(error), server: error.report.server.version, text };
  }
}

export function harnessFault(text: string): Answer {
  return { verdict: 'harness', fault: null, server: null, text };
}

export function isRight({ bug }: DrawnService, { verdict }: Pick<Answer, 'verdict'>): boolean {
  return verdict === (bug === null ? 'passed' : 'found');
}

function judge({ report, cause }: SearchError): Pick<Answer, 'verdict' | 'fault'> {
  const code = cause instanceof LockstepError ? cause.code : null;
  if (code === 'harness') return { verdict: 'harness', fault: null };
  const fault = report.failure?.point?.fault ?? null;
  if (report.verdict === 'violated')
    return { verdict: fault === null ? 'faultless' : 'found', fault };
  const hasTimedOut = code === 'timeout' && report.trials.at(-1)?.reached === true;
  const stall = hasTimedOut ? fault : null;
  return { verdict: stall === null ? 'undecided' : 'found', fault: stall };
}
