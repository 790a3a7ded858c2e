/**
 * How long servers of a version need to recover from a fault. A run waits for these times and
 * prints them, so that slow recovery by design does not count as a stall. Upstream: stream.go
 * (sourceHealthCheckInterval, calculateRetryBackoff), raft.go (election time-outs).
 */
import { isAtLeast } from './version.js';

export interface Budget {
  /** Least and most time until a mirror notices that its consumer is lost. */
  readonly lostConsumerMs: readonly [number, number];
  /** Least and most time of one election attempt after a leader was killed. */
  readonly electionMs: readonly [number, number];
  /** Longest time until the first message after a kill. */
  readonly firstMessageMs: number;
}

/** Before 2.10, a mirror checked once a second and gave up after three checks. */
const OLD: Budget = {
  lostConsumerMs: [3_000, 4_000],
  electionMs: [4_000, 9_000],
  firstMessageMs: 45_000,
};
const TODAY: Budget = { ...OLD, lostConsumerMs: [10_000, 20_000] };

/** @param version  `2.15.2` */
export function budgetOf(version: string): Budget {
  return isAtLeast(version, [2, 10]) ? TODAY : OLD;
}

export function budgetText(version: string): string {
  const { lostConsumerMs, electionMs, firstMessageMs } = budgetOf(version);
  const seconds = ([least, most]: readonly [number, number]): string =>
    `${least / 1_000} to ${most / 1_000} s`;
  return (
    `a lost consumer is noticed in ${seconds(lostConsumerMs)}, an election round takes ` +
    `${seconds(electionMs)}, the first message after a kill up to ${firstMessageMs / 1_000} s`
  );
}
