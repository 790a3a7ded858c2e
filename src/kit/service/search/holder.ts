/** Whether a message may be taken from the process that received it. */
import { DEFAULT_ACK_WAIT_MS, type Holder } from '../records.js';

/** A process that is silent for this long would lose a message anyway. */
const SILENT_MS = DEFAULT_ACK_WAIT_MS;
const SLACK_MS = 2_000;

/**
 * A process keeps its messages when its connection breaks. But a delivery or an ack may have been
 * lost unseen, so one that has been silent for much longer than any handler takes has let go. So has
 * a handler that only logs the failure of a dependency, but not of a message that came after it.
 *
 * But a timer may report progress on a message that its handler has left, also with a nak or a lost
 * ack, and the server would then never send it again. Only a long silence rules that out.
 */
export function mayBeAtWork(
  holder: Holder | null,
  slowestHandlerMs: number | null,
  awaitsReports: boolean,
): boolean {
  if (holder === null || holder.process.isEnded) return false;
  const { connection, process, sinceMs, said, hasReported = false } = holder;
  const hasFailed = process.lostDependencyMs >= sinceMs;
  if (connection.isOpen && !hasFailed && said !== 'lost answer') return true;
  const handlerMs = 2 * (slowestHandlerMs ?? 0) + SLACK_MS;
  const mayReport = hasReported || (hasFailed && said !== 'nak' && awaitsReports);
  const mayWait = mayReport || process.hasUnanswered || slowestHandlerMs === null;
  return process.silentMs < (mayWait ? Math.max(SILENT_MS, handlerMs) : handlerMs);
}
