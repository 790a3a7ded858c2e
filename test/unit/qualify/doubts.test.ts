/** A loss is no finding if the faults have erased more copies than a stream survives. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { Doubts } from '../../../src/qualify/doubts.js';
import type { Published } from '../../../src/qualify/ledger.js';
import type { JudgeOptions } from '../../../src/qualify/stream-copies.js';
import { symptomOf } from '../../../src/qualify/stream-result.js';
import { afterFaults, SHARED } from '../../support/after-faults.js';

const LOSS = symptomOf({ symptom: 'lost', amount: 2, parts: [], text: 'n1 lost 2 messages' });

/** @param erased  by kind of storage: how many servers lost it at once */
async function doubtsOf(config: Json, erased: Record<string, number>): Promise<Doubts> {
  const monitor = { erasedAtOnce: (_: string, storage: string) => erased[storage] ?? 0 };
  return new Doubts((await afterFaults(config)).stream, { monitor } as unknown as JudgeOptions);
}

it('a mirror has to give back a message from after the faults', async () => {
  const { stream: origin } = await afterFaults({});
  const { stream } = await afterFaults({ mirror: { name: 'S' } }, {}, { origin });
  const options = { disturbances: SHARED.disturbances } as JudgeOptions;
  const doubtsAfter = (sentMs: number): string[] => {
    stream.sizes.set({ sentMs } as Published, 100);
    return new Doubts(stream, options).withoutNewMessage;
  };
  expect(doubtsAfter(0)).toEqual([expect.stringContaining('no message from after the faults')]);
  expect(doubtsAfter(Date.now())).toEqual([]);
});

it.each([
  [{ num_replicas: 3 }, { file: 1, buffer: 3, memory: 3 }],
  [{ num_replicas: 3, storage: 'memory' }, { memory: 1 }],
  [{ num_replicas: 1 }, { buffer: 1, memory: 1 }],
])('%j has to survive the loss of %j', async (config, erased) => {
  expect((await doubtsOf(config, erased)).unlessErased([LOSS])).toEqual([LOSS]);
});

it.each([
  [{ num_replicas: 3 }, { file: 2 }, '2 servers with a copy lost all file storage'],
  [{ num_replicas: 1, storage: 'memory' }, { memory: 1 }, 'in a scenario of its own'],
  [{ num_replicas: 1, persist_mode: 'async' }, { buffer: 1 }, 'persist_mode: async delays'],
])('%j is undecided after the loss of %j', async (config, erased, why) => {
  const doubts = await doubtsOf(config, erased);
  expect(doubts.unlessErased([LOSS])).toMatchObject([
    { verdict: 'inconclusive', text: expect.stringContaining(why) as string },
    { verdict: 'inconclusive', text: LOSS.text },
  ]);
  expect(doubts.unlessErased([])).toEqual([]);
});
