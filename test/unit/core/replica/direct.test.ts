import { expect, it } from 'vitest';
import { DirectLog } from '../../../../src/core/replica/direct.js';
import { A, batchOf, journalOf } from '../../../support/core/raft-node.js';

it('direct log: a restart leads the next term', () => {
  expect(new DirectLog(A, journalOf([1, 3])).ready().persist?.term).toBe(4);
});

it('direct log: a write commits only its own entries', () => {
  const log = new DirectLog(A, null);
  log.persisted(log.ready().persist!.ticket);
  log.propose(1, batchOf());
  const { ticket } = log.ready().persist!;
  log.propose(1, batchOf());
  log.persisted(ticket);
  expect([log.commit, log.lastIndex]).toEqual([1, 2]);
});
