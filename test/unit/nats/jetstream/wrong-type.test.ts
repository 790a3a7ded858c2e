import { expect, it } from 'vitest';
import { checked } from '../../../../src/nats/jetstream/requests.js';

const refusalOf = (description: string) => () =>
  checked('API', { error: { code: 400, err_code: 10_025, description } });

// As nats-server 2.15.2 words them.
it.each([
  [
    'string',
    'ConsumerConfig.config.max_deliver',
    'int',
    'max_deliver has text, and takes a whole number',
  ],
  [
    'number 1.5',
    'ConsumerConfig.config.max_ack_pending',
    'int',
    'max_ack_pending has the number 1.5, and takes a whole number',
  ],
  [
    'number 1e+21',
    'ConsumerConfig.config.max_deliver',
    'int',
    'max_deliver has the number 1e+21, and takes a smaller one',
  ],
  [
    'string',
    'ConsumerConfig.config.filter_subjects',
    '[]string',
    'filter_subjects has text, and takes a list',
  ],
  [
    'string',
    'StreamConfigRequest.StreamConfig.allow_direct',
    'bool',
    'allow_direct has text, and takes true or false',
  ],
  [
    'number -1',
    'StreamConfigRequest.StreamConfig.first_seq',
    'uint64',
    'first_seq has the number -1, and takes a whole number from 0',
  ],
  [
    'string',
    'Placement.StreamConfig.placement.tags',
    '[]string',
    'placement.tags has text, and takes a list',
  ],
])('a server that finds %s in %s names the key', (found, path, type, text) => {
  const description = `invalid JSON: json: cannot unmarshal ${found} into Go struct field ${path} of type ${type}`;
  expect(refusalOf(description)).toThrow(`API: ${text} (10025)`);
});

it.each(['invalid JSON', 'json: cannot unmarshal string into Go struct field A.b of type chan'])(
  'keeps the text %j',
  (description) => {
    expect(refusalOf(description)).toThrow(`API: ${description} (10025)`);
  },
);
