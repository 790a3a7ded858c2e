/**
 * Measures how long servers, threads and the simulator take to recover from the same faults, and
 * writes results/calibration.json: `npm run calibration -- --on nats --only kill`. What a machine
 * does beside it makes servers slower, so `--note` can say what that was.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { LockstepError, usageError } from '../../../src/base/errors.js';
import { loadHasher, type Hasher } from '../../../src/base/hasher.js';
import { throughFaults } from '../../../src/bench/through-faults.js';
import { version } from '../../../src/io/version.js';
import { natsDriver } from '../../../src/drivers/nats/driver.js';
import { findServer, versionOf, lacksServer } from '../../../src/nats/servers/binary.js';
import type { Driver } from '../../../src/run/driver.js';
import { simDriver } from '../../../src/drivers/sim/driver.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import {
  CALIBRATION,
  FAULTS,
  PLAYERS,
  readCalibration,
  type Calibration,
  type FaultName,
  type Player,
  type Runs,
  type Time,
} from './calibration.js';
import { Elections } from './elections.js';
import { parseFlags, runProgram } from '../../support/program.js';

const METHOD =
  'Three replicas, 100 messages of 128 bytes a second, a new cluster for each run, one fault ' +
  'after 2.5 s. Servers announce a new leader; everything else is read every 25 ms.';
const RATE = 100;
const SPAN = { warmUpMs: 1_000, beforeMs: 1_500, loadMs: 4_500 };
const SIMULATED_RUNS = { timed: 100, sim: 40 };
/** A server that comes back may depose the leader. */
const SERVER_GRACE_MS = 1_000;
const THREADS_RUNS = 5;

/** The simulator with the constants of a server, and the drivers as they are. */
const OURS: Readonly<Record<Exclude<Player, 'nats'>, Driver>> = {
  timed: {
    ...simDriver,
    start: (plan, ...more) => simDriver.start({ ...plan, timing: 'nats-2.15' }, ...more),
  },
  sim: simDriver,
  threads: threadsDriver,
};

await runProgram('calibration', main);

async function main(): Promise<number> {
  const { on, only, note } = parseFlags({
    on: { type: 'string', default: PLAYERS.join(',') },
    only: { type: 'string' },
    note: { type: 'string' },
  });
  const players = on.split(',').map((name) => known('--on', name, PLAYERS));
  const names = Object.keys(FAULTS) as FaultName[];
  const faults = only === undefined ? names : [known('--only', only, names)];
  const lack = players.includes('nats') ? lacksServer(process.env) : null;
  if (lack !== null) throw new LockstepError('usage', `--on: ${lack}`);
  const hasher = await loadHasher();
  let failed = 0;
  for (const fault of faults) {
    for (const player of players) {
      const { runs, problems } = await measured(fault, player, hasher);
      for (const problem of problems) console.error(`  ${problem}`);
      failed += problems.length;
      keep(fault, player, note === undefined ? runs : { ...runs, note });
    }
  }
  return failed === 0 ? 0 : 1;
}

function known<T extends string>(flag: string, word: string, words: readonly T[]): T {
  const found = words.find((each) => each === word);
  if (found === undefined) throw usageError(flag, word, `one of ${words.join(', ')}`);
  return found;
}

interface Measured {
  readonly runs: Runs;
  /** Of runs that count for nothing. */
  readonly problems: readonly string[];
}

async function measured(name: FaultName, player: Player, hasher: Hasher): Promise<Measured> {
  const { fault, forMs, runs } = FAULTS[name];
  const elections = player === 'nats' ? new Elections(natsDriver) : null;
  const driver = elections?.driver ?? OURS[player as keyof typeof OURS];
  const isServer = player === 'nats' || player === 'timed';
  const graceMs = isServer ? SERVER_GRACE_MS : 0;
  const span = { ...SPAN, loadMs: SPAN.loadMs + forMs, graceMs };
  const work = { replicas: 3, rate: RATE, size: 128 };
  const [measurement] = throughFaults(
    work,
    span,
    { driver, hasher },
    { [name]: fault },
  ).measurements;
  const count = { nats: runs, threads: THREADS_RUNS, ...SIMULATED_RUNS };
  const times: Record<Time, (number | null)[]> = {
    leader: [],
    resumed: [],
    stopped: [],
    caughtUp: [],
  };
  const problems: string[] = [];
  const loadBefore = loadavg()[0]!;
  const { signal } = new AbortController();
  for (let run = 1; run <= count[player]; run++) {
    const { strike, problem } = await measurement!.take(run, signal);
    const announcedMs = elections?.take() ?? null;
    if (problem !== null || strike === undefined) {
      problems.push(`run ${run}: ${problem?.text ?? 'no fault'}`);
      continue;
    }
    times.leader.push(tenths(elections === null ? strike.newLeaderMs : announcedMs));
    times.resumed.push(tenths(strike.resumedMs));
    times.stopped.push(tenths(strike.stoppedMs));
    times.caughtUp.push(tenths(strike.caughtUpMs));
    if (player === 'nats' || player === 'threads') {
      const shown = Object.entries(times).map(([time, values]) => `${time} ${values.at(-1)}`);
      console.log(`${player} ${name}: ${shown.join(', ')}`);
    }
  }
  const server =
    elections === null ? {} : { 'nats-server': await versionOf(findServer(process.env)!) };
  return {
    runs: {
      date: new Date().toISOString().slice(0, 10),
      versions: { lockstep: version(), node: process.version, ...server },
      load: [loadBefore, loadavg()[0]!],
      times,
    },
    problems,
  };
}

/** At once: servers take their time, and what was measured is worth keeping. */
function keep(fault: FaultName, player: Player, runs: Runs): void {
  const kept: Partial<Calibration> = existsSync(CALIBRATION) ? readCalibration() : {};
  const names = Object.keys(FAULTS) as FaultName[];
  const faults = Object.fromEntries(names.map((name) => [name, { ...kept.faults?.[name] }]));
  faults[fault] = { ...faults[fault], [player]: runs };
  writeFileSync(CALIBRATION, `${JSON.stringify({ method: METHOD, faults }, null, 2)}\n`);
}

function tenths(ms: number | null): number | null {
  return ms === null ? null : Math.round(ms * 10) / 10;
}
