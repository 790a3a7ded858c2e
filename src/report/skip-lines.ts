/** A run's skips in a few lines: the counts, then who proposed what around the first refusal. */
import { counted, grouped } from '../base/text.js';
import type { SkipSpan } from '../run/skip-spans.js';
import type { RunSummary } from '../run/types.js';
import { refusalText } from './html/refusal-text.js';

const SPANS_SHOWN = 4;

/** `25,000 sequences proposed in 3 batches, largest 10,000 commands, 1 refused`. */
export function skipText({ skip, driver }: RunSummary): string {
  const { sequences, batches, largestBatch, refused } = skip;
  if (sequences === null || batches === null || largestBatch === null || refused === null) {
    return `not seen on ${driver}`;
  }
  return (
    `${counted(sequences, 'sequence')} proposed in ${batchesText(batches)}, ` +
    `largest ${counted(largestBatch, 'command')}, ${grouped(refused)} refused`
  );
}

/** No lines if the run has no skip, or if its driver does not see skips. */
export function skipLines(summary: RunSummary, spans: readonly SkipSpan[]): string[] {
  if (spans.length === 0) return [];
  return [skipText(summary), ...worthShowing(spans).map(spanText)];
}

/** Many gaps that were skipped without a refusal need only their counts. */
function worthShowing(spans: readonly SkipSpan[]): readonly SkipSpan[] {
  if (spans.length <= SPANS_SHOWN) return spans;
  const refusal = spans.findIndex(({ refused }) => refused !== null);
  return refusal < 0 ? [] : spans.slice(Math.max(0, refusal - 1)).slice(0, SPANS_SHOWN);
}

function spanText({ slot, first, last, batches, refused, rolledBackTo }: SkipSpan): string {
  const proposed = `${slot} proposed ${grouped(first)} to ${grouped(last)}`;
  if (refused === null) return `${proposed} in ${batchesText(batches)}`;
  return `${proposed}: ${refusalText(refused, rolledBackTo, grouped)}`;
}

function batchesText(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'batch' : 'batches'}`;
}
