/** The commands that give a verdict, against builds with a planted bug. */
import { copyFileSync } from 'node:fs';
import type { RunSummary, Scenario } from '../../../src/index.js';
import { expect, it } from 'vitest';
import { brokenSystems, outcomeOfCommand, type Outcome } from '../../support/broken-systems.js';
import { lockstep, lockstepHere, type Ended } from '../../support/cli.js';
import { jsonFile, scenarioPath } from '../../support/scenario/files.js';

type Bug = 'commits-alone' | 'no-identity' | 'flipped-bit' | 'forgetful-journal' | 'wrong-identity';

const SLOTS = ['r1', 'r2', 'r3'];
const ALL_RESTARTED: Partial<Scenario> = {
  beyondQuorum: true,
  faults: SLOTS.map((kill) => ({ kill, when: { applied: 5 }, restartAfter: '100ms' })),
  expect: { stallAtMost: '30s' },
};
const ALL_WIPED: Partial<Scenario> = {
  beyondQuorum: true,
  faults: SLOTS.map((wipe) => ({ wipe, at: '300ms', restartAfter: '100ms' })),
};
const NO_MAJORITY: Partial<Scenario> = {
  beyondQuorum: true,
  faults: [
    { kill: 'r1', at: '10ms' },
    { kill: 'r2', at: '10ms' },
  ],
  // In this model `at` counts from the start, so the kills come before the first election.
  sim: { healAfter: '1s', faultModel: 'swarm' },
};

function execute(command: string, fields: Partial<Scenario>, bug?: Bug): Promise<Ended> {
  const words = [...command.split(' '), scenarioPath(fields)];
  if (bug === undefined) return lockstepHere(words);
  const { href } = new URL(`../../support/run/bugs/${bug}.mjs`, import.meta.url);
  return lockstep(words, undefined, { NODE_OPTIONS: `--import ${href}` });
}

function outcomeOf(command: string, fields: Partial<Scenario>, bug?: Bug): () => Promise<Outcome> {
  return async () => outcomeOfCommand(await execute(command, fields, bug));
}

function simulated(command: string): Parameters<typeof brokenSystems<object>>[1] {
  return {
    correct: { 'all replicas restart': outcomeOf(command, ALL_RESTARTED) },
    broken: { 'all replicas flip the same bit': outcomeOf(command, {}, 'flipped-bit') },
    nothingHappened: { 'no majority ever runs': outcomeOf(command, NO_MAJORITY) },
    undecidable: { 'every disk is wiped': outcomeOf(command, ALL_WIPED) },
  };
}

brokenSystems('lockstep run', simulated('run --on sim'));
brokenSystems('lockstep sweep', simulated('sweep --seeds 1'));
brokenSystems('lockstep replay', simulated('replay'));

const HEALED = {
  origin: { synthetic: { messages: 100, rate: 100 } },
  faults: [{ kill: 'leader', at: '300ms', restartAfter: '100ms' }],
  expect: { covered: [] },
  sim: { healAfter: '1s' },
} satisfies Partial<Scenario>;

brokenSystems('lockstep sweep', {
  correct: { 'healed runs catch up': outcomeOf('sweep --seeds 2 --cores 1', HEALED) },
  broken: {
    'the mirror claims that its origin was recreated': outcomeOf(
      'sweep --seeds 1',
      HEALED,
      'wrong-identity',
    ),
  },
  nothingHappened: {
    'no seed stores a message': outcomeOf('sweep --seeds 2 --cores 1', {
      ...HEALED,
      ...NO_MAJORITY,
    }),
  },
  undecidable: {
    'a healed run that requires no fault loses every disk': outcomeOf('sweep --seeds 1', {
      ...HEALED,
      ...ALL_WIPED,
    }),
  },
});

/** The bug itself has to fail the run, whatever follows from it. */
function failing(
  driver: string,
  fields: Partial<Scenario>,
  bug: Bug,
  reason: string,
): () => Promise<Outcome> {
  return async () => {
    const ended = await execute(`run --json --on ${driver}`, { ...fields, timeLimit: '30s' }, bug);
    expect((JSON.parse(ended.stdout) as RunSummary).reasons[0]?.text).toContain(reason);
    return outcomeOfCommand(ended);
  };
}

/** The leader applies what no follower has, and the next one fetches the same messages again. */
const LEADER_LOST: Partial<Scenario> = {
  origin: { synthetic: { messages: 100, rate: 200 } },
  faults: [
    { link: 'all', when: { term: 1 }, latency: '100ms', for: '1m' },
    { kill: 'leader', when: { applied: 10 } },
  ],
};
const RECREATED: Partial<Scenario> = {
  origin: { synthetic: { messages: 100, rate: 10 } },
  faults: [{ originRecreate: 200, when: { applied: 2 } }],
};

brokenSystems('lockstep run', {
  correct: { 'all threads restart': outcomeOf('run', ALL_RESTARTED) },
  broken: {
    'threads forget their journals': failing(
      'threads',
      ALL_RESTARTED,
      'forgetful-journal',
      'durability:',
    ),
    'simulated replicas forget their journals': failing(
      'sim',
      ALL_RESTARTED,
      'forgetful-journal',
      'durability:',
    ),
    'a thread commits without a majority': failing(
      'threads',
      LEADER_LOST,
      'commits-alone',
      'state machine safety:',
    ),
    'threads go on with a recreated origin': failing(
      'threads',
      RECREATED,
      'no-identity',
      'phantom',
    ),
  },
  nothingHappened: { 'the time limit comes first': outcomeOf('run --on sim --time-limit 1ms', {}) },
});

let shard: Promise<Ended> | undefined;

/** Merges a real first shard with a second one that differs from it in these fields. */
function merged(change: object): () => Promise<Outcome> {
  return async () => {
    shard ??= execute('sweep --seeds 4 --shard 1/2 --cores 1 --json', {});
    const first = JSON.parse((await shard).stdout) as { asked: object };
    const second = { ...first, asked: { ...first.asked, shard: '2/2' }, ...change };
    return outcomeOfCommand(await lockstepHere(['merge', jsonFile(first), jsonFile(second)]));
  };
}

const failed = [{ seed: 2, verdict: 'violated', property: 'log matching', text: '', replay: '' }];

brokenSystems('lockstep merge', {
  correct: { 'both shards ran their seeds': merged({}) },
  broken: {
    'a shard is violated': merged({ verdict: 'violated', failed }),
    'a shard says held and lists a failed seed': merged({ failed }),
  },
  nothingHappened: { 'a shard says held and ran no seed': merged({ seeds: 0 }) },
  undecidable: {
    'a shard says held and lacks a seed': merged({ seeds: 1 }),
    'a shard says held and gave up a seed': merged({ unfinished: [6] }),
  },
});

it('merge refuses shards whose scenarios have one path and different content', async () => {
  const path = scenarioPath({});
  const sweepShard = async (part: string): Promise<string> => {
    const { stdout } = await lockstepHere([
      'sweep',
      path,
      '--seeds',
      '2',
      '--shard',
      part,
      '--json',
    ]);
    return jsonFile(JSON.parse(stdout) as object);
  };
  const first = await sweepShard('1/2');
  copyFileSync(scenarioPath({ replicas: 1 }), path);
  expect((await lockstepHere(['merge', first, await sweepShard('2/2')])).code).toBe(64);
});
