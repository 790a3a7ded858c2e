/** The stored runs of the recipes on several versions of nats-server. */
import { readFileSync } from 'node:fs';
import type { CellSummary } from '../../../src/qualify/report/compare.js';

export const RESULTS_FILE = 'results/server-bugs.json';

/** By recipe, then by version. */
export type Results = Record<string, Record<string, Omit<CellSummary, 'report' | 'outcomes'>>>;

export function readResults(): Results {
  return JSON.parse(readFileSync(RESULTS_FILE, 'utf8')) as Results;
}
