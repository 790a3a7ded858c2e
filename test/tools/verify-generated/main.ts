/**
 * Verifies random mirrors and streams with sources on a real server. Exit 0 only if no healthy
 * stream raised an alarm and every planted loss did.
 *
 *   npm run verify-generated -- [--seeds 500] [--first 1] [--verbose]
 */
import { connect } from 'nats';
import { LockstepError } from '../../../src/base/errors.js';
import { loadHasher } from '../../../src/base/hasher.js';
import { parseCount } from '../../../src/base/units.js';
import { NatsServer } from '../../../src/nats/servers/server.js';
import { findServer } from '../../../src/nats/servers/binary.js';
import { parseFlags, runProgram } from '../../support/program.js';
import { mistakesOf, runTrial, type Trial } from './trial.js';

const AT_ONCE = 12;

async function main(): Promise<number> {
  const flags = parseFlags({
    seeds: { type: 'string', default: '500' },
    first: { type: 'string', default: '1' },
    verbose: { type: 'boolean', default: false },
  });
  const length = parseCount('--seeds', flags.seeds, { min: 1, max: 1e5 });
  const first = parseCount('--first', flags.first, { min: 1, max: 1e9 });
  const binary = findServer(process.env);
  if (binary === null)
    throw new LockstepError('usage', 'no nats-server on the PATH; set LOCKSTEP_NATS_SERVER');
  await using server = await NatsServer.start({ binary });
  const hasher = await loadHasher();
  const connection = await connect({ servers: server.url });
  const seeds = Array.from({ length }, (_, at) => first + at).values();
  const trials: Trial[] = [];
  const work = async (): Promise<void> => {
    for (const seed of seeds)
      trials.push(await runTrial({ url: server.url, connection, hasher }, seed));
  };
  console.log(`nats-server ${connection.info?.version}, ${length} seeds from ${first}`);
  await Promise.all(Array.from({ length: AT_ONCE }, work)).finally(() => connection.close());
  for (const trial of trials) printDetails(trial, flags.verbose);
  for (const kind of ['healthy', 'state', 'damaged'] as const) {
    const results = trials.flatMap((trial) => trial[kind]?.result ?? []);
    const counts = [...new Set(results)]
      .sort()
      .map((result) => `${results.filter((each) => each === result).length} ${result}`);
    console.log(`${kind}: ${counts.join(', ')}`);
  }
  return trials.some((trial) => mistakesOf(trial).length > 0) ? 1 : 0;
}

/** @param isVerbose  also print healthy streams that were inconclusive */
function printDetails(trial: Trial, isVerbose: boolean): void {
  const {
    healthy,
    configuration: { target, origins, consumed },
  } = trial;
  const texts = mistakesOf(trial);
  if (isVerbose && healthy.result === 'inconclusive') texts.push(healthy.text);
  if (texts.length === 0) return;
  const links = origins.map(({ limits, link, startsByTime }) => ({
    ...limits,
    ...link,
    startsByTime,
  }));
  console.log([JSON.stringify({ target, consumed, links }), ...texts].join('\n'));
}

await runProgram('verify-generated', main);
