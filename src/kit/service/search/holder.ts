/** Whether a message may be taken from the process that received it. */
import type { Holder } from '../records.js';

/** The default ack wait. A process that is silent for this long would lose a message anyway. */
const SILENT_MS = 30_000;
const SLACK_MS = 2_000;

/**
 * A process keeps its messages when its connection breaks. But a delivery or an ack may have been
 * lost unseen, so one that has been silent for much longer than any handler takes has let go. So has
 * a handler that only logs the failure of a dependency, but not of a message that came after it.
 */
export function mayBeAtWork(holder: Holder | null, slowestHandlerMs: number | null): boolean {
  if (holder === null || holder.process.isEnded) return false;
  if (holder.connection.isOpen && holder.process.lostDependencyMs < holder.sinceMs) return true;
  const { silentMs, hasUnanswered } = holder.process;
  const handlerMs = 2 * (slowestHandlerMs ?? 0) + SLACK_MS;
  const mayWait = hasUnanswered || slowestHandlerMs === null;
  return silentMs < (mayWait ? Math.max(SILENT_MS, handlerMs) : handlerMs);
}
