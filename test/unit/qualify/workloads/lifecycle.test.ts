import { expect, it } from 'vitest';
import { LockstepError } from '../../../../src/base/errors.js';
import { textOf, type Json } from '../../../../src/base/json.js';
import { lifecycle, UNUPDATED } from '../../../../src/qualify/workloads/lifecycle.js';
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

it('an old stream that is not found counts as deleted only after an earlier request', async () => {
  const streams = new Map<string, Json>();
  const notFound = new LockstepError('originRefused', 'not found', { apiError: 10_059 });
  const put = (config: Json): Json => (streams.set(textOf(config['name']), config), { config });
  const client = lifecycle.clientOf({
    stream: 'S',
    configs: () => [{ name: 'S', num_replicas: 1, max_consumers: 1 }],
    consumers: () => [],
    disturbances: { areOn: false },
    inventory: {
      copiesOf: (name: string) => new Map(streams.has(name) ? [['n1', streams.get(name)]] : []),
    },
    admin: {
      createStream: put,
      updateStream: put,
      deleteExisting: (name: string) =>
        name === 'S-lockstep-0' ? Promise.reject(notFound) : streams.delete(name),
    },
  } as unknown as Context);
  const { step } = client.load!;
  expect([await step(), await client.audit({} as Seen)]).toEqual([null, []]);
  expect([await step(), await step()]).toEqual(['not found', null]);
  expect(client.untested).toEqual(['a confirmed delete of an old stream']);
  expect(await client.audit({} as Seen)).toMatchObject([{ symptom: 'revived' }]);
});

it.each([
  [{ max_waiting: 512 }, []],
  [{ filter_subject: 'a' }, ['outdated']],
  [{ mem_storage: true }, ['outdated']],
  [{ deliver_policy: 'new' }, ['outdated']],
  [{ max_deliver: 1 }, ['outdated']],
  [{ max_ack_pending: 1 }, ['outdated']],
])(
  'the servers add %j at each update of a consumer, also in their answer: %j',
  async (added, symptoms) => {
    const stored = new Map<string, Json>();
    const put = (config: Json): Json => (stored.set(textOf(config['name']), config), { config });
    const client = lifecycle.clientOf({
      stream: 'S',
      configs: () => [{ name: 'S', num_replicas: 1 }],
      consumers: () => [],
      disturbances: { areOn: false },
      inventory: {
        copiesOf: (stream: string, consumer: string | null) =>
          new Map([stored.get(consumer ?? stream)].flatMap((each) => (each ? [['n1', each]] : []))),
      },
      admin: {
        createStream: put,
        updateStream: put,
        createDurable: (_: string, config: Json, isUpdate: boolean) =>
          put({
            max_deliver: -1,
            max_ack_pending: 1_000,
            ...config,
            ...(isUpdate && added),
            name: config['durable_name'],
          }),
        deleteExisting: (stream: string, consumer: string | null) =>
          stored.delete(consumer ?? stream),
      },
    } as unknown as Context);
    expect(await client.load!.step()).toBeNull();
    expect([...new Set((await client.audit({} as Seen)).map(({ symptom }) => symptom))]).toEqual(
      symptoms,
    );
  },
);

it.each([
  [1, true, []],
  [1, false, [UNUPDATED]],
  [2, true, [UNUPDATED]],
])('with seed %i and confirmed updates (%s), a fault leaves %j', async (seed, works, untested) => {
  const consumer = { change: () => (works ? Promise.resolve() : Promise.reject(new Error('no'))) };
  const disturbances = { lastUpsetMs: 0 };
  const requests: unknown[] = [];
  const note = (config: Json | string): Json => ({
    count: requests.push(typeof config === 'string' ? 'deleted' : config['description']),
  });
  const client = lifecycle.clientOf({
    stream: 'S',
    configs: () => [{ name: 'S', max_consumers: 1 }],
    consumers: () => [consumer],
    admin: { createStream: note, updateStream: note, deleteExisting: note },
    disturbances,
  } as unknown as Context);
  await client.prepare!(seed);
  disturbances.lastUpsetMs = Date.now();
  expect(client.untested).toEqual(untested);
  expect(requests).toEqual(['created', 'updated', 'created', 'deleted']);
});
