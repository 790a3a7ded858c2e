/** seeds.json: for each mutant a drawn seed that killed it when the page was last written. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Outcome } from './outcome.js';

/** Compiled, this file lies in dist/test/mutants. */
const FILE = new URL('../../../test/mutants/seeds.json', import.meta.url);

export function knownSeed(id: string): number | null {
  return (JSON.parse(readFileSync(FILE, 'utf8')) as Record<string, number>)[id] ?? null;
}

export function writeSeeds(outcomes: readonly Outcome[]): void {
  const found = outcomes.filter(({ killed, seed }) => killed > 0 && seed !== null);
  const seeds = Object.fromEntries(found.map(({ id, seed }) => [id, seed]));
  writeFileSync(FILE, `${JSON.stringify(seeds, null, 2)}\n`);
}
