/**
 * Compares the events of the first drawn seeds with test/tools/digests/digests.json. This catches unintended
 * changes of behaviour, and a version of Node that plays a seed differently.
 *
 *   npm run digests                      exit 1 if a seed differs
 *   npm run digests -- --write REASON    stores the current digests
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { LockstepError } from '../../../src/base/errors.js';
import { loadHasher } from '../../../src/base/hasher.js';
import { simulateSeed } from '../../../src/sweep/seeds.js';
import { TraceDigest } from '../../../src/sweep/trace.js';
import { manifest } from '../package/manifest.js';
import { parseFlags, runProgram } from '../../support/program.js';

/** By seed. */
type Digests = Record<string, string>;

const SEEDS = 50;
const FILE = 'test/tools/digests/digests.json';

async function main(): Promise<number> {
  const why = parseFlags({ write: { type: 'string' } }).write?.trim();
  if (why === '') throw new LockstepError('usage', '--write: give the reason for the change');
  const digests = await playSeeds();
  if (why === undefined) return compare(digests);
  writeFileSync(FILE, `${JSON.stringify({ version: manifest.version, why, digests }, null, 2)}\n`);
  console.log(`For the commit message:\n\nDigests: ${why}`);
  return 0;
}

async function playSeeds(): Promise<Digests> {
  const hasher = await loadHasher();
  const found: Digests = {};
  for (let seed = 1; seed <= SEEDS; seed++) {
    const digest = new TraceDigest(hasher);
    found[seed] = digest.ended(await simulateSeed({ kind: 'drawn' }, seed, hasher, digest));
  }
  return found;
}

function compare(found: Digests): number {
  const kept = JSON.parse(readFileSync(FILE, 'utf8')) as { version: string; digests: Digests };
  const differing = Object.entries(found).filter(([seed, digest]) => digest !== kept.digests[seed]);
  for (const [seed, digest] of differing) {
    console.error(`seed ${seed}: ${digest}, expected ${kept.digests[seed] ?? 'nothing'}`);
  }
  const of = `of ${SEEDS} seeds on Node ${process.versions.node}`;
  console.log(`${SEEDS - differing.length} ${of} are as lockstep ${kept.version} played them`);
  if (differing.length === 0) return 0;
  console.error('If the change is intended: npm run digests -- --write "why"');
  return 1;
}

await runProgram('digests', main);
