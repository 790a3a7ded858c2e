/** What a run has to show: which faults are demanded, and which plans are refused for them. */
import { describe, expect, it } from 'vitest';
import type { TestDriver } from '../../../src/drivers/driver-names.js';
import { driverOf, selectDrivers } from '../../../src/drivers/drivers.js';
import { natsDriverOn } from '../../../src/drivers/nats/driver.js';
import {
  planOn,
  untriggeredFaults,
  withOptionalFaults,
  type FaultOutcome,
} from '../../../src/run/required-faults.js';
import type { Driver } from '../../../src/run/driver.js';
import { BASE, NO_FILES, planOf, refused } from '../../support/scenario/plans.js';
import { planForDrivers } from '../../../src/run/supported-faults.js';

const KILL = { kill: 'leader', at: '1s' };
const DROP = { dropConsumer: true, at: '1s' };

/** What is said when each fault of the scenario stays away but those that are named. */
function unmet(scenario: object, happened: readonly string[] = [], typedFrom?: number): string[] {
  const options = typedFrom === undefined ? {} : { typedFrom };
  const plan = planOn(
    planForDrivers({ ...BASE, ...scenario }, 'test', NO_FILES, options),
    'threads',
  );
  const fates = plan.faults.map((fault): FaultOutcome => {
    const isMet = happened.includes(fault.id);
    return { fault, status: isMet ? 'installed' : 'uncovered', reason: isMet ? null : 'late' };
  });
  return untriggeredFaults(plan, fates, 'threads').map(({ text }) => text);
}

describe('demands', () => {
  const two = [
    { id: 'k', ...KILL },
    { id: 'd', ...DROP },
  ];

  it.each<[string, object, readonly string[], readonly string[]]>([
    ['without expect.covered each fault', { faults: two }, ['k'], ['dropConsumer (d)']],
    ['covered: a kind', { faults: two, expect: { covered: ['kill'] } }, [], ['kill (k)']],
    ['covered: nothing', { faults: two, expect: { covered: [] } }, [], []],
    ['other expectations do not matter', { faults: two, expect: {} }, ['d'], ['kill (k)']],
    [
      'covered: one of a kind is enough',
      { faults: [...two, { id: 'e', ...DROP }], expect: { covered: ['dropConsumer'] } },
      ['e'],
      [],
    ],
    ['on: another driver', { faults: [{ ...KILL, on: ['sim', 'nats'] }, two[1]!] }, ['d'], []],
  ])('%s', (_, scenario, happened, ids) => {
    expect(unmet(scenario, happened)).toEqual(ids.map((id) => `${id} was uncovered: late`));
  });

  it('a --fault is demanded beside the faults that the file names', () => {
    const faults = { faults: two, expect: { covered: [] } };
    expect(unmet(faults, [], 1)).toEqual(['dropConsumer (d) was uncovered: late']);
  });

  it('each stroke of a repeated one, in one line if they share a reason', () => {
    const faults = [{ id: 'd', ...DROP, every: '10ms', repeat: 6 }];
    expect(unmet({ faults }, ['d'])).toEqual([
      'dropConsumer (d#2, d#3, d#4 and 2 more) were uncovered: late',
    ]);
  });

  it('a kind that no fault is of', () => {
    const text = 'kill is required, but the scenario has no such fault on threads';
    expect(unmet({ expect: { covered: ['kill'] } })).toEqual([text]);
  });

  it('one seed of a sweep: kinds alone', () => {
    const plan = withOptionalFaults(planOf({ faults: two }));
    expect(plan.faults.map(({ optional }) => optional)).toEqual([true, true]);
  });
});

const GAP = { synthetic: { messages: 100, gaps: [{ after: 50, count: 500 }] } };
const THEIRS = natsDriverOn({ connection: {}, allowFaults: true, name: 'C' });

/** The line that a scenario is refused with. */
function line(scenario: object, ...on: readonly (TestDriver | Driver)[]): string {
  const drivers = on.map((each) => (typeof each === 'string' ? driverOf('on', each) : each));
  const players = selectDrivers(drivers, 'use --on');
  return refused(() => planForDrivers({ ...BASE, ...scenario }, 'a.yaml', NO_FILES, { players }));
}

function accepts(scenario: object, ...on: readonly TestDriver[]): void {
  const players = selectDrivers(
    on.map((name) => driverOf('on', name)),
    'use --on',
  );
  planForDrivers({ ...BASE, ...scenario }, 'a.yaml', NO_FILES, { players });
}

describe('demands: impossible faults are refused', () => {
  it.each<[object, TestDriver | Driver, string]>([
    [
      { faults: [{ slowDisk: 'r1', at: '1s' }] },
      'nats',
      "slowDisk cannot happen on nats: lockstep does not control a server's disk; use " +
        '--on threads or sim',
    ],
    [
      { faults: [{ reload: 'leader', at: '1s' }] },
      'sim',
      'reload cannot happen on sim: only real servers support it; use --on nats',
    ],
    [
      { faults: [{ flap: 'leader', at: '1s' }] },
      'nats',
      'flap cannot happen on nats: a server that steps down cannot be made to win the next ' +
        'election; use --on threads or sim',
    ],
    [
      { faults: [KILL] },
      THEIRS,
      'kill cannot happen on nats: lockstep did not start these servers, so it can only use ' +
        'their API; leave --cluster out',
    ],
    [
      { faults: [{ stepDown: 'leader', when: { phase: 'noop' } }] },
      'nats',
      'stepDown cannot happen on nats: a server does not report its phase; use --on ' +
        'threads or sim',
    ],
    [
      { origin: GAP, faults: [{ stepDown: 'leader', when: { skipped: 501 } }] },
      'sim',
      'stepDown cannot happen on sim: it waits for skipped >= 501, and the gaps of the origin have ' +
        '500 sequences; change the fault, or leave it out',
    ],
    [
      { origin: GAP, faults: [{ stepDown: 'leader', when: { applied: 102 } }] },
      'threads',
      'stepDown cannot happen on threads: it waits for applied >= 102, and the origin has 101 ' +
        'messages, including its sentinel; change the fault, or leave it out',
    ],
    [
      { replicas: 1, faults: [{ slow: 'follower', at: '1s' }] },
      'sim',
      'slow cannot happen on sim: a cluster of one has no raft, and no followers; change the fault, ' +
        'or leave it out',
    ],
    [
      { faults: [{ clockRate: 'r1', factor: 1, at: '1s' }] },
      'sim',
      'clockRate cannot happen on sim: a factor of 1 changes nothing; change the fault, or leave it ' +
        'out',
    ],
    [
      { replicas: 1, faults: [{ replace: 'r1', at: '0ms' }] },
      'sim',
      'replace cannot happen on sim: a cluster of one has raft only if the faults that it starts with add a ' +
        'replica; change the fault, or leave it out',
    ],
  ])('%j', (scenario, driver, text) => {
    expect(line(scenario, driver)).toBe(`a.yaml: faults[0]: ${text}`);
  });

  it('faults that follow such a fault; the next strike of a repeated fault does not wait for it', () => {
    const faults = [
      { id: 'a', reload: 'r1', at: '1s' },
      { dropConsumer: true, after: 'a' },
    ];
    expect(line({ faults, expect: { covered: ['dropConsumer'] } }, 'threads')).toBe(
      'a.yaml: faults[1]: dropConsumer cannot happen on threads: it follows a fault that cannot ' +
        'happen there: only real servers support it; use --on nats',
    );
  });

  it('a kind that no fault is of', () => {
    expect(line({ faults: [KILL], expect: { covered: ['freeze'] } }, 'sim')).toBe(
      'a.yaml: expect.covered: freeze is required, but no fault is of that kind; add one, or leave ' +
        'the word out',
    );
  });

  it('on any of the drivers that are to play', () => {
    const scenario = { faults: [{ flap: 'leader', at: '1s' }] };
    expect(line(scenario, 'sim', 'nats')).toContain('flap cannot happen on nats');
    accepts(scenario, 'sim', 'threads');
  });

  it('not when it is not demanded, or another one of its kind can', () => {
    const tears = { tornTail: 'r1', at: '1s' };
    accepts({ faults: [tears], expect: { covered: [] } }, 'nats');
    accepts({ faults: [{ ...tears, on: ['sim'] }] }, 'nats');
    accepts({ faults: [{ ...tears, on: ['sim'] }], expect: { covered: ['tornTail'] } }, 'nats');
    const flap = { flap: 'leader', at: '1s' };
    const others = [
      { ...flap, on: ['nats'] },
      { ...flap, on: ['sim'] },
    ];
    accepts({ faults: others, expect: { covered: ['flap'] } }, 'sim');
  });

  it('not if the outcome cannot be known beforehand', () => {
    const skips = { stepDown: 'leader', when: { skipped: 501 } };
    accepts({ origin: GAP, faults: [skips, { originDelete: 'next:50', at: '1ms' }] }, 'sim');
    accepts({ origin: { nats: { stream: 'ORDERS' } }, faults: [skips] }, 'threads');
    accepts({ origin: { module: { path: 'a.js' } }, faults: [skips] }, 'threads');
  });
});
