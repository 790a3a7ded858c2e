/** Writes results/mutants.md from what `npm run mutants -- --json` printed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { toErrorData, usageError } from '../../../src/base/errors.js';
import { SWARM_MUTANTS, TESTED_MUTANTS } from './catalogue.js';
import { markdownOf } from './markdown.js';
import { mergeOutcomes, type Outcome } from './outcome.js';
import { writeSeeds } from './seeds.js';

/** What `--json` prints. */
export interface Result {
  readonly schema: 1;
  /** Seeds of one base, and bases. */
  readonly seeds: number;
  readonly bases: number;
  readonly outcomes: readonly Outcome[];
}

/** Compiled, this file lies in dist/test/tools/mutants. */
const PAGE = fileURLToPath(new URL('../../../../results/mutants.md', import.meta.url));

/** Bugs that were chosen blind, and their first measurement. No command writes it again. */
export interface HeldOut {
  readonly letter: string;
  readonly area: string;
  /** In results/. */
  readonly file: string;
  /** Of the sweep that was measured. */
  readonly commit: string;
  /** Those that by chance repeat a bug which the catalogue had before. */
  readonly repeats: readonly string[];
  readonly result: Result;
}

const HELD_OUT: readonly Omit<HeldOut, 'result'>[] = [
  {
    letter: 'U',
    area: 'raft, replica, mirror, store',
    file: 'held-out.json',
    commit: '8c1782d',
    repeats: ['U19', 'U26'],
  },
  {
    letter: 'N',
    area: 'journal, compaction, catch-up, membership',
    file: 'held-out-storage.json',
    commit: 'bcaf4bb',
    repeats: ['N1', 'N3', 'N10', 'N12', 'N17'],
  },
];

/**
 * Several results add up: hunts from many bases, shrinks of a few, mutants that were changed since.
 *
 * @param note  on the page beside the figures; null: none
 * Errors: usage, with the file that is no result.
 */
export function writePage(files: readonly string[], note: string | null): number {
  const result = mergeResults(files.map(resultOf));
  const heldOut = HELD_OUT.map((set) => ({
    ...set,
    result: resultOf(join(dirname(PAGE), set.file)),
  }));
  writeFileSync(PAGE, markdownOf(result, heldOut, note));
  writeSeeds(result.outcomes);
  return 0;
}

function mergeResults(results: readonly Result[]): Result {
  const outcomes = new Map<string, Outcome>();
  for (const result of results) {
    for (const outcome of result.outcomes) {
      const before = outcomes.get(outcome.id);
      outcomes.set(outcome.id, before === undefined ? outcome : mergeOutcomes(before, outcome));
    }
  }
  const order = [...SWARM_MUTANTS, ...TESTED_MUTANTS].map(({ id }) => id);
  const [{ schema, seeds, bases }] = results as [Result];
  return { schema, seeds, bases, outcomes: order.flatMap((id) => outcomes.get(id) ?? []) };
}

function resultOf(path: string): Result {
  try {
    const found = JSON.parse(readFileSync(path, 'utf8')) as Partial<Result>;
    if (found.schema === 1 && Array.isArray(found.outcomes)) return found as Result;
  } catch (error) {
    throw usageError('--write', path, `what --json printed (${toErrorData(error).message})`);
  }
  throw usageError('--write', path, 'what --json printed');
}
