/**
 * Removes events, faults and message faults, by delta debugging (Zeller and Hildebrandt,
 * Simplifying and Isolating Failure-Inducing Input, 2002). Chunks of events are left out: first all
 * events, then halves, quarters and so on down to single events, until no single event can go. If
 * only a few chunks of a healed run are to be tried, each is tried under several seeds: a run that
 * failed by the timing of a few messages seldom fails again at the same time, but often at another.
 */
import type { MessageFault } from '../../scenario/sim-block.js';
import type { FaultText, Scenario } from '../../scenario/schema.js';
import type { Attempt } from './shrinking.js';

/** The fewest candidates for each chunk size: the fewer chunks, the more seeds for each. */
const TRIES_MIN = 24;

export function faultsIn({ faults }: Scenario): readonly FaultText[] {
  return faults ?? [];
}

export function messageFaultsIn({ sim }: Scenario): readonly MessageFault[] {
  return sim?.fates ?? [];
}

export function withFaults(of: Scenario, faults: readonly FaultText[]): Scenario {
  const isSame = faults.length === 0 && faultsIn(of).length === 0;
  return isSame ? of : { ...of, faults: [...faults] };
}

export function withMessageFaults(of: Scenario, fates: readonly MessageFault[]): Scenario {
  const { fates: _fates, ...sim } = of.sim ?? {};
  if (fates.length > 0) return { ...of, sim: { ...sim, fates: [...fates] } };
  return of.sim === undefined ? of : { ...of, sim };
}

/** Whether the run is healed, and only then must make progress. */
export function isHealed({ sim }: Scenario): boolean {
  return sim?.healAfter !== undefined;
}

/** The number of events of a run: faults and message faults. */
export function eventsOf(of: Scenario): number {
  return faultsIn(of).length + messageFaultsIn(of).length;
}

/**
 * Tries without any message faults, then without any faults: many failures need only one kind, or
 * none.
 */
export async function noneOfAKind(
  current: () => Scenario,
  attempt: Attempt<Scenario>,
): Promise<void> {
  await attempt(withMessageFaults(current(), []));
  await attempt(withFaults(current(), []));
}

/** Tries the same cluster and events with other draws (delays, writes, time-outs). */
export async function underSeeds(
  of: Scenario,
  seeds: number,
  attempt: Attempt<Scenario>,
): Promise<boolean> {
  for (let nth = 0; nth < seeds; nth++) {
    if (await attempt(nth === 0 ? of : { ...of, seed: Number(of.seed ?? 1) + nth })) return true;
  }
  return false;
}

/** @param current  returns the current scenario; a candidate that fails replaces it */
export async function fewestEvents(
  current: () => Scenario,
  attempt: Attempt<Scenario>,
): Promise<void> {
  let size = eventsOf(current());
  while (size >= 1) {
    const removed = await withoutChunks(current, attempt, size);
    if (size === 1 && !removed) return;
    size = Math.max(1, Math.min(Math.floor(size / 2), eventsOf(current())));
  }
}

/** From the last chunk to the first: late events are the least likely to matter. */
async function withoutChunks(
  current: () => Scenario,
  attempt: Attempt<Scenario>,
  size: number,
): Promise<boolean> {
  let removed = false;
  for (let end = eventsOf(current()); end > 0; end -= size) {
    const less = withoutEvents(current(), end - size, end);
    const chunks = Math.ceil(eventsOf(current()) / size);
    const seeds = isHealed(less) ? Math.max(1, Math.floor(TRIES_MIN / chunks)) : 1;
    if (await underSeeds(less, seeds, attempt)) removed = true;
  }
  return removed;
}

/** Events are numbered faults first, then message faults. */
function withoutEvents(of: Scenario, start: number, end: number): Scenario {
  const stays = (at: number): boolean => at < start || at >= end;
  const faults = faultsIn(of).filter((_, at) => stays(at));
  const fates = messageFaultsIn(of).filter((_, at) => stays(faultsIn(of).length + at));
  return withMessageFaults(withFaults(of, faults), fates);
}
