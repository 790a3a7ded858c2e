/** What a stream says of its messages, against what was published and read. */
import { expect, it } from 'vitest';
import { Alterations } from '../../../src/qualify/alterations.js';
import { ID_HEADER, idHeaderOf, Ledger, type Published } from '../../../src/qualify/ledger.js';
import { miscount, storedRefusals } from '../../../src/qualify/misreports.js';

const NS_PER_MS = 1_000_000n;

function acknowledged(): Published {
  const ledger = new Ledger(0);
  ledger.add('a', 128, 0);
  return Object.assign(ledger.add('a', 128, 5_000), { seq: 2, acknowledgedMs: 5_010 });
}

it.each<[string, boolean, [ms: number, header: string | null][], string[]]>([
  [
    'as it was published',
    true,
    [
      [5_005, '1'],
      [5_005, '1'],
    ],
    [],
  ],
  ['without its header', true, [[5_005, null]], ['headers']],
  ['with the header of another', false, [[5_005, '3']], ['headers']],
  ['with a time before it was sent', false, [[4_000, '1']], ['timestamps']],
  ['with a time after its acknowledgement', true, [[6_000, '1']], ['timestamps']],
  [
    'with two times',
    true,
    [
      [5_005, '1'],
      [5_006, '1'],
    ],
    ['timestamps'],
  ],
  ['with a later time, by a stream with sources', false, [[6_000, '1']], []],
])('a message is given back %s', (_, keepsOriginals, readings, parts) => {
  const [alterations, message] = [new Alterations(keepsOriginals), acknowledged()];
  for (const [ms, value] of readings) {
    const timestamp = BigInt(ms) * NS_PER_MS;
    alterations.note(message, {
      seq: 2,
      timestamp,
      subject: 'a',
      payload: Buffer.alloc(0),
      header: () => value,
    });
  }
  expect(alterations.obstacles.flatMap((each) => each.parts)).toEqual(parts);
});

it('a header takes its bytes from the size of a message', () => {
  const message = acknowledged();
  const header = `NATS/1.0\r\n${ID_HEADER}: ${idHeaderOf(message)[ID_HEADER]!}\r\n\r\n`;
  expect(header.length + new Ledger(0).payloadOf(message).length).toBe(message.size);
});

it('a refused message that was found is misreported', () => {
  const ledger = new Ledger(0);
  const [kept, gone] = [ledger.add('a', 16, 0), ledger.add('a', 16, 0)];
  expect(storedRefusals([kept, gone], new Map([[kept, 7]]))).toMatchObject([
    { symptom: 'misreported', amount: 1 },
  ]);
});

it.each([
  [1, false, 0],
  [0, true, 1],
  [2, false, 1],
  [2, true, 0],
])('a copy of one message reports %i, and may remove some: %s', (reported, mayRemove, length) => {
  const copy = { server: 'n1', held: new Map([[2, acknowledged()]]), upTo: Infinity };
  expect(miscount(copy, reported, mayRemove)).toHaveLength(length);
});
