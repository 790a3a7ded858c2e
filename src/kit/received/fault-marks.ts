/** Finds the fault nearest to a message: the last one before it, or the next one after it. */
import type { SeqRange } from '../../core/stream/types.js';

/** An injected fault. */
export interface FaultMark {
  /** `the kill of n2 at 1.2 s`. */
  readonly text: string;
  /** The last message that had arrived when the fault was injected. */
  readonly seq: number;
  /** @internal In a service test: milliseconds since it began. */
  readonly atMs?: number;
}

/** Messages about which a check has found something. */
export interface Suspect {
  readonly range: SeqRange;
  /** The line of the report. */
  readonly text: string;
  /** The fault that the line names; null: none. */
  readonly fault: FaultMark | null;
}

/** Adds the nearest fault to a line, as in `seq 7 never came, after the kill of n2 at 1.2 s`. */
export function suspectNear(faults: readonly FaultMark[], range: SeqRange, line: string): Suspect {
  const { first, last } = range;
  let fault: FaultMark | null = null;
  let least = Number.POSITIVE_INFINITY;
  for (const each of faults) {
    const distance = Math.max(first - each.seq, each.seq - last, 0);
    if (distance > least) continue;
    least = distance;
    fault = each;
  }
  if (fault === null) return { range, text: line, fault };
  const when = first > fault.seq ? 'after' : last <= fault.seq ? 'before' : 'around';
  return { range, text: `${line}, ${when} ${fault.text}`, fault };
}
