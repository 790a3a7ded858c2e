/**
 * Runs drawn streams on real servers, and damages every second one from outside. Exit 0 only if
 * every healthy stream passed, and every damage that no limit explains was found.
 *
 *   npm run streams-generated -- [--count 100] [--first 1] [--clusters 2]
 */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LockstepError } from '../../../src/base/errors.js';
import { parseCount } from '../../../src/base/units.js';
import { findServer, versionOf } from '../../../src/nats/servers/binary.js';
import { parseFlags, runProgram } from '../../support/program.js';
import { isRight, runCluster, type Trial } from './trial.js';

const TARGETS_PER_CLUSTER = 24;

async function main(): Promise<number> {
  const flags = parseFlags({
    count: { type: 'string', default: '100' },
    first: { type: 'string', default: '1' },
    clusters: { type: 'string', default: '2' },
  });
  const count = parseCount('--count', flags.count, { min: 1, max: 1e5 });
  const first = parseCount('--first', flags.first, { min: 1, max: 1e9 });
  const clusters = parseCount('--clusters', flags.clusters, { min: 1, max: 100 });
  const binary = findServer(process.env);
  if (binary === null)
    throw new LockstepError('usage', 'no nats-server on the PATH; set LOCKSTEP_NATS_SERVER');
  const trials: Trial[] = [];
  const withTruth = (truth: Trial['truth']): Trial[] =>
    trials.filter((trial) => trial.truth === truth);
  let seed = first;
  const work = async (): Promise<void> => {
    // The bound on seeds ends a measurement in which no damage can be planted.
    while (withTruth('damaged').length < count && seed < first + count) {
      const own = await runCluster(binary, seed++, TARGETS_PER_CLUSTER);
      trials.push(...own);
      report(own.filter((each) => !isRight(each)));
    }
  };
  await Promise.all(Array.from({ length: clusters }, work));
  console.log(`nats-server ${await versionOf(binary)}, seeds ${first} to ${seed - 1}`);
  for (const truth of ['healthy', 'damaged', 'explained', 'unknown'] as const)
    console.log(`${truth}: ${tally(withTruth(truth).map(verdictOf))}`);
  console.log(`damages: ${tally(withTruth('damaged').map(({ target }) => target.damage!.kind))}`);
  return withTruth('damaged').length >= count && trials.every(isRight) ? 0 : 1;
}

/** Prints the wrong trials of one run, and keeps its files, since a seed does not repeat the timing. */
function report(wrong: readonly Trial[]): void {
  if (wrong[0] === undefined) return;
  const folder = mkdtempSync(join(tmpdir(), `lockstep-streams-${wrong[0].seed}-`));
  for (const [name, text] of wrong[0].files) writeFileSync(join(folder, name), text);
  for (const trial of wrong)
    console.log(`seed ${trial.seed}, ${trial.truth}, ${verdictOf(trial)}: ${trial.details}`);
  console.log(`files: ${folder}`);
}

function verdictOf({ result }: Trial): string {
  return result?.verdict ?? 'not judged';
}

function tally(words: readonly string[]): string {
  const distinct = [...new Set(words)].sort();
  return distinct
    .map((word) => `${words.filter((each) => each === word).length} ${word}`)
    .join(', ');
}

await runProgram('streams-generated', main);
