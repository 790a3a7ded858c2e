import { expect, it } from 'vitest';
import type { Published } from '../../../../src/qualify/ledger.js';
import { messageIds } from '../../../../src/qualify/workloads/message-ids.js';

it('an id that came twice at once was called a duplicate, and is new when it comes again', async () => {
  const [unanswered, unnamed] = [
    { failure: 'no answer' },
    { failure: 'duplicate', duplicateOf: 0 },
  ];
  const answers = new Map<number, object>([
    [3, unanswered],
    [4, unnamed],
  ]);
  let count = 0;
  const send = (): object => {
    const answer = answers.get(++count);
    const message = { id: count, seq: answer ? null : count, sentMs: 0, acknowledgedMs: 0 };
    return { message, duplicateOf: null, failure: null, ...answer };
  };
  const configs = (): object[] => [{}];
  const client = messageIds.clientOf({
    configs,
    configsSince: configs,
    disturbances: { areOn: false },
    mayLackMessages: () => false,
    publisher: { send, nextSubject: () => 'a' },
  } as never);
  expect([await client.load!.step(), await client.load!.step()]).toEqual(['no answer', null]);
  const seqOf = ({ seq }: Published): number | null => seq;
  const seen = { held: new Map(), seqOf, removedMs: () => Infinity };
  expect(await client.audit(seen as never)).toContainEqual(
    expect.objectContaining({ symptom: 'lost', parts: ['duplicates'], amount: 1 }),
  );
});
