/** The lines about skips in a run's result, from the replicas' events. */
import { expect, it } from 'vitest';
import type { ReplicaEvent } from '../../../src/core/replica/types.js';
import { skipLines } from '../../../src/report/skip-lines.js';
import { SkipSpans } from '../../../src/run/skip-spans.js';
import { summary } from '../../support/run/sample-result.js';

type Reported = readonly [slot: string, event: ReplicaEvent];

function batch(term: number, first: number, last: number, isRefused = false): Reported {
  const refused = isRefused ? ({ code: 'transferring', message: '' } as const) : null;
  const count = last - first + 1;
  return [`r${term}`, { kind: 'propose', what: 'skips', term, first, last, count, refused }];
}

function rollback(slot: string, seq: number): Reported {
  const to = { seq, deliverySeq: seq };
  return [slot, { kind: 'rollback', cause: 'skipRefused', from: to, to, lag: 0 }];
}

/** The lines below the counts. */
function shown(events: readonly Reported[]): string[] {
  const spans = new SkipSpans();
  for (const [slot, event] of events) spans.add(slot, event);
  return skipLines(summary, spans.report()).slice(1);
}

it('names each leader in the order of the terms, the refused batch and its rollback', () => {
  const next = [batch(2, 35_001, 45_000), batch(2, 45_001, 50_000)];
  const first = [batch(1, 25_001, 35_000), batch(1, 35_001, 45_000, true), rollback('r1', 25_000)];
  expect(shown([...next, ...first])).toEqual([
    'r1 proposed 25,001 to 35,000 in 1 batch',
    'r1 proposed 35,001 to 45,000: refused (transferring), cursor rolled back to 25,000',
    'r2 proposed 35,001 to 50,000 in 2 batches',
  ]);
});

it('shows a refusal that the leader ignored, and does not give it a later rollback', () => {
  expect(shown([batch(1, 6, 15, true), batch(1, 6, 15), rollback('r1', 5)])).toEqual([
    'r1 proposed 6 to 15: refused (transferring), cursor not rolled back',
  ]);
});

it('of many gaps shows only those around the first refusal', () => {
  const gaps = Array.from({ length: 9 }, (_, at) => batch(1, 10 * at + 1, 10 * at + 5));
  expect(shown(gaps)).toEqual([]);
  expect(shown([...gaps, batch(1, 91, 95, true)])).toEqual([
    'r1 proposed 81 to 85 in 1 batch',
    'r1 proposed 91 to 95: refused (transferring), cursor not rolled back',
  ]);
});

it('has no line for a run without a skip', () => {
  expect(skipLines(summary, [])).toEqual([]);
});
