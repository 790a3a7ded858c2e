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

  readonly search = async (
    test: SearchedTest,
    options: SearchOptions & RunnerOptions,
  ): Promise<SearchReport> => {
    try {
      const report = await searchFaults(test, {
        ...this.onOneServer(),
        repeats: 0,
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
