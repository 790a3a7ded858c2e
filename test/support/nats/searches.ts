/** Runs fault searches on one server, and returns the report whatever the verdict is. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import {
  SearchError,
  searchFaults,
  type RunnerOptions,
  type SearchedTest,
  type SearchOptions,
  type SearchReport,
} from '../../../src/index.js';

export class Searches implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'lockstep-search-'));

  readonly onOneServer = (): RunnerOptions & { outDir: string } => {
    return { natsOptions: { servers: 1 }, outDir: mkdtempSync(join(this.folder, 'out-')) };
  };

  /** A test that fails without a fault says nothing about the search, so that fails with its cause. */
  readonly search: Searches['reportOf'] = async (test, options) => {
    const report = await this.reportOf(test, options);
    expect(report.trials[0]?.outcome, report.lines.join('\n')).toBe('passed');
    return report;
  };

  readonly reportOf = async (
    test: SearchedTest,
    options: SearchOptions & RunnerOptions,
  ): Promise<SearchReport> => {
    try {
      const report = await searchFaults(test, {
        ...this.onOneServer(),
        repeats: 0,
        // Each test shows what the aimed points find by themselves, unless it asks for these.
        extraPoints: 0,
        onProgress: () => undefined,
        ...options,
      });
      expect(report.verdict).toBe('ok');
      return report;
    } catch (error) {
      if (error instanceof SearchError) return error.report;
      throw error;
    }
  };

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}
