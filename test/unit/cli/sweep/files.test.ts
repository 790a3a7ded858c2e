import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { SweepFiles } from '../../../../src/cli/sweep/files.js';
import type { SweepSummary } from '../../../../src/sweep/summary.js';

it('the last summary stays, however long the events of failed seeds take', async () => {
  const outDir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  try {
    const summaryOf = (ended: string): SweepSummary =>
      ({ ended, failed: [] }) as unknown as SweepSummary;
    using files = await SweepFiles.open({ outDir }, []);
    files.onFailure(() => summaryOf('signal'));
    await files.ended(summaryOf('failure'), null);
    vi.advanceTimersByTime(10_000);
    const text = readFileSync(join(outDir, 'summary.json'), 'utf8');
    expect(JSON.parse(text)).toMatchObject({ ended: 'failure' });
  } finally {
    vi.useRealTimers();
    rmSync(outDir, { recursive: true });
  }
});
