/** The evidence that a history needs before it passes, apart from having no violation. */
import { plain } from '../../base/one-line.js';
import { counted, grouped } from '../../base/text.js';
import { aboutKey, isAnswered, type Call, type Calls } from './operation.js';

export interface Requirement {
  readonly unit: string;
  readonly required: number;
  readonly examined: number;
  /** Says what is missing. It is called only if something is. */
  readonly describe: () => readonly string[];
}

/** A call that is still in progress was not awaited, and its response would never be checked. */
export function requireFinished({ all }: Calls): Requirement {
  const open = all.filter(({ operation }) => operation.inProgress === true).length;
  return {
    unit: 'calls',
    required: all.length,
    examined: all.length - open,
    describe: () => [`${counted(open, 'call')} had not finished; await each call before the check`],
  };
}

/** @param unit  the calls that count, of which there must be one: `successful reads` */
export function requireSome(
  calls: Calls,
  unit: string,
  counts: (call: Call) => boolean,
): Requirement {
  return {
    unit,
    required: 1,
    examined: calls.all.filter((call) => isAnswered(call) && counts(call)).length,
    describe: () => [`the history has no ${unit}${failuresIn(calls)}`],
  };
}

/**
 * A service that rejects every change is consistent, but untested. A history without attempts to
 * change anything is a test only if it has an initial value, which the reads must find.
 *
 * @param provesChange  whether this answered call changed the object, or saw it changed
 */
export function requireChange(
  calls: Calls,
  initial: unknown,
  provesChange: (call: Call) => boolean,
): Requirement {
  const isReadOnly =
    calls.refused.changes === 0 && calls.all.every(({ operation }) => operation.kind === 'read');
  const required = isReadOnly && initial !== undefined && initial !== null ? 0 : 1;
  return { ...requireSome(calls, 'successful changes', provesChange), required };
}

/** The loss of a change would go unnoticed if no read of its key follows it. */
export function requireFinalReads({ byKey }: Calls, showsValue = isRead): Requirement {
  const lines: string[] = [];
  let required = 0;
  let examined = 0;
  for (const [key, calls] of byKey) {
    const answered = calls.filter(isAnswered);
    const last = answered
      .filter(showsValue)
      .reduce((ms, { invoked }) => Math.max(ms, invoked), -Infinity);
    const changes = answered.filter((call) => !isRead(call));
    const late = changes.filter(({ returned }) => returned >= last).length;
    required += changes.length;
    examined += changes.length - late;
    if (late > 0)
      lines.push(`${aboutKey(key)}: ${counted(late, 'change')} after the last read began`);
  }
  return {
    unit: 'changes',
    required,
    examined,
    describe: () => ['read once more at the end:', ...lines],
  };
}

/** A compare-and-set that changed nothing has read the value. */
export function isRead({ operation: { kind, answer } }: Call): boolean {
  return kind === 'read' || (kind === 'cas' && answer === false);
}

/** The end of a line about missing evidence: how many calls failed, and the first error. */
export function failuresIn({ all, refused }: Calls): string {
  const failed = all.filter((call) => !isAnswered(call));
  const count = failed.length + refused.calls;
  if (count === 0) return '';
  const error =
    failed.find(({ operation }) => operation.error !== undefined)?.operation.error ??
    refused.firstError;
  const first = error === null ? '' : `, the first with: ${plain(error)}`;
  return `; ${grouped(count)} of ${counted(all.length + refused.calls, 'call')} failed${first}`;
}
