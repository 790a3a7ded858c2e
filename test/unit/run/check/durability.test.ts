import { expect, it } from 'vitest';
import { DurabilityRecord } from '../../../../src/run/check/durability.js';

const REPLY = { from: 'r1.1', to: 'r2.1', term: 3 } as const;

it.each([
  ['has everything', {}, false],
  ['lacks an acknowledged entry', { lastIndex: 8 }, true],
  ['lacks its term', { term: 2 }, true],
  ['lacks its vote', { vote: null }, true],
  ['has another vote', { vote: 'r3.1' }, true],
  [
    'had uncommitted entries replaced in a later term',
    { term: 4, vote: null, lastIndex: 5 },
    false,
  ],
  ['lacks an applied entry in a later term', { term: 4, lastIndex: 4 }, true],
])('a restarted replica that %s', (_, change, isLoss) => {
  const memory = DurabilityRecord.allocate();
  const before = new DurabilityRecord(memory);
  const acknowledgement = {
    ...REPLY,
    type: 'appendReply',
    accepted: true,
    hintIndex: 0,
    hintTerm: 0,
  } as const;
  before.sent({ ...acknowledgement, term: 2, index: 20 });
  before.sent({ ...REPLY, type: 'voteReply', pre: false, granted: true });
  before.sent({ ...acknowledgement, index: 9 });
  before.sent({ ...acknowledgement, index: 30, accepted: false });
  before.sent({ ...REPLY, type: 'voteReply', term: 7, pre: true, granted: true });
  before.applied(5);
  const log = { term: 3, vote: 'r2.1', lastIndex: 9, ...change };
  expect(new DurabilityRecord(memory).lossIn(log) !== null).toBe(isLoss);
});
