/** seeds.json: for each mutant a drawn seed that killed it when the page was last written. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { SwarmFocus } from '../../../src/drivers/sim/swarm/focus.js';
import { drawFocus } from '../../../src/drivers/sim/swarm/swarm.js';
import type { Outcome } from './outcome.js';

/** Compiled, this file lies in dist/test/tools/mutants. */
const FILE = new URL('../../../../test/tools/mutants/seeds.json', import.meta.url);

/** With its focus, a seed stays the same run when another focus is added. */
type KnownSeed = readonly [seed: number, focus: SwarmFocus];

export function knownSeed(id: string): KnownSeed | null {
  return (JSON.parse(readFileSync(FILE, 'utf8')) as Record<string, KnownSeed>)[id] ?? null;
}

export function writeSeeds(outcomes: readonly Outcome[]): void {
  const found = outcomes.filter(({ killed, seed }) => killed > 0 && seed !== null);
  const lines = found.map(
    ({ id, seed, focus }) => `  "${id}": [${seed!}, "${focus ?? drawFocus(seed!)}"]`,
  );
  writeFileSync(FILE, `{\n${lines.join(',\n')}\n}\n`);
}
