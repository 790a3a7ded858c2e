import { expect, it, onTestFinished, vi } from 'vitest';
import { SeedPool } from '../../../src/sweep/seed-pool.js';

it('a seed that hangs is named, and not the seed that waited behind it', async () => {
  const worker = new URL('../../support/sweep/workers/endless.js', import.meta.url);
  await using pool = new SeedPool(1, { subject: { kind: 'drawn' }, worker });
  await pool.play([3]);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());

  const [hanging, waiting] = [pool.play([1]), pool.play([2])];
  await vi.advanceTimersByTimeAsync(600_000);
  expect(await waiting).toMatchObject([{ seed: 2, failure: null }]);
  // The seed gets a second attempt, on a new thread.
  await vi.advanceTimersByTimeAsync(600_000);

  const failure = { verdict: 'harness', text: expect.stringContaining('600 s') };
  expect(await hanging).toMatchObject([{ seed: 1, failure }]);
  expect(pool.startedThreads).toBeGreaterThan(1);
});
