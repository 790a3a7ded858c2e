/**
 * Matchers for the result of a run, or for a cluster, which is first run to its end and checked.
 * A failure lists the problems, the reasons for the verdict, the driver, the seed and the command
 * to repeat the run. If something was not checked, the matcher fails with `not` as well.
 */
import { expect, type MatcherResult, type MatcherState } from 'vitest';
import { LockstepError } from '../../base/errors.js';
import { Cluster } from '../cluster/cluster.js';
import { eventLines } from './evidence.js';
import { awaitable } from './unawaited.js';
import { atMost, indented } from './lines.js';
import { toMatchFold, toMatchLedger, type Ledger } from './ledger-matchers.js';
import { printable } from '../../base/text.js';
import type { PlayResult } from '../../run/run.js';
import type { Fold } from '../received/fold.js';
import type { StreamMessage } from '../service/messages.js';
import type { Stream } from '../service/stream.js';
import type { ReceivedOptions } from '../received/received.js';
import {
  checkInvariants,
  checkElections,
  checkRecovery,
  checkNothingLost,
  checkMirror,
  checkHeld,
  checkSkipBatches,
  type RunCheck,
  type Elected,
} from './run-checks.js';
import { explain } from '../../base/decision.js';

/**
 * A cluster is checked first, so its matchers return promises. The type states this, so that the
 * lint rule on floating promises finds a matcher without `await`.
 */
type MatcherReturn<T> = T extends Cluster ? Promise<void> : undefined;

declare module 'vitest' {
  // The shape of vitest's own declaration, which it is merged with.
  // oxlint-disable-next-line typescript/no-explicit-any
  interface Matchers<T = any> {
    /** The verdict is `held`: nothing lost, no stall, and everything that was required happened. */
    toHaveHeld: () => MatcherReturn<T>;
    /**
     * No Raft property was broken, as far as the driver observes them; sim observes all of them.
     */
    toHoldRaftInvariants: () => MatcherReturn<T>;
    /** Every living replica holds every delivered message, and no restart lost data. */
    toHaveLostNothing: () => MatcherReturn<T>;
    /** Every living replica equals the origin: content, order, gaps and last sequence. */
    toMirrorExactly: () => MatcherReturn<T>;
    /**
     * Neither the longest stall nor the recovery from any fault, until all had caught up, takes
     * longer.
     */
    toRecoverWithin: (duration: string) => MatcherReturn<T>;
    /**
     * Which members were elected and how often. Without an argument: there is a leader at the end.
     */
    toHaveElected: (expected?: Elected) => MatcherReturn<T>;
    /** The leaders proposed skips, and no accepted batch had more than `atMost` commands. */
    toSkipInBatches: (limit: { readonly atMost: number }) => MatcherReturn<T>;
    /**
     * The received messages equal the delivered ones, each once and in order. Compares `{ seq | id,
     * body }[]` with a stream of `nats`, a cluster's ledger or a list of published messages.
     */
    toMatchLedger: (ledger: Ledger, options?: ReceivedOptions) => Promise<void>;
    /**
     * A service's state equals the result of folding the messages of a stream, each counted once:
     * `expect(totals).toMatchFold(orders, (totals, order) => …, {})`, as with `reduce`.
     */
    toMatchFold: <State>(
      stream: Stream | readonly StreamMessage[],
      fold: Fold<State, StreamMessage>,
      from: State,
    ) => Promise<void>;
  }
}

/** Lines for what a matcher found, and for other reasons of the verdict. */
const AGAINST_MAX = 6;
const OTHERS_MAX = 3;

type Question<A extends unknown[]> = (result: PlayResult, ...asked: A) => RunCheck;

function matcher<A extends unknown[]>(name: string, question: Question<A>) {
  return function (this: MatcherState, received: unknown, ...asked: A): MatcherResult {
    if (received instanceof Cluster) {
      const judged = received.verify().then(async (result) => {
        const found = question(result, ...asked);
        const kept =
          found.decision.outcome === 'passed' ? [] : await eventLines(received, this.task);
        return answer(name, result, found, kept);
      });
      return awaitable(name, this.task, judged);
    }
    if (!isResult(received)) {
      throw new TypeError(`${name} takes the result of a run, or a cluster`);
    }
    return answer(name, received, question(received, ...asked));
  };
}

function answer(
  name: string,
  result: PlayResult,
  found: RunCheck,
  kept: readonly string[] = [],
): Awaited<MatcherResult> {
  const text = (how: string, lines: readonly string[]): string =>
    [`${name}: ${how}`, ...linesOf(result, lines), ...kept].join('\n');
  const { decision, describe } = found;
  if (decision.outcome === 'failed') {
    return { pass: false, message: () => text('failed', explain(decision, describe)) };
  }
  // Thrown, so that the matcher also fails with `not`: the answer is unknown.
  if (decision.outcome === 'undecided') {
    throw new LockstepError('undecided', text('cannot decide', explain(decision, describe)));
  }
  return { pass: true, message: () => text('it does', []) };
}

function linesOf({ summary, reasons }: PlayResult, against: readonly string[]): string[] {
  const { driver, seed, verdict, replay } = summary;
  const others = reasons
    .map((reason) => `${reason.verdict}: ${reason.text}`)
    .filter((text) => !against.includes(text));
  return [
    ...indented(atMost(against, AGAINST_MAX)),
    `on ${driver}, seed ${seed}: ${verdict}`,
    ...indented(atMost(others, OTHERS_MAX)),
    ...(replay === '' ? [] : [`replay: ${printable(replay)}`]),
  ];
}

function isResult(received: unknown): received is PlayResult {
  const known: readonly (keyof PlayResult)[] = ['summary', 'reasons', 'differences', 'timeline'];
  return typeof received === 'object' && received !== null && known.every((key) => key in received);
}

expect.extend({
  toHaveHeld: matcher('toHaveHeld', checkHeld),
  toHoldRaftInvariants: matcher('toHoldRaftInvariants', checkInvariants),
  toHaveLostNothing: matcher('toHaveLostNothing', checkNothingLost),
  toMirrorExactly: matcher('toMirrorExactly', checkMirror),
  toRecoverWithin: matcher('toRecoverWithin', checkRecovery),
  toHaveElected: matcher('toHaveElected', checkElections),
  toSkipInBatches: matcher('toSkipInBatches', checkSkipBatches),
  toMatchLedger,
  toMatchFold,
});
