import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import type { StoredMessage } from '../../../src/core/stream/types.js';
import { API_ERROR } from '../../../src/nats/assumptions.js';
import { TestedConsumer } from '../../../src/qualify/consumer.js';
import { Ledger } from '../../../src/qualify/ledger.js';

const fates = fc.array(
  fc.record({ isAcknowledged: fc.boolean(), hasExpired: fc.boolean(), deliveries: fc.nat(2) }),
);

describe('a consumer of a scenario with streams', () => {
  it('fails exactly if an acknowledged message that is still stored was never delivered', async () => {
    const property = fc.asyncProperty(fates, async (messages) => {
      const ledger = new Ledger(0);
      const consumer = new TestedConsumer('S', 'books', ({ payload }) => ledger.identify(payload));
      const held = new Map(
        messages.map(({ isAcknowledged, deliveries }, at) => {
          const message = ledger.add('s', 16, 0);
          if (isAcknowledged) message.seq = at + 1;
          for (let nth = 0; nth < deliveries; nth++)
            consumer.take({ subject: 's', data: ledger.payloadOf(message) });
          return [at + 1, message];
        }),
      );
      const messageFrom = (_: string, from: number): Promise<StoredMessage | null> => {
        const seq = messages.findIndex(({ hasExpired }, at) => at + 1 >= from && !hasExpired) + 1;
        return Promise.resolve(seq === 0 ? null : ({ seq } as StoredMessage));
      };
      const admin = { consumerInfo: () => Promise.resolve({}), messageFrom };
      const owed = messages.findIndex(
        ({ isAcknowledged, hasExpired, deliveries }) =>
          isAcknowledged && !hasExpired && deliveries === 0,
      );
      const text = expect.stringMatching(`, from ${owed + 1}$`);
      expect(await consumer.obstacle(admin, held)).toEqual(
        owed === -1 ? null : { symptom: 'undelivered', amount: expect.any(Number), text },
      );
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it.each([
    [new LockstepError('originRefused', '', { apiError: API_ERROR.consumerNotFound }), 'vanished'],
    [new LockstepError('timeout', 'no answer'), 'unavailable'],
  ])('%s: %s', async (error, symptom) => {
    const refuse = (): Promise<never> => Promise.reject(error);
    const consumer = new TestedConsumer('S', 'books', () => null);
    const admin = { consumerInfo: refuse, messageFrom: refuse };
    expect(await consumer.obstacle(admin, new Map())).toMatchObject({ symptom });
  });
});
