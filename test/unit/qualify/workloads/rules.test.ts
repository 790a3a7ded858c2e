import { expect, it } from 'vitest';
import type { Published } from '../../../../src/qualify/ledger.js';
import { PUSHED_OUT, revivedIn } from '../../../../src/qualify/workloads/rules.js';
import type { Context } from '../../../../src/qualify/workloads/workload.js';

it.each([
  [2, [1], true],
  [2, [1, 3], false],
  [3, [1], false],
  [-1, [1], false],
])('with %d of a subject, %j of 1, 3 and 4 were pushed out: %s', (limit, seqs, is) => {
  const messages = ['a', 'b', 'a', 'a'].map(
    (subject, at) => ({ subject, seq: at + 1 }) as Published,
  );
  const context = {
    configs: () => [{ max_msgs_per_subject: limit }],
    ledger: { messages },
    subjectOf: ({ subject }: Published) => subject,
  } as unknown as Context;
  const held = new Map(seqs.map((seq) => [seq, messages[seq - 1]!]));
  const [found] = revivedIn(context, [{ server: 'n1', held, upTo: Infinity }], 'it', () => true);
  expect(found!.parts.includes(PUSHED_OUT)).toBe(is);
});
