import { expect, it } from 'vitest';
import { playOnThreads } from '../../support/threads/runs.js';

it('overlapping freezes and killAll are reported as they happen, and meet traffic', async () => {
  const { summary, events } = await playOnThreads({
    origin: { synthetic: { messages: 100 } },
    beyondQuorum: true,
    holdBack: 0.6,
    faults: [
      { id: 'long', freeze: 'r2', at: '0ms', for: '400ms' },
      { id: 'short', freeze: 'r2', at: '0ms', for: '100ms' },
      { id: 'all', killAll: true, after: 'long', delay: '500ms', restartAfter: '1ms' },
    ],
    expect: { stallAtMost: '60s' },
  });
  const timesOf = (id: string): number[] =>
    events.flatMap((event) => (event.kind === 'fault' && event.id === id ? event.atMs : []));
  const [frozenMs, thawedMs] = timesOf('long') as [number, number];
  const stored = events.filter((event) => event.kind === 'progress');
  expect(summary.verdict).toBe('held');
  expect(thawedMs - frozenMs).toBeGreaterThan(399);
  expect(timesOf('short')[0]).toBeLessThan(thawedMs);
  expect(
    stored.filter(({ slot, atMs }) => slot === 'r2' && atMs > frozenMs && atMs < thawedMs),
  ).toEqual([]);
  expect(timesOf('all')).toHaveLength(4);
  expect(stored.find(({ last }) => last === 101)!.atMs).toBeGreaterThan(timesOf('all')[0]!);
});
