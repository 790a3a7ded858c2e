import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Ledger } from '../../../src/qualify/ledger.js';
import { inventedMarkers, unevenMarkers } from '../../../src/qualify/markers.js';

const ALL = { 4: 'a', 5: 'b', 6: 'a' };

it.each<[string, Record<number, string>, number, Json, string[]]>([
  ['the same', ALL, 6, {}, []],
  ['only the newest of each subject', { 5: 'b', 6: 'a' }, 6, {}, []],
  ['those up to its last sequence', { 4: 'a', 5: 'b' }, 5, {}, []],
  ['one less', { 4: 'a', 6: 'a' }, 6, {}, ['diverged']],
  ['one less, under a limit', { 4: 'a', 6: 'a' }, 6, { max_age: 1e9 }, []],
  ['one less, with times to live', { 4: 'a', 6: 'a' }, 6, { allow_msg_ttl: true }, []],
  [
    'one less, with markers of its own',
    { 4: 'a', 6: 'a' },
    6,
    { subject_delete_marker_ttl: 1e9 },
    [],
  ],
  ['one on another subject', { ...ALL, 5: 'c' }, 6, { max_age: 1e9 }, ['changed']],
])('of the delete markers of another replica, one has %s', (_, own, last, config, symptoms) => {
  const copyOf = (server: string, subjects: Record<number, string>, end: number) => {
    const before = { first: 1, last: end, messages: 0 };
    const markers = new Map(Object.entries(subjects).map(([seq, each]) => [Number(seq), each]));
    return { server, held: new Map(), upTo: Infinity, before, after: before, markers };
  };
  const whole = copyOf('n2', ALL, 6);
  const stream = {
    markers: new Map([...whole.markers].map(([seq, subject]) => [seq, { subject, storedMs: 0 }])),
    periods: () => [{ facts: factsOfConfig({ name: 'M', ...config }), fromMs: 0, untilMs: 0 }],
  };
  const found = unevenMarkers(stream, [copyOf('n1', own, last), whole]);
  expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  [9, 5, 1],
  [10, 0, 0],
  [11, 0, 1],
  [11, 5, 0],
])('of 10 sequences, a marker has %i and was read at %i', (seq, readMs, length) => {
  const markers = new Map([[seq, { subject: 'a', storedMs: 0, readMs }]]);
  const ledger = new Ledger(0);
  ledger.acknowledge(ledger.add('a', 16, 0), 9);
  expect(inventedMarkers({ markers, ledger, config: { name: 'S' } }, 10, 5)).toHaveLength(length);
});
