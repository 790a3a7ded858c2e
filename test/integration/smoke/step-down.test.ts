import { describe, expect, it } from 'vitest';
import type { ClusterEvent } from '../../../src/run/driver.js';
import { playOnThreads, type Played } from '../../support/threads/runs.js';

type ReplicaEvent = Extract<ClusterEvent, { kind: 'replica' }>;

function skips(played: Played): (ReplicaEvent & { event: { kind: 'propose' } })[] {
  return played.events.filter(
    (event): event is ReplicaEvent & { event: { kind: 'propose' } } =>
      event.kind === 'replica' && event.event.kind === 'propose' && event.event.what === 'skips',
  );
}

describe('threads: step-down in the middle of a skip', () => {
  it('strikes between two batches: one leader before it, another after it', async () => {
    const played = await playOnThreads({
      origin: { synthetic: { messages: 1_000, gaps: [{ after: 500, count: 25_000 }] } },
      faults: [{ id: 'sd', stepDown: 'leader', when: { skipped: 10_000 } }],
      expect: { covered: ['stepDown'] },
    });
    expect(played.reasons).toEqual([]);
    const accepted = skips(played).filter(({ event }) => event.refused === null);
    const stepDown = played.events.find((event) => event.kind === 'fault')!;
    const before = accepted.filter(({ atMs }) => atMs < stepDown.atMs);
    const after = accepted.filter(({ atMs }) => atMs > stepDown.atMs);
    expect(before.map(({ event }) => [event.first, event.last])).toEqual([[501, 10_500]]);
    expect(after.map(({ event }) => [event.first, event.last])).toEqual([
      [10_501, 20_500],
      [20_501, 25_500],
    ]);
    expect(new Set(before.map(({ slot }) => slot))).not.toEqual(
      new Set(after.map(({ slot }) => slot)),
    );
    expect(played.summary.skip.largestBatch).toBe(10_000);
  });

  it.each([
    [9_999, 1],
    [10_000, 1],
    [10_001, 2],
    [20_000, 2],
    [20_001, 3],
  ])('a gap of %i is skipped in %i batches', async (count, batches) => {
    const { summary } = await playOnThreads({
      origin: { synthetic: { messages: 10, gaps: [{ after: 5, count }] } },
    });
    expect(summary.verdict).toBe('held');
    expect(summary.skip).toEqual({
      encoding: 'entries',
      sequences: count,
      batches,
      largestBatch: Math.min(count, 10_000),
      refused: 0,
    });
  });
});
