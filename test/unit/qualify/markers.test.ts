import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Ledger, type Published } from '../../../src/qualify/ledger.js';
import { markerLivesMs } from '../../../src/qualify/limits.js';
import { unevenMarkers } from '../../../src/qualify/markers.js';
import { checkSources } from '../../../src/qualify/sources.js';

const ALL = { 4: 'a', 5: 'b', 6: 'a' };

it.each<[string, Record<number, string>, number, Json, string[]]>([
  ['the same', ALL, 6, {}, []],
  ['only the newest of each subject', { 5: 'b', 6: 'a' }, 6, {}, []],
  ['those up to its last sequence', { 4: 'a', 5: 'b' }, 5, {}, []],
  ['one less', { 4: 'a', 6: 'a' }, 6, {}, ['diverged']],
  ['one less, under a limit', { 4: 'a', 6: 'a' }, 6, { max_age: 1e9 }, ['diverged']],
  ['none from before its first sequence', { 6: 'a' }, 6, { max_age: 1e9 }, []],
  ['none of a busy subject', { 5: 'b' }, 6, { max_msgs_per_subject: 1 }, []],
  [
    'one less, whose time is not over',
    { 4: 'a', 6: 'a' },
    6,
    { allow_msg_ttl: true },
    ['diverged'],
  ],
  ['one less, whose time is over', { 4: 'a', 6: 'a' }, 6, { subject_delete_marker_ttl: 1e9 }, []],
  ['one on another subject', { ...ALL, 5: 'c' }, 6, { max_age: 1e9 }, ['changed']],
])('of the delete markers of another replica, one has %s', (_, own, last, config, symptoms) => {
  const copyOf = (server: string, subjects: Record<number, string>, end: number) => {
    const before = { first: Number(Object.keys(subjects)[0]), last: end, messages: 1 };
    const markers = new Map(Object.entries(subjects).map(([seq, each]) => [Number(seq), each]));
    return { server, held: new Map(), upTo: Infinity, before, after: before, markers };
  };
  const whole = copyOf('n2', ALL, 6);
  const periodsOf = (settings: Json) => () => [
    { facts: factsOfConfig({ name: 'M', ...settings }), fromMs: 0, untilMs: 0 },
  ];
  const ledger = new Ledger(0);
  for (const subject of ['a', 'a', 'b']) ledger.add(subject, 16, 0);
  const storedMs = Date.now();
  const stream = {
    markers: new Map([...whole.markers].map(([seq, subject]) => [seq, { subject, storedMs }])),
    periods: periodsOf(config),
    sent: [...ledger.messages],
    subjectOf: ({ subject }: Published) => subject,
    origins: [
      { ledger, periods: periodsOf({ subject_delete_marker_ttl: 3_600e9 }) },
      { ledger: new Ledger(1), periods: periodsOf({ subject_delete_marker_ttl: 1e9 }) },
    ],
  };
  const found = unevenMarkers(stream, [copyOf('n1', own, last), whole]);
  expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  [15_000, [60_000]],
  [20_000, [60_000, 1_000]],
  [25_000, [1_000]],
  [null, [60_000, 1_000]],
])(
  'markers are off, then live for 60 s, then for 1 s: one from %s ms has %j',
  (storedMs, livesMs) => {
    const periods = [0, 60e9, 1e9].map((life, at) => ({
      facts: factsOfConfig({ name: 'S', subject_delete_marker_ttl: life }),
      fromMs: 10_000 * at,
      untilMs: 10_000 * (at + 1),
    }));
    expect(markerLivesMs(periods, storedMs)).toEqual(livesMs);
  },
);

it.each([
  [true, 'a', 1, []],
  [true, 'a', 2, ['lost']],
  [true, 'b', 1, ['lost']],
  [false, 'a', 1, ['lost']],
])(
  'with rollups (%s) and the marker 2 on %s, only a copy of sources that is at %i holds message 1',
  (allows, subject, last, symptoms) => {
    const ledger = new Ledger(0);
    const message = ledger.add('a', 16, 0);
    ledger.acknowledge(message, 1);
    const facts = factsOfConfig({ name: 'ALL', allow_rollup_hdrs: allows });
    const expectation = {
      sources: [{ name: 'S', selected: [message], found: new Map(), removedMs: () => 0 }],
      periods: [{ facts, fromMs: 0, untilMs: 1 }],
      subjectOf: () => 'a',
      markers: new Map([[2, { subject }]]),
      hasMarkers: true,
      sightings: new Map(),
      strays: new Map(),
      dueMs: Infinity,
    };
    const { differences } = checkSources(expectation, [
      {
        server: 'n1',
        held: new Map([[1, message]]),
        upTo: Infinity,
        before: { first: 1, last, messages: last },
      },
      { server: 'n2', held: new Map(), upTo: Infinity },
    ]);
    expect(differences.map(({ symptom }) => symptom)).toEqual(symptoms);
  },
);

it.each([
  [true, 1, []],
  [true, 0, ['lost']],
  [false, 1, ['lost']],
])(
  'a copy of sources merges two subjects, has rollups (%s) and holds message %i: %j',
  (allows, at, symptoms) => {
    const ledger = new Ledger(0);
    const selected = ['a', 'b'].map((subject) => ledger.add(subject, 16, 0));
    for (const message of selected) ledger.acknowledge(message, message.id + 1);
    const facts = factsOfConfig({ name: 'ALL', allow_rollup_hdrs: allows });
    const expectation = {
      sources: [{ name: 'S', selected, found: new Map(), removedMs: () => Infinity }],
      periods: [{ facts, fromMs: 0, untilMs: 1 }],
      subjectOf: () => 'all',
      hasMarkers: true,
      sightings: new Map(),
      strays: new Map(),
      dueMs: Infinity,
    };
    const copy = { server: 'n1', held: new Map([[3, selected[at]!]]), upTo: Infinity };
    expect(checkSources(expectation, [copy]).differences.map(({ symptom }) => symptom)).toEqual(
      symptoms,
    );
  },
);
