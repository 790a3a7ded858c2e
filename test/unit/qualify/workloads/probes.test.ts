import pLimit from 'p-limit';
import { expect, it } from 'vitest';
import { Ledger, type Published } from '../../../../src/qualify/ledger.js';
import { probesOf } from '../../../../src/qualify/workloads/probes.js';

it('no consumer sends its message before that of another is delivered', async () => {
  const ledger = new Ledger(0);
  ledger.add('s', 16, 0);
  const events: string[] = [];
  const publish = (subject: string, size: number): Promise<Published> => {
    events.push('sent');
    return Promise.resolve({ ...ledger.add(subject, size, 0), seq: 1 });
  };
  const context = { ledger, publisher: { subjects: ['s'], publish } as never };
  const worker = { selects: () => true, hasGot: () => events.push('got') > 0, leavesOpen: null };
  const probing = { inARow: 1, inTurn: pLimit(1) };
  await Promise.all([1, 2].map(() => probesOf(context, probing, worker)[0]!.send()));
  expect(events.slice(0, 3)).toEqual(['sent', 'got', 'sent']);
});
