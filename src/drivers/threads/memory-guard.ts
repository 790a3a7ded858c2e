/**
 * Refuses a run whose copies of the stream cannot fit into memory. Replicas share the bytes of the
 * origin, but each one that starts from its journal reads a copy of its own.
 */
import { LockstepError } from '../../base/errors.js';
import { grouped } from '../../base/text.js';
import { SKIP_BYTES } from '../../core/stream/layout.js';
import { factsOf, restartMsOf } from '../../scenario/faults/catalog.js';
import { MACHINE_BYTES, originBytes } from '../../scenario/origins/origins.js';
import type { MadeOriginPlan, Plan } from '../../scenario/types.js';

/**
 * Errors: usage.
 *
 * @param isKept  the run is resumed, or may be later
 */
export function checkMemory(plan: Plan, isKept: boolean, machineBytes = MACHINE_BYTES): void {
  const { origin, faults, skip, replicas, slots = replicas } = plan;
  if (origin.kind === 'nats' || origin.kind === 'module') return;
  const restarts = faults.filter(
    ({ action }) => action.kind !== 'wipe' && restartMsOf(action) !== null,
  );
  const restartsAll = restarts.some(({ action }) => factsOf(action.kind).strikes === 'all');
  const readers = isKept || restartsAll ? slots : Math.min(slots, restarts.length);
  const stream = originBytes(origin);
  const skips = isKept && skip === 'entries' ? interiorSkips(origin) * SKIP_BYTES : 0;
  const needed = stream + readers * (stream + skips);
  if (readers === 0 || needed <= machineBytes) return;
  const [where, why] = isKept
    ? ['--dir', 'to resume this run']
    : ['restartAfter', 'to restart replicas'];
  const need = `${why}, ${readers + 1} copies of the stream need ${mebibytes(needed)} of memory`;
  const advice = skips > stream ? 'use --skip range' : 'use fewer or smaller messages';
  throw new LockstepError(
    'usage',
    `${where}: ${need}, and this machine has ${mebibytes(machineBytes)}; ${advice}`,
  );
}

/** A gap before the first message is one jump, whatever its length. */
function interiorSkips(origin: MadeOriginPlan): number {
  if (origin.kind !== 'synthetic')
    return Math.max(0, origin.last - origin.first + 1 - origin.messages);
  return origin.gaps.reduce((sum, { after, count }) => (after === 0 ? sum : sum + count), 0);
}

function mebibytes(bytes: number): string {
  return `${grouped(Math.round(bytes / 1024 ** 2))} MiB`;
}
