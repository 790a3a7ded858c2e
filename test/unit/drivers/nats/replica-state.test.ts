/** Who leads on servers: only a member that was elected. */
import { expect, it } from 'vitest';
import type { SeenGroup } from '../../../../src/nats/servers/monitor.js';
import { observationOf } from '../../../../src/drivers/nats/replica-state.js';

const STATE = { first: 1, last: 9, messages: 9, deleted: 0 };
const LEADS: SeenGroup = { role: 'leader', term: 3 };

it.each([
  // Started again: its raft group does not run yet, and it takes itself for the leader.
  ['2.15', 'n1', null, ['n2', 'n2'], null],
  ['2.15', 'n1', LEADS, [null, null], 'leader'],
  ['2.9', 'n1', null, ['n2', 'n2'], 'follower'],
  ['2.9', 'n1', null, ['n1', null], 'leader'],
  ['2.9', 'n2', null, ['n2', null], 'follower'],
  // One replica.
  ['2.15', null, null, [], 'leader'],
])(
  '%s names %s, its group is %j, the others name %j: %s',
  (version, leader, group, named, role) => {
    const stream = { state: STATE, leader, group: null, hiddenConsumers: [] };
    const options = { reportsGroups: version !== '2.9', namedByOthers: named };
    const observed = observationOf({ server: 'n1', stream, group }, options);
    expect(observed?.role ?? null).toBe(role);
  },
);
