/** Shrinking, against servers that fail by a rule. */
import { expect, it } from 'vitest';
import { findingsOf } from '../../../src/qualify/findings.js';
import { planExplicit, type ExplicitScenario } from '../../../src/qualify/plan.js';
import type { StreamsRun, StreamsSummary } from '../../../src/qualify/run.js';
import { shrink, type Shrunk } from '../../../src/qualify/shrink.js';

const SCENARIO: ExplicitScenario = {
  version: 1,
  name: 'a test',
  streams: [
    { config: { name: 'A' } },
    { config: { name: 'B' } },
    { config: { name: 'M', mirror: { name: 'B' } } },
  ],
  faults: [
    { freeze: 'r1', at: '1s' },
    { id: 'other', update: { max_msgs: 5 }, stream: ['A'], at: '2s' },
    { stop: 'r3', after: 'other' },
    { id: 'scale', update: { num_replicas: 3 }, stream: ['A', 'M'], at: '3s' },
    { kill: 'r2', after: 'scale' },
  ],
};

/** M loses messages if `fails` says so. Each fault hits the server that leads M. */
function runOf(
  scenario: ExplicitScenario,
  fails: (kinds: string[]) => boolean,
  verdict = 'violated',
): StreamsRun {
  const plan = planExplicit(scenario, false);
  const faults = plan.faults.map(({ id, action }) => ({
    id,
    kind: action.kind,
    roles: { M: 'leader' },
    met: ['M'],
  }));
  const lost = {
    name: 'M',
    verdict,
    symptom: 'lost',
    symptoms: [{ symptom: 'lost', verdict }],
    workloads: [],
  };
  const streams = fails(faults.map(({ kind }) => kind)) ? [lost] : [];
  const summary = { reasons: [], faults, streams } as unknown as StreamsSummary;
  return {
    plan,
    summary,
    untested: new Map(),
    created: [],
    events: [],
    endMs: 0,
    serverFiles: new Map(),
  };
}

function shrunk(fails: (kinds: string[]) => boolean, runsLeft = Infinity): Promise<Shrunk> {
  const run = runOf(SCENARIO, () => true);
  return shrink({ run, finding: findingsOf(run.summary)[0]! }, (scenario) =>
    Promise.resolve(runsLeft-- > 0 ? runOf(scenario, fails) : null),
  );
}

it('keeps the stream, its origin and the faults that it takes, aimed by role', async () => {
  const { run, ...rate } = await shrunk(
    (kinds) => kinds.includes('update') && kinds.includes('kill'),
  );
  expect(run.plan.streams.map(({ config }) => config.name)).toEqual(['B', 'M']);
  expect(run.plan.scenario.faults).toEqual([
    { id: 'scale', update: { num_replicas: 3 }, stream: ['M'], at: '3s' },
    { kill: 'leader', stream: 'M', after: 'scale' },
  ]);
  expect(rate).toMatchObject({ failed: 5, repeats: 5, isMinimal: true });
});

it('a fault takes the time of the removed one that it followed', async () => {
  const { run } = await shrunk((kinds) => kinds.includes('stop'));
  expect(run.plan.scenario.faults).toEqual([{ stop: 'leader', stream: 'M', at: '2s' }]);
});

it('awaits a stall briefly, and goes back if the real limit does not confirm it', async () => {
  const first = runOf(SCENARIO, () => true, 'stalled');
  const limits: (string | undefined)[] = [];
  const { run, ...rate } = await shrink(
    { run: first, finding: findingsOf(first.summary)[0]! },
    (scenario) => {
      const limit = scenario.expect?.stallAtMost;
      limits.push(limit);
      const needed = limit === undefined ? ['kill', 'update'] : ['kill'];
      return Promise.resolve(
        runOf(scenario, (kinds) => needed.every((kind) => kinds.includes(kind)), 'stalled'),
      );
    },
  );
  expect([...new Set(limits)]).toEqual(['15s', undefined]);
  expect(run.plan.scenario.expect).toBeUndefined();
  expect(run.plan.faults.map(({ action }) => action.kind)).toEqual([
    'freeze',
    'stop',
    'update',
    'kill',
  ]);
  expect(rate).toMatchObject({ failed: 5, repeats: 5, isMinimal: false });
});

it('removes all faults if it takes none', async () => {
  expect((await shrunk(() => true)).run.plan.faults).toEqual([]);
});

it('keeps the first run of a finding that never comes again, and says so', async () => {
  const { run, ...rate } = await shrunk(() => false);
  expect(run.plan.scenario).toMatchObject(SCENARIO);
  expect(rate).toMatchObject({ failed: 0, repeats: 5 });
});

it('when its time is over, it keeps the smallest scenario so far with its rate', async () => {
  const { run, ...rate } = await shrunk((kinds) => kinds.includes('kill'), 4);
  expect([run.plan.streams.length, run.plan.faults.length]).toEqual([2, 4]);
  expect(rate).toMatchObject({ failed: 2, repeats: 2, isMinimal: false });
});
