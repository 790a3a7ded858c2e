/** The published messages that a fold or a ledger check compares a service with. */
import { decideOn } from '../../base/decision.js';
import { countOf, rangeText } from '../../core/stream/ranges.js';
import type { SeqRange } from '../../core/stream/types.js';
import { reportOn, type CheckReport } from '../../base/check-report.js';
import type { StreamMessage } from '../service/messages.js';
import type { Stream } from '../service/stream.js';
import type { FaultMark } from './fault-marks.js';

export interface Published<Message> {
  readonly messages: readonly Message[];
  readonly faults: readonly FaultMark[];
  /** Sequences that the stream stored, but whose messages are not known. */
  readonly unknown: readonly SeqRange[];
  /** Other reasons why `messages` may be incomplete. */
  readonly obstacles: readonly string[];
}

const RANGES_SHOWN = 5;

export function isStream(source: unknown): source is Stream {
  return typeof (source as Partial<Stream> | null)?.messages === 'function';
}

export function publishedList<Message>(messages: readonly Message[]): Published<Message> {
  return { messages, faults: [], unknown: [], obstacles: [] };
}

export async function publishedIn(stream: Stream): Promise<Published<StreamMessage>> {
  if (stream.isPublishing) {
    const obstacle = `${stream.name}: publish is not over: await it before the comparison`;
    return { ...publishedList([]), obstacles: [obstacle] };
  }
  const { messages, unknown, conflict } = await stream.contents();
  const obstacles = conflict === null ? [] : [conflict];
  return { messages, faults: stream.faults(messages), unknown: unknown.ranges(), obstacles };
}

/** The report of a check that does not know every published message; null if it knows them all. */
export function reportIfIncomplete(published: Published<unknown>): CheckReport | null {
  const { messages, unknown, obstacles } = published;
  if (unknown.length === 0 && obstacles.length === 0) return null;
  const required = obstacles.length > 0 ? null : messages.length + countOf(unknown);
  const decision = decideOn([{ unit: 'messages', required, examined: 0, violations: 0 }]);
  return reportOn(decision, () =>
    unknown.length === 0 ? obstacles : [...obstacles, unknownText(unknown)],
  );
}

function unknownText(unknown: readonly SeqRange[]): string {
  const shown = unknown.slice(0, RANGES_SHOWN).map(rangeText).join(', ');
  const more = unknown.length > RANGES_SHOWN ? ' and others' : '';
  return `the stream removed seq ${shown}${more} before lockstep could read the content`;
}
