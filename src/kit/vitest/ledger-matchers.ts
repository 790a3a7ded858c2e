/** `checkLedger` and `checkFold` as matchers. If a check cannot decide, `not` fails as well. */
import { isDeepStrictEqual, types } from 'node:util';
import type { MatcherResult, MatcherState } from 'vitest';
import type { CheckReport } from '../../base/check-report.js';
import { LockstepError } from '../../base/errors.js';
import { checkFold, type Fold } from '../received/fold.js';
import { refusingHiddenContent } from '../received/hidden-content.js';
import { checkLedger, validateArguments, type Ledger } from '../received/ledger.js';
import type { ReceivedOptions } from '../received/received.js';
import type { StreamMessage } from '../service/messages.js';
import type { Stream } from '../service/stream.js';
import { FOUND_MAX, indented, someOfEach } from './lines.js';
import { awaitable } from './unawaited.js';

export type { Ledger };

export function toMatchLedger(
  this: MatcherState,
  received: unknown,
  ledger: Ledger,
  options: ReceivedOptions = {},
): MatcherResult {
  return match('toMatchLedger', this, async () => {
    validateArguments('toMatchLedger', received, ledger, options);
    return checkLedger(received, ledger, options);
  });
}

export function toMatchFold<State>(
  this: MatcherState,
  state: unknown,
  stream: Stream | readonly StreamMessage[],
  fold: Fold<State, StreamMessage>,
  from: State,
): MatcherResult {
  const testers = [...this.customTesters, bufferEquality, this.utils.iterableEquality];
  const toEqual = (one: unknown, other: unknown): boolean => this.equals(one, other, testers);
  // The user's own testers may read what `toEqual` cannot.
  const equals = this.customTesters.length > 0 ? toEqual : refusingHiddenContent(toEqual);
  return match('toMatchFold', this, () => checkFold(state, stream, fold, from, { equals }));
}

/** vitest's own equality does not read the bytes of an ArrayBuffer or a DataView. */
function bufferEquality(one: unknown, other: unknown): boolean | undefined {
  const hasBytes = (value: unknown): boolean =>
    types.isAnyArrayBuffer(value) || types.isDataView(value);
  return hasBytes(one) && hasBytes(other) ? isDeepStrictEqual(one, other) : undefined;
}

function match(
  name: string,
  { task }: MatcherState,
  check: () => Promise<CheckReport>,
): MatcherResult {
  const text = (head: string, lines: readonly string[]): string =>
    [`${name}: ${head}`, ...indented(someOfEach(lines, FOUND_MAX - 1))].join('\n');
  const result = check().then(({ verdict, lines }) => {
    if (verdict === 'unknown') throw new LockstepError('undecided', text('cannot decide', lines));
    const pass = verdict === 'ok';
    const head = pass ? 'expected a difference, but found none' : `failed: ${lines[0]!}`;
    return { pass, message: () => text(head, lines.slice(1)) };
  });
  return awaitable(name, task, result);
}
