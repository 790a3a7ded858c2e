/**
 * A delete marker is a rollup, and counts toward the limit of its subject. So in a mirror it can replace
 * what the origin has removed, and anything on a subject that merges several. One that was not read can be on any subject.
 */
import { getOrInsert, minOf } from '../base/collections.js';
import { appliedFromMs, type LimitPeriod } from './limits.js';
import type { History, Placed } from './losses.js';
import type { Clues } from './unknown-entries.js';

type Mirror = History &
  Pick<Clues, 'markers'> & { readonly origin: { readonly hasMarkers: boolean } | null };

/** @param entries  in rising order of sequence */
export function withCopiedMarkers(mirror: Mirror, entries: readonly Placed[]): History {
  const { origin, periods, markers, releasedMs } = mirror;
  const replacing = periods.filter((period) => successorsNeeded(period) < Infinity);
  if (origin?.hasMarkers !== true || replacing.length === 0) return mirror;
  /** By subject, and under null for any: the times of the later entries, the nearest last. */
  const laterMs = new Map<string | null, number[]>();
  /** The same for the next marker. */
  const nextMs = new Map<string | null, number>();
  const fullMs = (subject: string | null, period: LimitPeriod): number => {
    const own = successorsNeeded(period) - (laterMs.get(null)?.length ?? 0);
    return subject === null || own <= 0 ? 0 : (laterMs.get(subject)?.at(-own) ?? Infinity);
  };
  const merged = mergedSubjects(entries);
  const replacedMs = new Map<number, number>();
  for (const { seq, subject, message, sentMs } of entries.toReversed()) {
    const markedMs = minOf([null, subject].flatMap((each) => nextMs.get(each) ?? []));
    const dueMs = merged.has(subject) ? markedMs : Math.max(markedMs, origin.removedMs(seq));
    const times = replacing.map((period) =>
      appliedFromMs(period, Math.max(dueMs, fullMs(subject, period))),
    );
    replacedMs.set(seq, minOf(times));
    const on = subject ?? markers?.get(seq)?.subject ?? null;
    getOrInsert(laterMs, on, () => []).push(sentMs);
    if (message === null) nextMs.set(on, sentMs);
  }
  return {
    ...mirror,
    releasedMs: (seq, message) =>
      Math.min(releasedMs(seq, message), replacedMs.get(seq) ?? Infinity),
  };
}

/** Those whose messages were published on several. */
export function mergedSubjects(
  entries: readonly Pick<Placed, 'subject' | 'message'>[],
): Set<string | null> {
  const firsts = new Map<string | null, string>();
  const others = entries.filter(
    ({ subject, message }) =>
      message !== null && getOrInsert(firsts, subject, () => message.subject) !== message.subject,
  );
  return new Set(others.map(({ subject }) => subject));
}

/** How many later entries on its subject replace a message, if one of them is a marker. */
function successorsNeeded({ facts }: LimitPeriod): number {
  if (facts.allowsRollup) return 1;
  return facts.maxPerSubject > 0 ? facts.maxPerSubject : Infinity;
}
