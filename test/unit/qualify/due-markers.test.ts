import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import {
  endlessMarkers,
  falseMarkers,
  missingMarkers,
  untestedMarkers,
} from '../../../src/qualify/due-markers.js';
import { Ledger } from '../../../src/qualify/ledger.js';
import { Places } from '../../../src/qualify/places.js';

type Stream = Parameters<typeof missingMarkers>[0];

/** Its messages are long expired, and have the sequences from 1 on. */
function streamOf(subjects: string, config: Json = {}, releasedMs = Infinity): Stream {
  const ledger = new Ledger(0);
  for (const [at, subject] of subjects.split('').entries())
    ledger.acknowledge(ledger.add(subject, 16, 0), at + 1);
  const own = { name: 'S', max_age: 1e9, subject_delete_marker_ttl: 1e9, ...config };
  return {
    ledger,
    hadDueMarker: false,
    markers: new Map(),
    places: new Places({ acknowledged: null, mayForget: () => false }),
    periods: () => [{ facts: factsOfConfig(own), fromMs: 0, untilMs: Infinity }],
    releasedMs: () => releasedMs,
    subjectOf: ({ subject }) => subject,
  };
}

function withMarkersFrom(untilMs: number): Stream {
  const [before, after] = [streamOf('abc', { subject_delete_marker_ttl: 0 }), streamOf('abc')];
  return { ...after, periods: () => [{ ...before.periods(0)[0]!, untilMs }, ...after.periods(0)] };
}

/** They follow the messages. */
function withMarkers(stream: Stream, subjects: string): Stream {
  for (const [at, subject] of subjects.split('').entries())
    stream.markers.set(stream.ledger.messages.length + at + 1, { subject, storedMs: 0 });
  return stream;
}

it.each<[string, Stream, last: number, hadCrash: boolean, missing: number[]]>([
  ['a sequence for each marker', streamOf('abc'), 6, false, []],
  ['one too few', streamOf('abc'), 5, false, [1]],
  ['none', streamOf('abc'), 3, false, [3]],
  ['none, around a crash', streamOf('abc'), 3, true, []],
  ['none, for a subject with several messages', streamOf('aa'), 2, false, []],
  ['none, under max_msgs', streamOf('abc', { max_msgs: 1 }), 3, false, []],
  ['none, far from max_msgs', streamOf('abc', { max_msgs: 6 }), 3, false, [3]],
  ['a marker for each', withMarkers(streamOf('abcdd'), 'abc'), 8, false, []],
  ['markers for another subject', withMarkers(streamOf('abcdd'), 'add'), 8, false, [2]],
  ['those, and one that nobody read', withMarkers(streamOf('abcdd'), 'add'), 9, false, [1]],
  ['none, after an update has set them', withMarkersFrom(-1), 3, false, [3]],
  ['none, for messages from before that update', withMarkersFrom(749), 3, false, [3]],
  ['none, for those that can have expired by then', withMarkersFrom(750), 3, false, []],
  ['none, in a queue', streamOf('abc', { retention: 'interest' }), 3, false, []],
  ['none, after a purge', streamOf('abc', {}, 1), 3, false, []],
])('an emptied stream has %s', (_, stream, last, hadCrash, missing) => {
  const state = { first: last + 1, last, messages: 0 };
  const copy = { server: 'n1', held: new Map(), upTo: Infinity, before: state, after: state };
  const found = missingMarkers(stream, [copy], { mayRepeat: () => hadCrash }, new Map());
  expect(found.map(({ amount }) => amount)).toEqual(missing);
});

it.each([true, false])(
  'markers that were read were due, unless there was a crash (%s)',
  (hadCrash) => {
    const [stream, state] = [withMarkers(streamOf('a'), 'a'), { first: 3, last: 2, messages: 0 }];
    const copy = { server: 'n1', held: new Map(), upTo: Infinity, before: state, after: state };
    missingMarkers(stream, [copy], { mayRepeat: () => hadCrash }, new Map());
    expect(stream.hadDueMarker).toBe(!hadCrash);
  },
);

it.each<[string, seqs: number[], readAfterMs: number, overMs: number, amounts: number[]]>([
  ['go on', [3, 4, 5], 1, 0, [2]],
  ['are repeated once', [3, 4], 1, 0, []],
  ['go on during the faults', [3, 4, 5], 1, 9_000, []],
  ['come before the earlier ones are stored', [3, 4, 5], 5_000, 0, []],
  ['begin before its last message', [1, 3, 4], 1, 0, []],
])('the markers of a subject %s', (_, seqs, readAfterMs, overMs, amounts) => {
  const stream = streamOf('ba');
  for (const seq of seqs) {
    const storedMs = 1_000 * seq;
    stream.markers.set(seq, { subject: 'a', storedMs, readMs: storedMs + readAfterMs });
  }
  expect(endlessMarkers(stream, overMs).map(({ amount }) => amount)).toEqual(amounts);
});

it.each<[string, heldBy: number[][], last: number, amounts: number[]]>([
  ['all replicas hold its message', [[1], [1]], 3, [1]],
  ['one replica does', [[1], []], 3, []],
  ['they hold another subject', [[2], [2]], 3, []],
  ['they hold only a later message', [[4], [4]], 4, []],
  ['it came during the reading', [[1], [1]], 2, []],
])('a subject has the marker 3, and %s', (_, heldBy, last, amounts) => {
  const stream = streamOf('abca');
  stream.markers.set(3, { subject: 'a', storedMs: 0 });
  const state = { first: 1, last, messages: 2 };
  const copies = heldBy.map((seqs, at) => ({
    server: `n${at + 1}`,
    held: new Map(seqs.map((seq) => [seq, stream.ledger.messages[seq - 1]!])),
    markers: new Map([[3, 'a']]),
    upTo: Infinity,
    before: state,
    after: state,
  }));
  expect(falseMarkers(stream, copies).map(({ amount }) => amount)).toEqual(amounts);
});

const CLEARED = { subject_delete_marker_ttl: 0 };
const FULL = { discard: 'new', max_msgs: 10 };

it.each<[Json, Json, updateMs: number, goneMs: number, crashMs: number, number[]]>([
  [{}, CLEARED, 12_000, Infinity, Infinity, [3]],
  [{}, CLEARED, 10_000, Infinity, Infinity, []],
  [{}, { max_age: 3600e9 }, 12_000, Infinity, 20_000, [3]],
  [{}, { max_age: 3600e9 }, 10_000, Infinity, 20_000, []],
  [{ ...CLEARED, max_age: 0 }, {}, 100, 1_500, 20_000, [3]],
  [{ ...CLEARED, max_age: 0 }, {}, 100, 1_500, 5_000, []],
  [{ ...CLEARED, max_age: 0 }, {}, 9_000, 9_500, Infinity, [3]],
  [{ ...CLEARED, max_age: 3600e9 }, {}, 9_000, 9_500, Infinity, [3]],
  [{ ...CLEARED, max_age: 9e9 }, {}, 9_000, 9_500, Infinity, []],
  [{}, { max_msgs: 1 }, 14_000, 1_500, Infinity, [3]],
  [{}, { max_msgs: 1 }, 5_000, 1_500, Infinity, []],
  [FULL, { ...FULL, ...CLEARED }, 18_000, 1_500, Infinity, [3]],
  [FULL, { ...FULL, ...CLEARED }, 18_000, 18_500, Infinity, []],
])(
  'no marker is written. %j becomes %j at %d ms, and the messages go at %d ms',
  (first, second, updateMs, goneMs, crashMs, missing) => {
    const [before, after] = [streamOf('abc', first), streamOf('abc', second)];
    const periods = [
      { ...before.periods(0)[0]!, untilMs: updateMs + 10 },
      { ...after.periods(0)[0]!, fromMs: updateMs },
    ];
    const state = { first: 4, last: 3, messages: 0 };
    const copy = { server: 'n1', held: new Map(), upTo: Infinity, before: state, after: state };
    const found = missingMarkers(
      { ...before, periods: () => periods },
      [copy],
      { mayRepeat: (_, untilMs) => crashMs < Infinity && crashMs <= untilMs },
      new Map([['n1', [goneMs, goneMs + 500].map((atMs) => ({ ...state, atMs }))]]),
    );
    expect(found.map(({ amount }) => amount)).toEqual(missing);
  },
);

it('the sequence of an unanswered message that was read is no marker', () => {
  const stream = streamOf('abc');
  stream.places.note(4, stream.ledger.add('d', 16, 0), 0);
  const state = { first: 5, last: 4, messages: 0 };
  const copy = { server: 'n1', held: new Map(), upTo: Infinity, before: state, after: state };
  expect(missingMarkers(stream, [copy], { mayRepeat: () => false }, new Map())).toMatchObject([
    { amount: 3 },
  ]);
});

it.each([
  [5_000, []],
  [20_000, [3]],
])('three unknown sequences come at %i ms, for messages that went by 2 s', (cameMs, missing) => {
  const seen = [1_500, 2_000, 5_000, 13_000, 20_000].map((atMs) => {
    return { first: atMs < cameMs ? 4 : 7, last: atMs < cameMs ? 3 : 6, messages: 0, atMs };
  });
  const copy = { server: 'n1', held: new Map(), upTo: Infinity, before: seen[4]!, after: seen[4]! };
  const found = missingMarkers(
    streamOf('abc'),
    [copy],
    { mayRepeat: () => false },
    new Map([['n1', seen]]),
  );
  expect(found.map(({ amount }) => amount)).toEqual(missing);
});

it.each([
  [false, false, [], []],
  [true, false, ['timeToLive'], ['the writing of delete markers']],
  [true, true, [], ['the expiry of delete markers']],
  [true, true, ['timeToLive'], []],
])(
  'markers can have come (%s), and one was due (%s), with %j',
  (can, hadDueMarker, own, topics) => {
    const stream = { mayHaveMarkedByAge: can, hadDueMarker, markers: { size: 1 } };
    expect(untestedMarkers({ ...stream, workloads: new Set(own) } as never)).toEqual(topics);
  },
);
