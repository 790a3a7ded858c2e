/** What a stream says of its messages, against what was published and read. */
import { expect, it } from 'vitest';
import { Alterations } from '../../../src/qualify/alterations.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import {
  ID_HEADER,
  TTL_HEADER,
  sentHeadersOf,
  Ledger,
  type Published,
} from '../../../src/qualify/ledger.js';
import {
  copiedRefusals,
  miscount,
  misnumbered,
  misweighed,
  startedTooLow,
  storedLate,
  storedRefusals,
} from '../../../src/qualify/misreports.js';
import { Places } from '../../../src/qualify/places.js';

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
  [
    'with two times, by a stream with sources',
    false,
    [
      [6_000, '1'],
      [6_001, '1'],
    ],
    ['timestamps'],
  ],
])('a message is given back %s', (_, keepsOriginals, readings, parts) => {
  const [alterations, message] = [new Alterations(keepsOriginals, { overMs: 1 }), acknowledged()];
  for (const [ms, value] of readings) {
    const timestamp = BigInt(ms) * NS_PER_MS;
    alterations.note(message, {
      seq: 2,
      timestamp,
      subject: 'a',
      payload: Buffer.alloc(0),
      headers: value === null ? [] : [[ID_HEADER, `a:B, ${value}`]],
    });
  }
  expect(alterations.obstacles.flatMap((each) => each.parts)).toEqual(parts);
});

it.each([true, false])(
  'only the mirror is blamed for its own time, if read first: %s',
  (isFirst) => {
    const [origin, message] = [new Alterations(true, { overMs: 0 }), acknowledged()];
    const mirror = new Alterations(true, { overMs: 0 }, origin);
    const found = {
      seq: 2,
      subject: 'a',
      payload: Buffer.alloc(0),
      headers: Object.entries(sentHeadersOf(message)),
    };
    for (const each of isFirst ? [mirror, origin] : [origin, mirror])
      each.note(message, { ...found, timestamp: 5_005n * NS_PER_MS + (each === mirror ? 1n : 0n) });
    expect(origin.obstacles).toEqual([]);
    expect(mirror.obstacles).toMatchObject([{ parts: ['timestamps'], amount: 1 }]);
  },
);

it.each<[Record<string, string>, Record<string, string>, number]>([
  [{}, { 'KV-Operation': 'DEL' }, 1],
  [{ 'Nats-Msg-Id': 'a' }, { 'Nats-Msg-Id': 'b' }, 1],
  [{ 'Nats-Rollup': 'sub' }, {}, 1],
  [{ 'Nats-Msg-Id': 'a' }, { 'Nats-Msg-Id': 'a' }, 0],
  [{ 'Nats-Expected-Last-Subject-Sequence': '1' }, { 'Nats-Stream-Source': 'S 1' }, 0],
])('the headers %j come back as %j: %i changed', (sent, given, length) => {
  const alterations = new Alterations(true, { overMs: 0 });
  const headers = Object.entries(sentHeadersOf({ ...acknowledged(), headers: given }));
  const found = {
    seq: 2,
    timestamp: 5_005n * NS_PER_MS,
    subject: 'a',
    payload: Buffer.alloc(0),
    headers,
  };
  alterations.note({ ...acknowledged(), headers: sent }, found);
  expect(alterations.obstacles).toHaveLength(length);
});

it.each([
  [[], 1],
  [['n1', 'n1'], 1],
  [['n1', 'n2', 'n3'], 3],
])('a header that a consumer and the replicas %j alter has the amount %i', (servers, amount) => {
  const [alterations, message] = [new Alterations(true, { overMs: 0 }), acknowledged()];
  const found = {
    seq: 2,
    timestamp: 5_005n * NS_PER_MS,
    subject: 'a',
    payload: Buffer.alloc(0),
    headers: [],
  };
  alterations.note(message, found);
  for (const server of servers) alterations.note(message, { ...found, server });
  expect(alterations.obstacles).toMatchObject([{ parts: ['headers'], amount }]);
});

it.each([
  ['in order', [5, 6, 7], 5, 0, 0],
  ['below first_seq', [1, 2, 3], 5, 0, 3],
  ['out of order', [5, 7, 6], 0, 0, 1],
  ['far out of order', [6, 7, 8, 5], 0, 0, 3],
  ['out of order during the faults', [6, 5, 7], 0, 2, 0],
])('messages that are acknowledged %s', (_, seqs, firstSeq, calmMs, amount) => {
  const ledger = new Ledger(0);
  for (const [at, seq] of seqs.entries()) ledger.acknowledge(ledger.add('a', 16, at + 1), seq);
  const amounts = misnumbered(ledger.messages, firstSeq, calmMs).map((each) => each.amount);
  expect(amounts).toEqual(amount === 0 ? [] : [amount]);
});

it.each([
  [{ first: 100, last: 509, messages: 410 }, []],
  [{ first: 0, last: 0, messages: 0 }, []],
  [{ first: 1, last: 9, messages: 9 }, [9]],
  [{ first: 1, last: 509, messages: 509 }, [99]],
])('a stream with sources and first_seq 100 reports %j', (report, amounts) => {
  const sightings = new Map([['n1', [{ ...report, atMs: 0 }]]]);
  expect(startedTooLow(sightings, 100).map(({ amount }) => amount)).toEqual(amounts);
});

it.each<[string, { sentMs?: number; seq?: number; holdMs?: number; isBatch?: boolean }, number[]]>([
  ['8 s later', {}, [1]],
  ['6 s later', { sentMs: 6_000 }, []],
  ['8 s later, and is stored behind it', { seq: 3 }, []],
  ['8 s later, after a freeze has begun', { holdMs: 6_000 }, []],
  ['8 s after the start of its batch', { isBatch: true }, []],
])('beside an unanswered message, another was sent %s', (_, given, amounts) => {
  const { sentMs = 8_000, seq = 1, holdMs, isBatch = false } = given;
  const [ledger, disturbances] = [new Ledger(0), new Disturbances()];
  const unanswered = ledger.add('a', 16, 0);
  if (isBatch) unanswered.headers = { 'Nats-Batch-Id': 'a' };
  if (holdMs !== undefined) disturbances.hold('freeze', holdMs);
  ledger.acknowledge(ledger.add('a', 16, sentMs), seq);
  const late = storedLate(ledger.messages, new Map([[unanswered, 2]]), disturbances);
  expect(late.map(({ amount }) => amount)).toEqual(amounts);
});

it.each<[string, (name: string, value: string) => [string, string]]>([
  ['its name in lower case', (name, value) => [name.toLowerCase(), value]],
  ['its name as in HTTP', (_, value) => ['Lockstep-Id', value]],
  ['its value in lower case', (name, value) => [name, value.toLowerCase()]],
  ['its value up to a colon', (name, value) => [name, value.split(':')[0]!]],
  ['its value up to a comma', (name, value) => [name, value.split(',')[0]!]],
  ['its value without blanks', (name, value) => [name, value.replaceAll(' ', '')]],
])('a header with %s has changed', (_, change) => {
  const [alterations, message] = [new Alterations(true, { overMs: 0 }), acknowledged()];
  const headers = Object.entries(sentHeadersOf(message)).map((pair) => change(...pair));
  const timestamp = 5_005n * NS_PER_MS;
  alterations.note(message, { seq: 2, timestamp, subject: 'a', payload: Buffer.alloc(0), headers });
  expect(alterations.obstacles).toMatchObject([{ parts: ['headers'] }]);
});

it.each([
  [1, 128, undefined, [ID_HEADER]],
  [3, 127, undefined, [ID_HEADER]],
  [3, 128, undefined, ['Accept', ID_HEADER]],
  [2, 16, { 'Nats-Msg-Id': 'a' }, ['Nats-Msg-Id', ID_HEADER]],
  [3, 16, { 'Nats-Msg-Id': 'a' }, ['Accept', 'Nats-Msg-Id', ID_HEADER]],
])('message %i of %i bytes with %j has the headers %j', (id, size, headers, names) => {
  const message = { ...acknowledged(), id, size, ...(headers && { headers }) };
  expect(Object.keys(sentHeadersOf(message))).toEqual(names);
});

it('a header takes its bytes from the size of a message', () => {
  const message = acknowledged();
  const header = `NATS/1.0\r\n${ID_HEADER}: ${sentHeadersOf(message)[ID_HEADER]!}\r\n\r\n`;
  expect(header.length + new Ledger(0).payloadOf(message).length).toBe(message.size);
});

it('a refused message that was found is misreported', () => {
  const ledger = new Ledger(0);
  const [kept, gone] = [ledger.add('a', 16, 0), ledger.add('a', 16, 0)];
  const response = 'maximum messages exceeded';
  const refused = [kept, gone].map((message) => ({ message, response }));
  expect(storedRefusals(refused, (each) => (each === kept ? 7 : null))).toMatchObject([
    {
      symptom: 'misreported',
      text: 'it has stored 1 message that it did not accept, the first as 7 (maximum messages exceeded)',
    },
  ]);
});

it.each<[number, number, Partial<Record<'mayRemove' | 'hasMarkers', true>>, number]>([
  [1, 1, {}, 0],
  [0, 0, { mayRemove: true }, 1],
  [2, 1, {}, 1],
  [2, 1, { mayRemove: true }, 0],
  [2, 2, { mayRemove: true }, 1],
  [2, 2, { hasMarkers: true }, 0],
])('a copy of one message reports %i and then %i, with %j', (earlier, later, can, length) => {
  const [before, after] = [earlier, later].map((messages) => ({ first: 1, last: 2, messages }));
  const held = new Map([[2, acknowledged()]]);
  const copy = { server: 'n1', held, upTo: Infinity, before: before!, after: after! };
  expect(miscount(copy, can.mayRemove ?? false, can.hasMarkers ?? false)).toHaveLength(length);
});

it.each([
  [2, [1]],
  [9, [1, 8]],
])('a copy of one message reports 2, and its info %i', (messages, amounts) => {
  const [own, told] = [2, messages].map((count) => ({ first: 1, last: 9, messages: count }));
  const held = new Map([[2, acknowledged()]]);
  const copy = { server: 'n1', held, upTo: Infinity, before: own!, after: own! };
  const toClients = { before: told!, after: told! };
  expect(miscount({ ...copy, toClients }, false, false).map(({ amount }) => amount)).toEqual(
    amounts,
  );
});

it.each<[string, number, boolean, number, number]>([
  ['too low a count', 1, false, 100, 0],
  ['too low a count', 1, false, 200, 0],
  ['too low a count', 1, false, 2_000, 1],
  ['a foreign message', 2, true, 2_000, 0],
  ['a foreign message', 2, true, 50, 1],
])(
  'beside %s (%i, %s), two messages are said to take %i bytes',
  (_, messages, isForeign, bytes, length) => {
    const held = new Map([
      [1, acknowledged()],
      [2, isForeign ? null : acknowledged()],
    ]);
    const before = { first: 1, last: 2, messages };
    const copy = { server: 'n1', held, upTo: Infinity, before, after: before, bytes };
    const weights = { least: () => 100, most: () => 100, marker: 0, smallest: 10, largest: 100 };
    expect(misweighed(copy, weights)).toHaveLength(length);
  },
);

it('a copy answers for a refused message, unless its origin gave it out too', () => {
  const ledger = new Ledger(0);
  const refused = Object.assign(ledger.add('a', 16, 0), { isRejected: true });
  ledger.add('a', 16, 0);
  const places = new Places({
    acknowledged: ledger.acknowledged,
    mayForget: () => false,
  });
  expect(copiedRefusals([{ ledger, places }], () => null)).toEqual([]);
  expect(copiedRefusals([{ ledger, places }], () => 7)).toMatchObject([{ amount: 1 }]);
  places.note(1, refused, 0);
  expect(copiedRefusals([{ ledger, places }], () => 7)).toEqual([]);
});

it('a copy holds a message before the first that it reports', () => {
  const before = { first: 3, last: 3, messages: 1 };
  const held = new Map([[2, acknowledged()]]);
  const copy = { server: 'n1', held, upTo: Infinity, before, after: before };
  expect(miscount(copy, true, false)).toMatchObject([{ parts: ['first sequence'] }]);
  const more = { ...before, messages: 51 };
  expect(miscount({ ...copy, before: more, after: more }, true, false)).toMatchObject([
    { symptom: 'misreported', parts: ['first sequence'], amount: 1 },
    { symptom: 'misreported', parts: ['counts'], amount: 50 },
  ]);
});

it("the stream's info has another count than its leader's copy", () => {
  const [right, wrong] = [1, 0].map((messages) => {
    const state = { first: 2, last: 2, messages };
    return { before: state, after: state };
  });
  const copy = { server: 'n1', held: new Map([[2, acknowledged()]]), upTo: Infinity, ...right! };
  expect(miscount({ ...copy, toClients: right! }, false, false)).toEqual([]);
  expect(miscount({ ...copy, toClients: wrong! }, false, false)).toMatchObject([
    { text: "n1, in the stream's info, reports 0 messages, and holds 1" },
  ]);
});

it.each([
  [1, 99, 'n1 reports 99 bytes, and holds at least 100'],
  [1, 110, undefined],
  [1, 111, 'n1 reports 111 bytes, and holds at most 110'],
  [2, 610, undefined],
  [2, 611, 'n1 reports 611 bytes, and holds at most 610'],
])('a copy of which one message was read reports %i with %i bytes', (messages, bytes, text) => {
  const before = { first: 1, last: 2, messages };
  const held = new Map([[2, acknowledged()]]);
  const copy = { server: 'n1', held, upTo: Infinity, before, after: before, bytes };
  const weights = { least: () => 100, most: () => 110, marker: 50, smallest: 0, largest: 500 };
  expect(misweighed(copy, weights)[0]?.text).toBe(text);
});

it.each([
  [100, 100, []],
  [100, 0, ["n1, in the stream's info, reports 0 bytes, and holds at least 100"]],
  [0, 0, ['n1 reports 0 bytes, and holds at least 100']],
])('a leader reports %i bytes, and tells clients %i', (bytes, told, texts) => {
  const before = { first: 2, last: 2, messages: 1 };
  const reports = { before, after: before };
  const held = new Map([[2, acknowledged()]]);
  const copy = {
    server: 'n1',
    held,
    upTo: Infinity,
    ...reports,
    bytes,
    toClients: { ...reports, bytes: told },
  };
  const weights = { least: () => 100, most: () => 110, marker: 50, smallest: 0, largest: 500 };
  expect(misweighed(copy, weights).map(({ text }) => text)).toEqual(texts);
});

it('the messages of a copy that cannot be read take bytes too', () => {
  const before = { first: 1, last: 5, messages: 5 };
  const copy = { server: 'n2', held: new Map(), upTo: 0, before, after: before, bytes: 0 };
  const weights = { least: () => 0, most: () => 0, marker: 0, smallest: 46, largest: 500 };
  expect(misweighed(copy, weights)[0]?.text).toBe('n2 reports 0 bytes, and holds at least 230');
});

it.each([
  [1, 2, []],
  [1, 1, ['counts']],
  [2, 2, ['first sequence']],
])(
  'a copy of a marker and a message reports the first as %i, and %i in all',
  (first, messages, parts) => {
    const before = { first, last: 2, messages };
    const content = { held: new Map([[2, acknowledged()]]), markers: new Map([[1, 'a']]) };
    const copy = { server: 'n1', upTo: Infinity, before, after: before, ...content };
    expect(miscount(copy, true, true).flatMap((each) => each.parts)).toEqual(parts);
  },
);

it.each([
  [4, []],
  [5, [{ parts: ['first sequence'], amount: 1 }]],
])('an empty copy at 3 reports %i as its first sequence', (first, found) => {
  const before = { first, last: 3, messages: 0 };
  const copy = { server: 'n1', held: new Map(), upTo: Infinity, before, after: before };
  expect(miscount(copy, true, false)).toMatchObject(found);
});

it.each<[read: string | null, markerSeconds: number[], isChanged: boolean]>([
  ['4s', [], false],
  ['4', [], false],
  ['10', [2, 10], false],
  ['10', [], true],
  ['2', [2], true],
  ['never', [], true],
  [null, [], true],
])('a time to live of 4s comes back as %s, with markers of %j s', (read, seconds, isChanged) => {
  const livesMs = seconds.map((each) => 1_000 * each);
  const alterations = new Alterations(true, { overMs: 0 }, null, () => livesMs);
  const message = { ...acknowledged(), size: 16, headers: { [TTL_HEADER]: '4s' } };
  alterations.note(message, {
    seq: message.seq!,
    timestamp: BigInt(message.sentMs) * NS_PER_MS,
    subject: 'a',
    payload: Buffer.alloc(0),
    headers: Object.entries(
      sentHeadersOf({ ...message, headers: read === null ? {} : { [TTL_HEADER]: read } }),
    ),
  });
  expect(alterations.obstacles.flatMap(({ parts }) => parts)).toEqual(isChanged ? ['headers'] : []);
});
