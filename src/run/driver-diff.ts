/**
 * Finds the differences between runs of one scenario on different drivers. Only findings are
 * compared, never durations. Different members lead and are killed on each driver, so the copies
 * are compared as a set.
 */
import { decide, examined } from './decide.js';
import type { RunSummary, Verdict } from './types.js';

/** A finding that differs between drivers. */
export interface DriverDifference {
  readonly what: 'verdict' | 'origin' | 'copies' | 'messages' | 'faults';
  /** The finding of each driver, in the order of the runs. */
  readonly found: readonly string[];
}

const FINDINGS: readonly {
  readonly what: DriverDifference['what'];
  readonly of: (summary: RunSummary) => string;
}[] = [
  { what: 'verdict', of: verdictText },
  { what: 'origin', of: ({ origin }) => stateText(origin) },
  { what: 'copies', of: copiesText },
  { what: 'messages', of: messagesText },
  { what: 'faults', of: faultsText },
];

/** The most important difference first; empty if all drivers agree. */
export function partings(summaries: readonly RunSummary[]): DriverDifference[] {
  return FINDINGS.map(({ what, of }) => ({ what, found: summaries.map(of) })).filter(
    ({ found }) => new Set(found).size > 1,
  );
}

/**
 * The gravest verdict of all runs.
 *
 * @param notPlayed  how many more runs were asked for but never run; their outcome is unknown
 */
export function verdictOfAll(summaries: readonly RunSummary[], notPlayed = 0): Verdict {
  const { length } = summaries;
  return decide(summaries, [examined('runs', length, Math.max(1, length + notPlayed))]);
}

function verdictText({ verdict, reasons }: RunSummary): string {
  const [first] = reasons.filter((reason) => reason.verdict === verdict);
  return first === undefined ? verdict : `${verdict}: ${first.text}`;
}

interface State {
  readonly first: number;
  readonly last: number;
  readonly messages: number;
  readonly deleted: number;
}

export function stateText({ first, last, messages, deleted }: State): string {
  return `${first} to ${last}, ${messages} messages, ${deleted} deleted`;
}

function copiesText({ replicas }: RunSummary): string {
  const states = [...new Set(replicas.map(stateText))].sort();
  return states.length === 0 ? 'none' : states.join(' | ');
}

function messagesText({ messages }: RunSummary): string {
  const counts = Object.entries(messages).filter(([kind, count]) => count > 0 || kind === 'ok');
  return counts.map(([kind, count]) => `${count} ${kind}`).join(', ');
}

/**
 * How often each kind of fault reached each status. Kinds that a driver was not asked for are left
 * out.
 */
function faultsText({ faults }: RunSummary): string {
  const counts = new Map<string, number>();
  for (const { kind, status } of faults) {
    const key = `${kind} ${status}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const texts = [...counts].sort().map(([key, count]) => (count === 1 ? key : `${key} x${count}`));
  return texts.length === 0 ? 'none' : texts.join(', ');
}
