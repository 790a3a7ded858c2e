/** Which source a message came from, by its header, and what is left of it without that. */
import { expect, it } from 'vitest';
import { asCopy, SourceLives, sourcedOf } from '../../../../src/verify/sources/sourced-messages.js';
import { message, source } from '../../../support/verify/streams.js';

const from = (text: string): string => `NATS/1.0\r\nNats-Stream-Source: ${text}\r\n\r\n`;

it.each([
  ['EU 7 > > eu.a', { stream: 'EU', index: 'EU', seq: 7, rules: '> >' }],
  [
    'EU:x1y2 7 eu.a one.> eu.a ident',
    { stream: 'EU', index: 'EU:x1y2', seq: 7, rules: 'eu.a one.>' },
  ],
  ['EU 7', { stream: 'EU', index: 'EU', seq: 7, rules: null }],
  ['EU seven > >', null],
  ['', null],
])('%s', (text, sourced) => {
  expect(sourcedOf(Buffer.from(from(text)))).toEqual(sourced);
});

it('a copy of one source: its own sequences, without the header', async () => {
  const taken = [
    message(1, { headers: from('EU 4 > > a') }),
    message(2, { headers: from('US 1 > > a') }),
    message(3),
    message(4, { headers: from('EU 9 > > a') }),
  ];
  const copy = asCopy(source(taken, 4), ({ stream }) => stream === 'EU');
  expect(await copy.next()).toMatchObject({ count: 2, last: 9 });
  expect(await copy.next()).toBeNull();
});

it('a source that restarts at a lower sequence was recreated', () => {
  const lives = new SourceLives();
  for (const [at, seq] of [1, 2, 5, 1, 2].entries()) lives.add(at + 1, seq);
  expect(lives).toMatchObject({ before: 3, count: 2, from: 4, first: 1, last: 2 });
});
