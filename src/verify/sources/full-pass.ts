/** `--depth full`: reads the target once, and hands each copy to the merge of its source. */
import { sumOf } from '../../base/collections.js';
import { counted } from '../../base/text.js';
import { nanosecondsOf } from '../../nats/jetstream/descriptions.js';
import { closeAll } from '../../nats/jetstream/stream-reader.js';
import { headerOf } from '../record-compare.js';
import type { VerifyTools } from '../request.js';
import { changeBetween } from '../resolve-streams.js';
import { leastHeld } from '../scope.js';
import { checkAcrossSources } from './across-sources.js';
import type { SourceCheck } from './source-check.js';
import { routerOf } from './source-config.js';
import { parseSourceHeader } from './source-header.js';
import { SourceMerge } from './source-merge.js';
import type { Target } from './target.js';

/** What the readers of all sources together may have received and not yet compared. */
const BUFFER_BYTES = 64 * 1024 * 1024;
/** Absent messages beyond these numbers are reported as unknown. */
const CAPACITY = { messages: 500_000, ids: 200_000 };

/** Errors: timeout and originRefused of the target; interrupted. */
export async function compareInFull(
  target: Target,
  checks: readonly SourceCheck[],
  { progress }: VerifyTools,
): Promise<void> {
  const capacity = { ...CAPACITY };
  const merges = checks.map(
    (check) => new SourceMerge(check, capacity, BUFFER_BYTES / checks.length),
  );
  try {
    const count = await readTarget(target, merges, progress);
    await target.refresh();
    const { last_seq, last_ts } = target.start.state;
    const end = { seq: last_seq + 1, timestamp: nanosecondsOf(last_ts), removed: last_seq - count };
    const failure = failureOf(target, count);
    for (const check of checks) check.failure ??= failure;
    for (const merge of merges) await merge.check.attempt(() => merge.readTail(end));
    const active = merges.filter(({ check }) => check.isActive);
    await checkAcrossSources(
      target,
      active.map(({ absences }) => absences),
      end,
      capacity,
    );
    for (const merge of active) merge.finish();
  } finally {
    await closeAll(merges);
  }
}

/** Returns how many messages the target delivered. */
async function readTarget(
  target: Target,
  merges: readonly SourceMerge[],
  progress: VerifyTools['progress'],
): Promise<number> {
  const {
    allowsRollup,
    state: { first_seq, last_seq: to },
  } = target.start;
  const from = Math.max(1, first_seq);
  const route = routerOf(merges, ({ check }) => check.source);
  let count = 0;
  let next = from;
  for await (const batch of target.read({ first: from, last: to }, false)) {
    for (const copy of batch) {
      const { seq, timestamp, headers } = copy;
      next = seq + 1;
      if (count++ === 0)
        target.isRolledUp = allowsRollup && headerOf(headers, 'Nats-Rollup') === 'all';
      const header = parseSourceHeader(headers);
      if (header === null) continue;
      const merge = route(header);
      if (merge === null) {
        for (const each of merges) {
          if (each.check.source.index === header.index) each.takeUnderOldRules(copy, header);
        }
        continue;
      }
      const position = { seq, timestamp, removed: seq - count };
      if (!merge.check.isActive || merge.tryTake(copy, header, position)) continue;
      await merge.check.attempt(() => merge.take(copy, header, position));
    }
    const differences = sumOf(merges, ({ check }) => check.comparison.differences.total);
    progress({ next: Math.min(next, to), from, to, differences, ...target.readOptions.load });
  }
  return count;
}

/** Why the reading of the target proves nothing; null: it stands. */
function failureOf({ start, facts }: Target, count: number): string | null {
  const change = changeBetween({ origin: start, mirror: start }, { origin: facts, mirror: facts });
  if (change !== null) return change;
  // In a work queue, that is the normal course of things.
  if (count > 0 || start.state.messages === 0 || start.retention !== 'limits') return null;
  const held = leastHeld(facts, { first: 1, last: start.state.last_seq });
  return held > 0
    ? `${start.name} counts ${counted(held, 'message')} and delivers none`
    : 'every message was removed before it could be read';
}
