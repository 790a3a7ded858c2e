import { expect, it } from 'vitest';
import { rollups } from '../../../../src/qualify/workloads/rollups.js';
import type { Context } from '../../../../src/qualify/workloads/workload.js';

it.each([
  [1, {}, ['refused', null, null], 1],
  [1, null, ['refused', null, null], -1],
  [Infinity, {}, ['refused', 'refused', 'refused'], 1],
])(
  '%d rollups of old subjects are refused after the faults, and leave %j',
  async (refusals, last, failures, turn) => {
    const disturbances = { areOn: true };
    const old = new Set<string>();
    const refused: string[] = [];
    const taken: string[] = [];
    const send = (subject: string, headers: object): object => {
      if (disturbances.areOn) old.add(subject);
      const isRejected =
        !disturbances.areOn &&
        'Nats-Rollup' in headers &&
        old.has(subject) &&
        refused.length < refusals;
      if (isRejected) refused.push(subject);
      else if ('Nats-Rollup' in headers && !disturbances.areOn) taken.push(subject);
      return { message: { subject, isRejected }, failure: isRejected ? 'refused' : null };
    };
    const configs = (): object[] => [{ name: 'S', subjects: ['s.*'] }];
    const admin = { lastMessage: () => Promise.resolve(last) };
    const context = { admin, configs, disturbances, publisher: { send } } as unknown as Context;
    const { step } = rollups.clientOf(context).load!;
    await step();
    disturbances.areOn = false;
    expect([await step(), await step(), await step()]).toEqual(failures);
    // The refused subject has its next turn after the other one, unless it has lost its message.
    expect([...refused, ...taken].slice(1, 3).indexOf(refused[0]!)).toBe(turn);
  },
);

it('of four subjects, one has a long history, one has none, and two get messages after a rollup', async () => {
  const histories = new Map<string, string>();
  const send = (subject: string, headers: object): object => {
    histories.set(
      subject,
      `${histories.get(subject) ?? ''}${'Nats-Rollup' in headers ? 'R' : '.'}`,
    );
    return { message: { subject }, failure: null };
  };
  const configs = (): object[] => [{ name: 'S', subjects: ['s.*'] }];
  const context = { configs, disturbances: { areOn: true }, publisher: { send } };
  const { step } = rollups.clientOf(context as unknown as Context).load!;
  for (let count = 0; count < 6; count++) await step();
  expect([...histories.values()]).toEqual([
    '.',
    '.',
    '..R....R..',
    '............R',
    'R..R',
    '..R..',
  ]);
});
