/** The matchers and waits of a cluster, against simulated clusters and scripted drivers. */
import type { Assertion } from 'vitest';
import {
  startCluster,
  type Cluster,
  type ErrorData,
  type PlayResult,
} from '../../../../src/index.js';
import '../../../../src/kit/vitest/index.js';
import {
  brokenSystems,
  outcomeOfMatcher,
  outcomeOfWait,
  type Outcome,
} from '../../../support/broken-systems.js';
import { planOf, playOn, type Puppet } from '../../../support/run/fake-driver.js';

type System = () => Promise<PlayResult>;
type Act = (cluster: Cluster) => Promise<unknown>;

const SOON = { within: '100ms' };

function start(): Promise<Cluster> {
  return startCluster({
    on: 'sim',
    beyondQuorum: true,
    origin: { synthetic: { messages: 10, rate: 100 } },
  });
}

/** Several matchers look at the same result. */
function simulated(act: Act): System {
  let result: PlayResult | undefined;
  return async () => {
    if (result !== undefined) return result;
    await using cluster = await start();
    await act(cluster);
    return (result = await cluster.verify());
  };
}

/** A driver whose replicas do this, and then reach the end of the origin. */
function scripted(act: (driver: Puppet) => void): System {
  const step = (driver: Puppet): void => {
    driver.lead('r1');
    act(driver);
    driver.hold(driver.origin.last);
  };
  return () => playOn(planOf(), { steps: [[0, step]] });
}

const killLeader: Act = (cluster) => cluster.inject({ kill: 'leader', at: '30ms' });
const freezeLeader: Act = (cluster) =>
  cluster.inject({ freeze: 'leader', at: '30ms', for: '500ms' });
const killFollowers: Act = async (cluster) => {
  await cluster.inject({ kill: 'follower' });
  await cluster.inject({ kill: 'follower' });
};
const killAll: Act = async (cluster) => {
  for (const kill of ['r1', 'r2', 'r3']) await cluster.inject({ kill });
};
const wipeAll: Act = async (cluster) => {
  await cluster.caughtUp();
  await Promise.all(
    ['r1', 'r2', 'r3'].map((wipe) => cluster.inject({ wipe, restartAfter: '10ms' })),
  );
  await cluster.pass('20ms');
};

const SYSTEMS = {
  'no fault': simulated((cluster) => cluster.caughtUp()),
  'a killed leader': simulated(killLeader),
  'a frozen leader': simulated(freezeLeader),
  'a majority lost at the start': simulated(killFollowers),
  'a majority lost at the end': simulated((cluster) =>
    cluster.caughtUp().then(() => killFollowers(cluster)),
  ),
  'all replicas wiped': simulated(wipeAll),
  'one replica skips a message': scripted((driver) => driver.hold(10, ['r2'], [7])),
  'all replicas skip the same message': scripted((driver) => driver.hold(10, undefined, [7])),
  'two leaders in one term': scripted((driver) => {
    driver.replica('r2', { kind: 'role', role: 'leader', term: 2, leader: null, cause: 'won' });
  }),
  'a restart loses entries, which are fetched again': scripted((driver) => {
    driver.emit({
      kind: 'violation',
      property: 'durability',
      slot: 'r2',
      seq: null,
      text: '',
      atMs: driver.now(),
    });
  }),
  'a server loses the stream, which is fetched again': scripted((driver) => {
    const property = 'what is stored is kept';
    driver.emit({
      kind: 'violation',
      property,
      slot: null,
      seq: null,
      text: '',
      atMs: driver.now(),
    });
  }),
  'no leader is ever elected': () => playOn(planOf(), { leaderAtMs: null }),
  'the run is aborted before it starts': () =>
    playOn(planOf(), {}, { signal: AbortSignal.abort() }),
} satisfies Record<string, System>;

type Name = keyof typeof SYSTEMS;

function matched(
  match: (is: Assertion<PlayResult>) => unknown,
  broken: readonly Name[],
  empty: readonly Name[] = [],
): Parameters<typeof brokenSystems<object>>[1] {
  const cases = (names: readonly Name[]): Record<string, () => Promise<Outcome>> =>
    Object.fromEntries(
      names.map((name) => [
        name,
        async () => outcomeOfMatcher<PlayResult>(await SYSTEMS[name](), match),
      ]),
    );
  return {
    correct: cases(['a killed leader']),
    broken: cases(broken),
    nothingHappened: cases([
      'no leader is ever elected',
      'the run is aborted before it starts',
      ...empty,
    ]),
  };
}

const SKIPS = ['one replica skips a message', 'all replicas skip the same message'] as const;
const FORGETS = 'a restart loses entries, which are fetched again';
const UNSAFE = ['two leaders in one term', FORGETS] as const;
const WIPED = ['all replicas wiped'] as const;

brokenSystems(
  'toHaveHeld',
  matched((is) => is.toHaveHeld(), [...SKIPS, ...UNSAFE], WIPED),
);
brokenSystems(
  'toHoldRaftInvariants',
  matched((is) => is.toHoldRaftInvariants(), UNSAFE),
);
brokenSystems(
  'toHaveLostNothing',
  matched(
    (is) => is.toHaveLostNothing(),
    [...SKIPS, FORGETS, 'a server loses the stream, which is fetched again'],
    WIPED,
  ),
);
brokenSystems(
  'toMirrorExactly',
  matched((is) => is.toMirrorExactly(), [...SKIPS, 'a majority lost at the start'], WIPED),
);
brokenSystems(
  'toRecoverWithin',
  matched(
    (is) => is.toRecoverWithin('100ms'),
    ['a frozen leader', 'a majority lost at the end'],
    ['no fault'],
  ),
);
brokenSystems(
  'toHaveElected',
  matched((is) => is.toHaveElected(), ['a majority lost at the end']),
);
brokenSystems(
  'toHaveElected',
  matched((is) => is.toHaveElected({ times: 2 }), ['no fault']),
);
brokenSystems(
  'toHaveElected',
  matched((is) => is.toHaveElected({ times: 2, atLeast: 1 }), ['no fault']),
);

/** A leader that proposes a skip of this length as one batch. */
function skipping(commands: number, refused: ErrorData | null = null): () => Promise<Outcome> {
  const run = scripted((driver) => {
    const batch = { term: 2, first: 1, last: commands, count: commands, refused };
    driver.replica('r1', { kind: 'propose', what: 'skips', ...batch });
  });
  return async () => outcomeOfMatcher(await run(), (is) => is.toSkipInBatches({ atMost: 10_000 }));
}

brokenSystems('toSkipInBatches', {
  correct: { 'a batch of 10,000': skipping(10_000) },
  broken: { 'a batch of 10,001': skipping(10_001) },
  nothingHappened: { 'the only batch is refused': skipping(5, { code: 'overrun', message: '' }) },
});

function waited(act: Act, wait: Act): () => Promise<Outcome> {
  return async () => {
    await using cluster = await start();
    await act(cluster);
    return await outcomeOfWait(wait(cluster));
  };
}

const caughtUp: Act = (cluster) => cluster.caughtUp({ within: '200ms' });
const elected: Act = (cluster) => cluster.elected(SOON);
const steppedDown: Act = (cluster) => cluster.when({ applied: 8 }, SOON).stepDown('leader');

brokenSystems('Cluster.caughtUp', {
  correct: { 'a killed leader': waited(killLeader, caughtUp) },
  broken: {
    'one replica stays behind': waited(
      (cluster) => cluster.inject({ freeze: 'follower', for: '1s' }),
      caughtUp,
    ),
    'the replicas had everything and were wiped': waited(wipeAll, caughtUp),
  },
  nothingHappened: { 'no replica runs': waited(killAll, caughtUp) },
});

brokenSystems('Cluster.elected', {
  correct: { 'a killed leader': waited(killLeader, elected) },
  broken: {
    'the leader is frozen': waited(freezeLeader, elected),
    'the leader has lost its majority': waited(killFollowers, elected),
  },
  nothingHappened: { 'no replica runs': waited(killAll, elected) },
});

brokenSystems('Cluster.when', {
  correct: { 'the state is reached': waited(elected, steppedDown) },
  broken: { 'the mirror stops before the state': waited(killFollowers, steppedDown) },
  nothingHappened: { 'no replica runs': waited(killAll, steppedDown) },
});
