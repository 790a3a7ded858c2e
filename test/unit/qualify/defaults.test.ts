import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { changedDefaults, defaultLines, type Created } from '../../../src/qualify/defaults.js';

function created(stream: string, answer: Json, consumer: string | null = null): Created {
  return { stream, consumer, request: `${stream} ${consumer}`, answer };
}

it('names each changed default once, with all that have it', () => {
  const run = (windowNs: number, pending: number): Created[] => [
    created('A', { duplicate_window: windowNs, max_msgs: -1 }),
    created('B', { duplicate_window: windowNs }),
    created('B', { max_ack_pending: pending }, 'books'),
  ];
  const changes = changedDefaults(run(120e9, 1_000), [...run(10e9, -1), ...run(10e9, -1)]);
  expect(defaultLines(changes)).toEqual([
    'changed default: duplicate_window from 2 min 0 s to 10 s, in A and B',
    'changed default: max_ack_pending from 1000 to -1, in books of B',
  ]);
});

it.each<[string, Created]>([
  ['a feature that only one version has', created('A', { compression: 'none' })],
  ['the metadata of the servers', created('A', { metadata: { '_nats.ver': '2' } })],
  ['the inbox of a run', created('A', { deliver_subject: '_INBOX.b' })],
  ['another configuration', { ...created('A', { max_msgs: 5 }), request: 'other' }],
])('%s is no changed default', (_, next) => {
  const answer = { max_msgs: -1, metadata: { '_nats.ver': '1' }, deliver_subject: '_INBOX.a' };
  expect(changedDefaults([created('A', answer)], [next])).toEqual([]);
});

it('names a limit that only one version sets', () => {
  const [without, limited] = [[created('A', {}, 'c')], [created('A', { max_batch: 100 }, 'c')]];
  const changes = [...changedDefaults(without, limited), ...changedDefaults(limited, without)];
  expect(defaultLines(changes)).toEqual([
    'changed default: max_batch from none to 100, in c of A',
    'changed default: max_batch from 100 to none, in c of A',
  ]);
});

it('names the limits that a stream sets for its consumers', () => {
  const limited = created('A', { consumer_limits: { inactive_threshold: 5e9 } });
  expect(defaultLines(changedDefaults([created('A', { consumer_limits: {} })], [limited]))).toEqual(
    ['changed default: consumer_limits.inactive_threshold from none to 5 s, in A'],
  );
});
