/** Mirrors that a durable consumer feeds: filter and start are the consumer's. */
import { describe, expect, it } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import type { JetStreamApi } from '../../../src/nats/jetstream/api.js';
import { withConsumerRules } from '../../../src/verify/feeding-consumer.js';
import { configNotes } from '../../../src/verify/config-notes.js';
import { compareFacts, counts, facts, message, STORED } from '../../support/verify/streams.js';
import type { StoredMessage } from '../../../src/core/stream/types.js';

const MIRROR = { mirror: { name: 'S', consumer: { name: 'FEED', deliver_subject: 'to.M' } } };
/** 1 to 6, on a and b in turn, a second apart. */
const ORIGIN = [1, 2, 3, 4, 5, 6].map((seq) =>
  message(seq, {
    subject: seq % 2 === 1 ? 'o.a' : 'o.b',
    timestamp: STORED + BigInt(seq) * 1_000_000_000n,
  }),
);
const at = (seconds: number): string =>
  new Date(Number(STORED / 1_000_000n) + seconds * 1_000).toISOString();

/** What is said of a mirror that holds these, fed by such a consumer. */
async function said(
  seqs: readonly number[],
  consumer: Record<string, unknown> | LockstepError,
): Promise<Record<string, number>> {
  const held: StoredMessage[] = ORIGIN.filter(({ seq }) => seqs.includes(seq));
  const api = {
    consumerInfo: (stream: string, name: string) => {
      expect([stream, name]).toEqual(['S', 'FEED']);
      if (consumer instanceof LockstepError) return Promise.reject(consumer);
      return Promise.resolve({ created: at(4.5), config: consumer });
    },
  } as Partial<JetStreamApi> as JetStreamApi;
  const mirror = await withConsumerRules(api, facts(held, { name: 'M', ...MIRROR }));
  const comparison = await compareFacts(ORIGIN, held, { origin: facts(ORIGIN), mirror });
  return counts(comparison);
}

describe('a durable consumer feeds the mirror', () => {
  it.each<[string, readonly number[], Record<string, unknown>, Record<string, number>]>([
    ['everything', [1, 2, 3, 4, 5, 6], { deliver_policy: 'all' }, {}],
    ['a filter', [1, 3, 5], { filter_subject: 'o.a' }, {}],
    ['a filter, and one is lost', [1, 5], { filter_subjects: ['o.a', 'o.c'] }, { missing: 1 }],
    [
      'a start by sequence',
      [4, 5, 6],
      { deliver_policy: 'by_start_sequence', opt_start_seq: 4 },
      { outOfScope: 3 },
    ],
    [
      'a start by time',
      [3, 4, 5, 6],
      { deliver_policy: 'by_start_time', opt_start_time: at(2.5) },
      { outOfScope: 2 },
    ],
    ['only what is new', [5, 6], { deliver_policy: 'new' }, { outOfScope: 4 }],
    ['from the last one on', [4, 6], { deliver_policy: 'last' }, { outOfScope: 3, missing: 1 }],
    [
      'the last one of each subject, then all',
      [3, 4, 6],
      { deliver_policy: 'last_per_subject', filter_subject: 'o.>' },
      { outOfScope: 2, missing: 1 },
    ],
  ])('%s', async (_title, held, consumer, found) => {
    expect(await said(held, consumer)).toEqual(found);
  });

  it('the consumer is hidden: missing messages may not have been selected', async () => {
    const hidden = new LockstepError('originRefused', 'no permission');
    expect(await said([1, 3], hidden)).toEqual({ unknown: 4 });
    const api = {
      consumerInfo: () => Promise.reject(hidden),
    } as Partial<JetStreamApi> as JetStreamApi;
    const mirror = await withConsumerRules(api, facts(ORIGIN, { name: 'M', ...MIRROR }));
    expect(configNotes({ origin: facts(ORIGIN), mirror })).toEqual([
      'M takes what the consumer FEED selects, which is not known: no permission',
    ]);
  });
});
