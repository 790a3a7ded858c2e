/** Runs a plan and keeps what a benchmark reads off it: when how much was mirrored, by whom. */
import { maxOf } from '../base/collections.js';
import type { Hasher } from '../base/hasher.js';
import type { Slot } from '../base/member.js';
import type { ClusterEvent, Driver, KeptJournals, RunningCluster } from '../run/driver.js';
import { play, type PlayResult } from '../run/play.js';
import type { Plan } from '../scenario/types.js';
import type { Problem } from './types.js';

/** The number of messages that a replica held at a time. */
export interface Mark {
  readonly slot: Slot;
  readonly atMs: number;
  readonly messages: number;
}

/** Times are milliseconds of the driver's clock. */
export interface Played {
  readonly result: PlayResult;
  readonly problem: Problem | null;
  /** When the first message came to exist; null: none did. */
  readonly zeroMs: number | null;
  /** When the last fault was installed, and when its own time was over; null: it was not. */
  readonly fault: { readonly installedMs: number | null; readonly healedMs: number | null };
  readonly marks: readonly Mark[];
  /** Times of single commits in their leader. */
  readonly commitsMs: readonly number[];
}

export interface Playing {
  readonly driver: Driver;
  readonly hasher: Hasher;
  readonly signal: AbortSignal;
  /** Default: in memory. */
  readonly journals?: KeptJournals | undefined;
}

export async function played(plan: Plan, options: Playing): Promise<Played> {
  let firstDeliveryMs: number | null = null;
  const fault: { installedMs: number | null; healedMs: number | null } = {
    installedMs: null,
    healedMs: null,
  };
  const marks: Mark[] = [];
  const commits = new Map<number, number>();
  const onEvent = (event: ClusterEvent): void => {
    if (event.kind === 'firstDelivery') firstDeliveryMs ??= event.atMs;
    if (event.kind === 'fault' && event.state === 'installed') fault.installedMs = event.atMs;
    if (event.kind === 'fault' && event.state === 'healed') fault.healedMs = event.atMs;
    if (event.kind !== 'progress') return;
    const { slot, atMs, messages, commitMs } = event;
    marks.push({ slot, atMs, messages });
    // A mark may be reported twice.
    if (commitMs !== undefined) commits.set(atMs, commitMs);
  };
  let cluster: RunningCluster | undefined;
  const driver: Driver = {
    ...options.driver,
    start: async (...asked) => (cluster = await options.driver.start(...asked)),
  };
  const result = await play(plan, { ...options, driver, replay: '', onEvent });
  const problem = problemOf(result);
  const zeroMs = cluster?.firstPublishMs ?? firstDeliveryMs;
  return { result, problem, zeroMs, fault, marks, commitsMs: [...commits.values()] };
}

/** Null: the run held. */
export function problemOf({ summary, reasons }: PlayResult): Problem | null {
  if (summary.verdict === 'held') return null;
  return { verdict: summary.verdict, text: reasons.map(({ text }) => text).join('; ') };
}

/** From the first message until every living replica held `messages`; null: one never did. */
export function mirroredInMs(
  { result, zeroMs, marks }: Played,
  messages = result.summary.origin.messages,
): number | null {
  const whole = new Map<Slot, number>();
  for (const { slot, atMs, messages: held } of marks) {
    if (held >= messages && !whole.has(slot)) whole.set(slot, atMs);
  }
  const isWhole = result.summary.replicas.every(({ id }) => whole.has(id));
  if (zeroMs === null || whole.size === 0 || !isWhole) return null;
  return maxOf(whole.values()) - zeroMs;
}
