import { expect, it } from 'vitest';
import { LockstepError } from '../../../../src/base/errors.js';
import { textOf, type Json } from '../../../../src/base/json.js';
import { lifecycle } from '../../../../src/qualify/workloads/lifecycle.js';
import type { Context, Seen } from '../../../../src/qualify/workloads/workload.js';

it.each([
  [['created', 'created'], []],
  [['updated', 'updated'], []],
  [['created', 'updated'], ['outdated']],
])('after an unanswered update, two replicas have %j', async (descriptions, symptoms) => {
  let created: Json = {};
  const copiesOf = (name: string): Promise<Map<string, Json>> => {
    const own = name === textOf(created['name']) ? descriptions : [];
    return Promise.resolve(
      new Map(own.map((description, at) => [`n${at}`, { ...created, description }])),
    );
  };
  const client = lifecycle.clientOf({
    stream: 'S',
    configs: () => [{ name: 'S', num_replicas: 2 }],
    disturbances: { areOn: false },
    inventory: { copiesOf },
    admin: {
      createStream: (config: Json) => Promise.resolve({ config: (created = config) }),
      updateStream: () => Promise.reject(new LockstepError('timeout', 'no response')),
    },
  } as unknown as Context);
  expect(await client.load!.step()).toBe('no response');
  expect((await client.audit({} as Seen)).map(({ symptom }) => symptom)).toEqual(symptoms);
});
