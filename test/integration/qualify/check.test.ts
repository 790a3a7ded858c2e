/** The comparison of a stream's copies with the ledger. */
import { describe, expect, it, vi } from 'vitest';
import { sumOf } from '../../../src/base/collections.js';
import type { Json } from '../../../src/base/json.js';
import { createPrng } from '../../../src/base/prng.js';
import { countOf } from '../../../src/core/stream/ranges.js';
import { checkCopies, type Checked, type Expectation } from '../../../src/qualify/check.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import { Disturbances } from '../../../src/qualify/disturbances.js';
import { bytesOf, Ledger, type Published } from '../../../src/qualify/ledger.js';
import type { LimitPeriod } from '../../../src/qualify/limits.js';
import type { Watched } from '../../../src/qualify/sightings.js';
import { StreamWatch, type WatchOptions } from '../../../src/qualify/watch.js';

type Held = readonly (readonly [seq: number, message: Published | null])[];

const SECOND = 1_000;
const END_MS = 1_000 * SECOND;
const CALM = {
  passedUntilMs: new Disturbances().passedUntilMs,
  isVoid: new Disturbances().isVoid,
  overMs: 0,
  releasedMs: () => Infinity,
};

/** One message a second, acknowledged in order. */
function publish(count: number, subjectOf: (seq: number) => string = () => 'a'): Published[] {
  return Array.from({ length: count }, (_, id) => {
    return { id, subject: subjectOf(id + 1), size: 100, sentMs: id * SECOND, seq: id + 1 };
  });
}

/** Without a limit, a server reports -1. */
function period(config: Json, untilMs = END_MS): LimitPeriod {
  const unlimited = { max_msgs: -1, max_bytes: -1, max_msgs_per_subject: -1 };
  return { facts: factsOfConfig({ name: 'S', ...unlimited, ...config }), fromMs: 0, untilMs };
}

function refusing(perSubject: number, untilMs?: number): LimitPeriod {
  const config = { discard: 'new', discard_new_per_subject: true };
  return period({ ...config, max_msgs_per_subject: perSubject }, untilMs);
}

function holding(published: readonly Published[], seqs: readonly number[]): Held {
  return seqs.map((seq) => [seq, published[seq - 1]!]);
}

function check(published: Published[], copies: Held[], more: Partial<Expectation> = {}): Checked {
  const plain = { subjectOf: ({ subject }: Published) => subject, periods: [period({})] };
  return checkCopies(
    { published, ...plain, origin: null, watched: seen(), ...CALM, ...more },
    copies.map((held, at) => ({ server: `n${at + 1}`, held: new Map(held), upTo: Infinity })),
  );
}

/** The reports of n1. Without a count, it holds its whole range. */
function seen(
  ...states: [second: number, first: number, last: number, messages?: number][]
): Watched {
  const own = states.map(([second, first, last, messages = last - first + 1]) => {
    return { atMs: second * SECOND, first, last, messages };
  });
  return {
    sightings: new Map([['n1', own]]),
    held: new Set(),
    holes: new Map(),
    strays: new Map(),
  };
}

function span(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

function textsOf({ differences }: Checked): string[] {
  return differences.map(({ text }) => text);
}

function symptomsOf({ differences }: Checked): string[] {
  return differences.map(({ symptom }) => symptom);
}

describe('a stream without limits', () => {
  const published = publish(4);
  const [first, second, third, fourth] = published as [Published, Published, Published, Published];
  const whole = holding(published, [1, 2, 3, 4]);

  it('passes with every message on every replica', () => {
    const evidence = { required: 8, examined: 8, violations: 0 };
    expect(check(published, [whole, whole])).toMatchObject({ evidence, matched: 8 });
  });

  it('says so if lost messages share a sequence', () => {
    const again = { ...fourth, seq: 3 };
    const { differences } = check([first, second, third, again], [holding(published, [1, 2])]);
    expect(differences.map(({ text }) => text)).toContainEqual(
      expect.stringContaining('lacks 2 acknowledged messages: 3 (some share a sequence)'),
    );
  });

  it('has to keep an unanswered message that was read during the run', () => {
    const unanswered = { ...second, seq: null };
    const [all, end] = [[first, unanswered, third, fourth], [holding(published, [1, 3, 4])]];
    expect(symptomsOf(check(all, end))).toEqual([]);
    const watched = { ...seen(), strays: new Map([[2, unanswered]]) };
    expect(symptomsOf(check(all, end, { watched }))).toEqual(['diverged']);
  });

  it('gives the sequence of a message that was read away', () => {
    const unanswered = { ...second, id: 4, seq: null };
    const watched = { ...seen(), strays: new Map([[2, unanswered]]) };
    const checked = check([...published, unanswered], [whole], { watched });
    expect(symptomsOf(checked)).toEqual(['diverged']);
  });

  it.each<[string, Held, string]>([
    ['the oldest message', holding(published, [2, 3, 4]), 'lost'],
    ['one in the middle', holding(published, [1, 3, 4]), 'lost'],
    ['the newest message', holding(published, [1, 2, 3]), 'lost'],
    ['everything', [], 'lost'],
    [
      'the right sequences',
      [
        [1, first],
        [2, third],
        [3, fourth],
      ],
      'shifted',
    ],
    ['only published messages', [...whole, [5, null]], 'changed'],
    ['each message once', [...whole, [5, second]], 'duplicated'],
  ])('fails if one replica lacks %s', (_, held, symptom) => {
    expect(symptomsOf(check(published, [whole, held]))[0]).toBe(symptom);
  });

  it('an unanswered message may be on all replicas or on none, but not on some', () => {
    const open = published.with(1, { ...second, seq: null });
    const [stored, absent] = [holding(open, [1, 2, 3, 4]), holding(open, [1, 3, 4])];
    expect(symptomsOf(check(open, [stored, stored]))).toEqual([]);
    expect(symptomsOf(check(open, [absent, absent]))).toEqual([]);
    expect(symptomsOf(check(open, [stored, absent]))).toEqual(['diverged']);
  });

  it('a replica that fell behind has not lost what it never got', () => {
    const copy = { server: 'n1', held: new Map(holding(published, [1, 2])), upTo: 2 };
    const expectation = { published, subjectOf: () => 'a', periods: [], origin: null };
    const watched = seen([4, 1, 4]);
    expect(symptomsOf(checkCopies({ ...expectation, watched, ...CALM }, [copy]))).toEqual([]);
  });
});

describe('limits', () => {
  const published = publish(10, (seq) => (seq % 2 === 0 ? 'a' : 'b'));
  const marking = period({ max_age: 5e9, subject_delete_marker_ttl: 1e9 }, 9 * SECOND);

  it.each<[string, LimitPeriod[], number[], string[]]>([
    ['max_msgs removes the oldest', [period({ max_msgs: 3 })], [8, 9, 10], []],
    ['but not one more', [period({ max_msgs: 3 })], [9, 10], ['lost']],
    ['and none after one that stayed', [period({ max_msgs: 3 })], [1, 8, 9, 10], ['lost']],
    [
      'discard: new removes nothing',
      [period({ max_msgs: 3, discard: 'new' })],
      [8, 9, 10],
      ['lost'],
    ],
    ['max_msg_size removes nothing', [period({ max_msg_size: 20 })], [10], ['lost']],
    ['max_age removes old messages', [period({ max_age: 5e9 }, 9 * SECOND)], [6, 7, 8, 9, 10], []],
    ['but no young one', [period({ max_age: 5e9 }, 9 * SECOND)], [9, 10], ['lost']],
    ['with markers it does so in any order', [marking], [1, 6, 7, 8, 9, 10], []],
    ['but not before its time', [marking], [1, 6, 7, 9, 10], ['lost']],
    ['a subject keeps its newest', [period({ max_msgs_per_subject: 1 })], [9, 10], []],
    ['each subject does', [period({ max_msgs_per_subject: 1 })], [10], ['lost']],
    [
      'a lifted limit removed some',
      [period({ max_msgs: 2 }, 3 * SECOND), period({})],
      [3, 4, 5, 6, 7, 8, 9, 10],
      [],
    ],
    [
      'but none after its end',
      [period({ max_msgs: 2 }, 3 * SECOND), period({})],
      [9, 10],
      ['lost'],
    ],
    ['a subject that refuses messages removes none', [refusing(1), refusing(1)], [9, 10], ['lost']],
    ['unless its limit is lowered', [refusing(5), refusing(1)], [9, 10], []],
    [
      'nor if the server with the old one is down',
      [{ ...refusing(5), lapses: [{ fromMs: 5 * SECOND, untilMs: END_MS }] }, refusing(1)],
      [9, 10],
      ['lost'],
    ],
    ['and none for a later message', [refusing(5, 5 * SECOND), refusing(1)], [9, 10], ['lost']],
  ])('%s', (_, periods, seqs, symptoms) => {
    expect(symptomsOf(check(published, [holding(published, seqs)], { periods }))).toEqual(symptoms);
  });

  it('a large message that was replaced takes no more room', () => {
    const sizes = [100, 5_000, 100, 5_000, 100, 100];
    const all = publish(6, (seq) => (seq === 1 ? 'once' : 'a')).map((each) => {
      return { ...each, size: sizes[each.id]! };
    });
    const periods = [period({ max_msgs_per_subject: 2, max_bytes: 6_000 })];
    expect(symptomsOf(check(all, [holding(all, [1, 5, 6])], { periods }))).toEqual([]);
    expect(symptomsOf(check(all, [holding(all, [5, 6])], { periods }))).toEqual(['lost']);
    // Once 3 is deleted, 2 stays beside 4.
    const releasedMs = (seq: number): number => (seq === 3 ? 0 : Infinity);
    expect(symptomsOf(check(all, [holding(all, [5, 6])], { periods, releasedMs }))).toEqual([]);
  });

  it('a drawn store with limits of bytes and for each subject passes, also with deletes', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const prng = createPrng(seed);
      const [kept, room] = [prng.between('kept', 1, 4), prng.between('room', 3_000, 12_000)];
      const all = publish(40, () => prng.pick('subject', ['a', 'b', 'c'])).map((each) => {
        return { ...each, size: prng.pick('size', [16, 16, 2_000]) };
      });
      const deleted = new Set<number>();
      let held: Published[] = [];
      for (const message of all) {
        held.push(message);
        const replaced = held.filter(({ subject }) => subject === message.subject).slice(0, -kept);
        held = held.filter((each) => !replaced.includes(each));
        while (sumOf(held, (each) => bytesOf(each, each.subject) + 30) > room) held.shift();
        if (prng.chance('delete', 1, 5)) deleted.add(held.pop()!.seq!);
      }
      const checked = check(all, [held.map((each) => [each.seq!, each])], {
        periods: [period({ max_msgs_per_subject: kept, max_bytes: room })],
        releasedMs: (seq) => (deleted.has(seq) ? 0 : Infinity),
      });
      expect(textsOf(checked), `seed ${seed}`).toEqual([]);
    }
  });

  it.each([
    [10, []],
    [9, ['lost']],
  ])('a replica with %i of 10 messages, of which one is a marker: %j', (messages, symptoms) => {
    const all = published.filter(({ seq }) => seq !== 5);
    const more = {
      periods: [period({ max_age: 60e9, subject_delete_marker_ttl: 60e9 })],
      watched: seen([10, 1, 10, messages], [11, 1, 10, messages]),
      markersUntilMs: new Map([[5, 60 * SECOND]]),
    };
    expect(symptomsOf(check(all, [[]], more))).toEqual(symptoms);
  });

  it('unanswered messages that are gone have also pushed older ones out', () => {
    const open = published.map((each) => (each.seq === 8 ? { ...each, seq: null } : each));
    const periods = [period({ max_msgs_per_subject: 1 })];
    expect(symptomsOf(check(open, [holding(open, [9, 10])], { periods }))).toEqual([]);
  });

  it('but only on their own subjects', () => {
    const open = publish(3, (seq) => (seq === 1 ? 'once' : 'a')).map((each) =>
      each.seq === 2 ? { ...each, seq: null } : each,
    );
    const periods = [period({ max_msgs_per_subject: 1 })];
    expect(symptomsOf(check(open, [holding(open, [3])], { periods }))).toEqual(['lost']);
  });

  it('notices sequences that were used for other messages', () => {
    const periods = [period({ max_msgs: 2 })];
    const moved = published.map((each) => ({ ...each, seq: each.seq! + (each.seq! > 5 ? 30 : 0) }));
    const held: Held = moved.slice(-2).map((message) => [message.seq, message]);
    expect(check(moved, [held], { periods }).foreign).toEqual([{ first: 6, last: 35 }]);
    expect(check(published, [holding(published, [9, 10])], { periods }).foreign).toEqual([]);
  });

  it.each<[string, number[], number | null, number]>([
    ['of their time', [49, 50], null, 0],
    ['but each only one', [50], null, 1],
    ['not long before', [10, 11, 12], null, 2],
    ['nor long after', [80, 81, 82], null, 2],
    ['unless a fault held them up', [10, 11], 45, 0],
    ['until then', [10, 11], 20, 2],
  ])('unanswered messages explain sequences: %s', (_, seconds, heldUntil, count) => {
    let last = 0;
    const all = publish(100).map((message) => {
      if (message.id === 51) last += 2;
      return { ...message, seq: seconds.includes(message.id) ? null : ++last };
    });
    const disturbances = new Disturbances();
    if (heldUntil !== null) disturbances.hold('freeze', 9 * SECOND);
    disturbances.release('freeze', (heldUntil ?? 0) * SECOND);
    const periods = [period({ max_msgs_per_subject: 1 })];
    const { foreign } = check(all, [[[last, all.at(-1)!]]], {
      periods,
      passedUntilMs: disturbances.passedUntilMs,
    });
    expect(countOf(foreign)).toBe(count);
  });

  it('a stream begins with its first_seq', () => {
    const moved = published.map((each) => ({ ...each, seq: each.seq! + 14 }));
    const held: Held = moved.map((message) => [message.seq, message]);
    const foreignWith = (first: number): unknown =>
      check(moved, [held], { periods: [period({ first_seq: first })] }).foreign;
    expect([foreignWith(15), foreignWith(10)]).toEqual([[], [{ first: 10, last: 14 }]]);
  });

  it('no limit explains a sequence that was acknowledged twice', () => {
    const again = published.with(1, { ...published[1]!, seq: 1 });
    const periods = [period({ max_msgs: 3 })];
    expect(symptomsOf(check(again, [holding(again, [8, 9, 10])], { periods }))).toEqual(['lost']);
  });

  it('random streams pass, and fail without any one message that their limits keep', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const prng = createPrng(seed);
      const stream = publish(30, () => prng.pick('subject', ['a', 'b', 'c'])).map((message) => {
        return { ...message, size: prng.pick('size', [16, 200]) };
      });
      const key = prng.pick('key', ['max_msgs', 'max_bytes', 'max_msgs_per_subject'] as const);
      const limit =
        key === 'max_bytes' ? prng.between('bytes', 300, 3_000) : prng.between('n', 1, 12);
      const kept = stream.filter((message, at) => {
        const rest = stream.slice(at);
        const used = {
          max_msgs: rest.length,
          max_bytes: rest.reduce((sum, { size }) => sum + size + 31, 0),
          max_msgs_per_subject: rest.filter(({ subject }) => subject === message.subject).length,
        };
        return used[key] <= limit;
      });
      const held: Held = kept.map((message) => [message.seq!, message]);
      const periods = [period({ [key]: limit })];
      expect(symptomsOf(check(stream, [held], { periods })), `seed ${seed}`).toEqual([]);
      const damaged = held.toSpliced(prng.below('lost', held.length), 1);
      expect(symptomsOf(check(stream, [damaged], { periods })), `seed ${seed}`).toEqual(['lost']);
    }
  });
});

describe('a mirror', () => {
  const published = publish(6, (seq) => (seq % 2 === 0 ? 'a' : 'b'));
  const origin = check(published, [holding(published, [1, 2, 3, 4, 5, 6])]);
  const subjectOf = ({ subject }: Published): string | null => (subject === 'a' ? 'a' : null);

  it.each<[number[], string[]]>([
    [[2, 4, 6], []],
    [[2, 6], ['lost']],
    [[2, 3, 4, 6], ['changed']],
  ])('with a filter holds %j: %j', (seqs, symptoms) => {
    const checked = check(published, [holding(published, seqs)], { origin, subjectOf });
    expect(symptomsOf(checked)).toEqual(symptoms);
  });

  it('needs the unanswered messages that its origin stored', () => {
    const open = published.with(1, { ...published[1]!, seq: null });
    const stored = check(open, [holding(open, [1, 2, 3, 4, 5, 6])]);
    const checked = check(open, [holding(open, [1, 3, 4, 5, 6])], { origin: stored });
    expect(symptomsOf(checked)).toEqual(['diverged']);
  });
});

describe('a mirror of an origin that keeps five messages', () => {
  const published = publish(20);
  const origin = check(published, [holding(published, span(16, 20))], {
    periods: [period({ max_msgs: 5 })],
  });
  const YEAR = period({ max_age: 31_536e12 });

  it.each<[string, Watched, number[], string[]]>([
    [
      'may lack what was gone when it came back',
      seen([2.5, 1, 3], [19.5, 1, 20, 8]),
      [1, 2, 3, ...span(16, 20)],
      [],
    ],
    [
      'may not skip what was still there',
      seen([2.5, 1, 3], [5.5, 1, 6, 5]),
      [...span(1, 3), ...span(5, 20)],
      ['n1 lacks 1 acknowledged message: 4'],
    ],
    [
      'may not lose what it held',
      seen([18, 1, 12], [19.5, 13, 20]),
      span(13, 20),
      ['n1 lacks 12 acknowledged messages: 1 to 12'],
    ],
    [
      'nor what its leader listed',
      { ...seen([19, 1, 12, 7]), held: new Set([10]) },
      [1, 7, 8, 9, ...span(11, 20)],
      ['n1 lacks 1 acknowledged message: 10'],
    ],
    [
      'nor one of those that it held around a gap',
      seen([19, 1, 12, 7]),
      [1, 7, 8, 9, ...span(11, 20)],
      ['n1 lost 1 message of 1 to 12'],
    ],
  ])('%s', (_, watched, seqs, texts) => {
    for (const periods of [[period({})], [YEAR]])
      expect(
        textsOf(check(published, [holding(published, seqs)], { origin, watched, periods })),
      ).toEqual(texts);
  });
});

it("an origin's limit does not explain what another replica of the mirror holds", () => {
  const published = publish(6);
  const origin = check(published, [holding(published, [6])], {
    periods: [period({ max_msgs: 1 })],
  });
  const copies = [holding(published, [1, 6]), holding(published, [6])];
  expect(textsOf(check(published, copies, { origin }))).toEqual([
    'n2 lacks 1 acknowledged message: 1',
  ]);
});

describe('a later repair hides nothing', () => {
  const published = publish(30);
  const end = [holding(published, span(1, 30))];
  const reports = (seconds: number[], first: number, messages: number): Watched =>
    seen(...seconds.map((at): Parameters<typeof seen>[0] => [at, first, 10, messages]));
  const lasting = [11, 12, 13, 14];

  it.each<[string, Watched, string[]]>([
    ['a hole', reports(lasting, 1, 8), ['n1 lacked 2 messages for 3 s']],
    ['its oldest messages', reports(lasting, 4, 7), ['n1 lacked 3 messages for 3 s']],
    ['all', reports(lasting, 11, 0), ['n1 lacked 10 messages for 3 s']],
    ['none', reports(lasting, 1, 10), []],
    ['a hole, for a moment', reports([11, 11.5, 12, 12.5], 1, 8), []],
    ['a hole, in two reports', reports([11, 20], 1, 8), []],
  ])('a replica lacks %s', (_, watched, texts) => {
    expect(textsOf(check(published, end, { watched }))).toEqual(texts);
  });

  it.each([
    [9, []],
    [5, ['n1 lacked 4 messages for 3 s']],
  ])('nor does a lasting loss, if it held %i of 10', (messages, texts) => {
    const copy = holding(published, [1, ...span(3, 30)]);
    const checked = check(published, [copy], { watched: reports(lasting, 1, messages) });
    expect(textsOf(checked)).toEqual(['n1 lacks 1 acknowledged message: 2', ...texts]);
  });

  it('nor does a deleted message among the oldest ones', () => {
    const releasedMs = (seq: number): number => (seq === 3 ? 0 : Infinity);
    const checked = check(published, end, { watched: reports(lasting, 4, 7), releasedMs });
    expect(textsOf(checked)).toEqual(['n1 lacked 2 messages for 3 s']);
  });

  it('nor does a replica that stands still', () => {
    const watch = new StreamWatch({ name: 'S' } as WatchOptions);
    using now = vi.spyOn(Date, 'now');
    for (const [at, messages] of [10, 8, 10, 8, 8, 8, 8, 8, 10].entries()) {
      now.mockReturnValue((11 + at) * SECOND);
      const copy = { first: 1, last: 10, messages, config: {} };
      const copiesOf = (): unknown => new Map([['n1', copy]]);
      watch.observe({ copiesOf, leaderOf: () => 'n1', answering: [] } as never);
    }
    expect(textsOf(check(published, end, { watched: watch }))).toEqual([
      'n1 lacked 2 messages for 4 s',
    ]);
    expect(textsOf(check(published, end, { watched: watch, damaged: new Set(['n1']) }))).toEqual(
      [],
    );
  });

  it('but a replica of an interest stream may get its consumers late', () => {
    const more = { watched: reports(lasting, 1, 8), periods: [period({ retention: 'interest' })] };
    expect(textsOf(check(published, end, more))).toEqual([]);
  });

  it.each([
    [1, ['n1 lacked 4 messages for 3 s']],
    [3, []],
  ])('one of %i replicas goes back', (replicas, texts) => {
    const watched = seen([10, 1, 10], [11, 1, 6], [12, 1, 6], [14, 1, 6], [15, 1, 15]);
    const periods = [period({ num_replicas: replicas })];
    expect(textsOf(check(published, end, { watched, periods }))).toEqual(texts);
  });

  it('nor does the end of a replica', () => {
    const sightings = new Map([['n3', reports(lasting, 1, 9).sightings.get('n1')!]]);
    const checked = check(published, end, { watched: { ...seen(), sightings } });
    expect(textsOf(checked)).toEqual(['n3 lacked 1 message for 3 s']);
  });
});

describe('a limit that acts later hides nothing', () => {
  const published = publish(30);
  const end = [holding(published, span(21, 30))];
  const periods = [period({ max_msgs: 10 })];

  it.each<[string, Watched, string[]]>([
    ['a sound stream', seen([7.5, 1, 8], [12.5, 4, 13], [13.5, 5, 14]), []],
    [
      'a purge',
      seen([7.5, 1, 8], [8.5, 9, 9], [9.5, 9, 10]),
      ['n1 lacks 8 acknowledged messages: 1 to 8'],
    ],
    ['a hole', seen([8.5, 1, 9, 8], [9.5, 1, 10, 9]), ['n1 lost 1 message of 1 to 9']],
    [
      'a hole that the leader listed',
      { ...seen(), holes: new Map([['n1', new Map([[4, 9 * SECOND]])]]) },
      ['n1 lacks 1 acknowledged message: 4'],
    ],
    ['a store that is rebuilt', seen([7.5, 9, 8], [8, 9, 8], [8.5, 1, 9]), []],
    ['a single report', seen([7.5, 1, 8, 2], [8.5, 1, 9]), []],
  ])('%s', (_, watched, texts) => {
    expect(textsOf(check(published, end, { periods, watched }))).toEqual(texts);
  });

  it.each([
    [1, false],
    [9, true],
  ])('n1 drops 8, and n2 then begins at %i: lost on every replica: %s', (first, isEverywhere) => {
    const from = (seq: number) =>
      seen([7.5, 1, 8], [8.5, seq, 9], [9.5, seq, 10]).sightings.get('n1')!;
    const sightings = new Map(Object.entries({ n1: from(9), n2: from(first) }));
    const watched = { ...seen(), sightings };
    const [loss] = check(published, [...end, ...end], { periods, watched }).differences;
    expect([loss!.amount, loss!.parts.includes('every replica')]).toEqual([8, isEverywhere]);
  });

  it.each([
    [21, []],
    [22, []],
    [23, ['lost']],
  ])('a limit that lapses for %i s, and a removal that is seen after 22 s', (untilS, symptoms) => {
    const lapses = [{ fromMs: 5 * SECOND, untilMs: untilS * SECOND }];
    const old = [{ ...period({ max_msgs: 10 }), lapses }, period({})];
    const watched = seen([21, 12, 21], [22, 13, 22]);
    expect(symptomsOf(check(published, end, { periods: old, watched }))).toEqual(symptoms);
  });

  it.each([
    ['n1', ['lost']],
    ['n2', []],
  ])('a limit that lapses only on %s, and a removal on n1', (server, symptoms) => {
    const lapsesOn = new Map([[server, [{ fromMs: 5 * SECOND, untilMs: 23 * SECOND }]]]);
    const old = [{ ...period({ max_msgs: 10 }), lapsesOn }, period({})];
    const watched = seen([21, 12, 21], [22, 13, 22]);
    expect(symptomsOf(check(published, end, { periods: old, watched }))).toEqual(symptoms);
  });

  it('a message that a partition has held up makes no earlier one look older', () => {
    const held = published.with(24, { ...published[24]!, sentMs: 0 });
    const watched = seen([7.5, 1, 8], [8.5, 9, 9], [9.5, 9, 10]);
    const copies = [holding(held, span(21, 30))];
    expect(symptomsOf(check(held, copies, { periods, watched }))).toEqual(['lost']);
  });

  it('a limit explains nothing before it was set', () => {
    const late = [period({}), { ...period({ max_msgs: 10 }), fromMs: 25 * SECOND }];
    const watched = seen([19.5, 11, 20], [20.5, 11, 21]);
    expect(symptomsOf(check(published, end, { periods, watched }))).toEqual([]);
    expect(symptomsOf(check(published, end, { periods: late, watched }))).toEqual(['lost']);
  });

  it.each([
    [null, 'changed'],
    [published[1]!, 'duplicated'],
  ])('a wrong message that is gone again: %#', (message, symptom) => {
    const watched = { ...seen(), strays: new Map([[6, message]]) };
    expect(symptomsOf(check(published, end, { periods, watched }))).toEqual([symptom]);
  });

  it.each([
    [null, ['changed']],
    [published[1]!, ['duplicated']],
    [published.at(-1)!, []],
  ])('a message that a later reading gets right: %#', (message, symptoms) => {
    const watched = { ...seen(), strays: new Map([[published.length, message]]) };
    expect(symptomsOf(check(published, end, { periods, watched }))).toEqual(symptoms);
  });

  it.each([
    [[6], []],
    [[6, 7], ['duplicated']],
  ])('an unanswered message that was held as %j', (seqs, symptoms) => {
    const unanswered = { ...published[5]!, seq: null };
    const all = [...published.filter(({ seq }) => !seqs.includes(seq!)), unanswered];
    const watched = { ...seen(), strays: new Map(seqs.map((seq) => [seq, unanswered])) };
    expect(symptomsOf(check(all, end, { periods, watched }))).toEqual(symptoms);
  });
});

it('max_msgs does not count the messages that a limit for each subject has removed', () => {
  const published = publish(20, (seq) => (seq === 1 ? 'once' : 'a'));
  const periods = [period({ max_msgs: 5, max_msgs_per_subject: 1 })];
  expect(symptomsOf(check(published, [holding(published, [1, 20])], { periods }))).toEqual([]);
  expect(symptomsOf(check(published, [holding(published, [20])], { periods }))).toEqual(['lost']);
});

it.each([
  [{}, [{ first: 3, last: 3 }]],
  [{ max_age: 1e9 }, []],
])('delete markers explain a sequence only after a removal, with %j', (limits, foreign) => {
  const published = publish(4).filter(({ seq }) => seq !== 3);
  const periods = [period({ subject_delete_marker_ttl: 60e9, ...limits })];
  expect(check(published, [], { periods }).foreign).toEqual(foreign);
});

it('the ledger recognises only its own payloads, bit by bit', () => {
  const [ledger, other] = [new Ledger(1), new Ledger(2)];
  const message = ledger.add('a', 40, 0);
  const payload = ledger.payloadOf(message);
  expect(ledger.identify(payload)).toBe(message);
  expect(ledger.identify(payload.subarray(0, -1))).toBeNull();
  expect(ledger.identify(other.payloadOf(other.add('a', 40, 0)))).toBeNull();
  for (let at = 0; at < payload.length; at++)
    expect(ledger.identify(payload.with(at, payload[at]! ^ 1))).toBeNull();
});

describe('the first of six messages is gone, and clients have removed the next three', () => {
  const published = publish(6);
  const given = {
    periods: [period({ max_msgs: 4 })],
    releasedMs: (seq: number) => (seq >= 2 && seq <= 4 ? 0 : Infinity),
  };

  it.each<[string, Watched, string[]]>([
    ['was never near its limit', seen([1, 1, 2, 1], [3, 1, 4, 1], [4, 5, 5], [5, 5, 6]), ['lost']],
    ['can have been full between two reports', seen([1, 1, 2, 1], [5, 5, 6]), []],
    ['was seen to be full', seen([3, 1, 4], [4, 2, 5], [5, 5, 6]), []],
  ])('in a copy that %s', (_, watched, symptoms) => {
    const checked = check(published, [holding(published, [5, 6])], { ...given, watched });
    expect(symptomsOf(checked)).toEqual(symptoms);
  });
});

it.each([
  [140, ['lost']],
  [4_100, []],
])(
  'max_bytes explains nothing in a copy that reports two messages with %i bytes: %j',
  (bytes, symptoms) => {
    const published = publish(9).map((each) => ({ ...each, size: each.id % 3 === 1 ? 4_000 : 16 }));
    const own = span(2, 9).map((last) => ({
      first: 1,
      last,
      messages: 2,
      bytes,
      atMs: last * SECOND,
    }));
    const checked = check(published, [holding(published, [9])], {
      periods: [period({ max_bytes: 7_000 })],
      releasedMs: (seq) => (seq === 1 ? Infinity : 0),
      watched: { ...seen(), sightings: new Map([['n1', own]]) },
    });
    expect(symptomsOf(checked)).toEqual(symptoms);
  },
);

it.each([
  [2e9, []],
  [500e9, ['lost']],
])(
  'with a max_age of %i, a replica that catches up replaces a message of a full subject',
  (age, symptoms) => {
    const published = publish(4, (seq) => (seq === 1 ? 'b' : 'a'));
    const config = { ...refusing(2).facts.config, max_age: age };
    const watched = seen([10, 1, 4, 3], [11, 1, 4, 3], [900, 5, 4, 0]);
    const checked = check(published, [[]], { periods: [period(config)], watched });
    expect(symptomsOf(checked)).toEqual(symptoms);
  },
);

it('the delete markers after the last message take room too', () => {
  const published = publish(4);
  const origin = { ...check(published, [holding(published, span(1, 4))]), hasMarkers: true };
  const given = { origin, periods: [period({ max_msgs: 4 })] };
  const copies = [holding(published, [3, 4])];
  const symptomsAt = (last: number): string[] =>
    symptomsOf(check(published, copies, { ...given, watched: seen([3, 1, 4], [9, 3, last]) }));
  expect([symptomsAt(6), symptomsAt(4)]).toEqual([[], ['lost']]);
});

it.each(['max_msgs', 'max_bytes'])(
  '%s removes no more than its excess from drawn queues',
  (key) => {
    for (let seed = 1; seed <= 50; seed++) {
      const prng = createPrng(seed);
      const published = publish(300).map((each) => ({
        ...each,
        size: prng.pick('size', [100, 300]),
      }));
      const weightOf = (each: Published): number =>
        key === 'max_msgs' ? 1 : bytesOf(each, 'a') + 30;
      const limit = prng.between('limit', 20, 40) * (key === 'max_msgs' ? 1 : 230);
      // Two in three are acknowledged at once.
      const isKept = published.map(() => prng.chance('kept', 1, 3));
      const symptomsWith = (trimsTo: number): string[] => {
        const held: Published[] = [];
        const own = published.map((message) => {
          held.push(message);
          if (sumOf(held, weightOf) > limit) while (sumOf(held, weightOf) > trimsTo) held.shift();
          if (!isKept[message.id]!) held.pop();
          const [last, bytes] = [message.seq!, sumOf(held, (each) => bytesOf(each, 'a') + 30)];
          const first = held[0]?.seq ?? last + 1;
          return { first, last, messages: held.length, bytes, atMs: message.sentMs + 1 };
        });
        const checked = check(published, [held.map((each) => [each.seq!, each])], {
          periods: [period({ [key]: limit })],
          releasedMs: (seq) => (isKept[seq - 1]! ? Infinity : published[seq - 1]!.sentMs),
          watched: { ...seen(), sightings: new Map([['n1', own]]) },
        });
        return symptomsOf(checked);
      };
      expect([symptomsWith(limit), symptomsWith(limit / 2)], `seed ${seed}`).toEqual([
        [],
        ['lost'],
      ]);
    }
  },
);

it.each(['max_msgs', 'max_bytes'])('%s leaves out what clients have removed before', (key) => {
  const published = publish(200);
  const bytes = key === 'max_msgs' ? 1 : bytesOf(published[0]!, 'a') + 30;
  let damaged = 0;
  for (let seed = 1; seed <= 50; seed++) {
    const prng = createPrng(seed);
    const limit = prng.between('limit', 20, 40);
    /** By sequence: the message after which it is deleted. */
    const deletes = new Map(
      span(1, 190).flatMap((seq): [number, number][] =>
        prng.chance('deleted', 1, 4) ? [[seq, seq + prng.below('later', 10)]] : [],
      ),
    );
    const deletedMs = (seq: number): number => ((deletes.get(seq) ?? Infinity) - 1) * SECOND + 1;
    /** What it holds at each report. Those are too rare to bound the excess. */
    const statesOf = (countsHoles: boolean): number[][] => {
      let held: number[] = [];
      const all = span(1, 200).map((last) => {
        held = [...held, last];
        if (held.length > limit)
          held = countsHoles ? held.filter((seq) => seq > last - limit) : held.slice(1);
        return (held = held.filter((seq) => deletes.get(seq) !== last));
      });
      return all.filter((_, at) => at % 20 === 19);
    };
    const symptomsIn = (states: number[][]): string[] => {
      const reports = states.flatMap((held, at) => {
        const last = 20 * (at + 1);
        return [0.6, 0.5].map((early): Parameters<typeof seen>[0] => [
          last - early,
          held[0]!,
          last,
          held.length,
        ]);
      });
      const checked = check(published, [holding(published, states.at(-1)!)], {
        periods: [period({ [key]: limit * bytes })],
        releasedMs: deletedMs,
        goneMs: deletedMs,
        watched: seen(...reports),
      });
      return symptomsOf(checked);
    };
    const [right, wrong] = [statesOf(false), statesOf(true)];
    const differs = wrong.some(({ length }, at) => length < right[at]!.length);
    expect([right, wrong].map(symptomsIn), `seed ${seed}`).toEqual([[], differs ? ['lost'] : []]);
    damaged += Number(differs);
  }
  expect(damaged).toBeGreaterThan(40);
});

it.each<[number, string[]]>([
  [1, []],
  [3, ['lost']],
])(
  'a mirror stands still below its limit, begins at %i, and then catches up',
  (first, symptoms) => {
    const published = publish(20);
    const origin = check(published, [holding(published, span(1, 20))]);
    const watched = seen([4, 1, 4], [5, 1, 4], [17, first, 4], [18, first, 4], [30, 11, 20]);
    const given = { origin, periods: [period({ max_msgs: 10 })], watched };
    expect(symptomsOf(check(published, [holding(published, span(11, 20))], given))).toEqual(
      symptoms,
    );
  },
);

it.each<[number, number, string[]]>([
  [4, 1, []],
  [3, 1, ['lost']],
  [3, 2, ['lost']],
  [0, 5, ['lost']],
])(
  'a mirror with four for each subject stands still with %i messages from %i on',
  (messages, first, symptoms) => {
    const published = publish(20);
    const origin = check(published, [holding(published, span(1, 20))]);
    const still = [17, 18].map((second): Parameters<typeof seen>[0] => [
      second,
      first,
      4,
      messages,
    ]);
    const watched = seen([4, 1, 4], [5, 1, 4], ...still, [30, 17, 20]);
    const given = { origin, periods: [period({ max_msgs_per_subject: 4 })], watched };
    expect(symptomsOf(check(published, [holding(published, span(17, 20))], given))).toEqual(
      symptoms,
    );
  },
);

it.each<[string, number[], string[]]>([
  ['has got', [3], ['lost']],
  ['may have missed', [], []],
])(
  'a mirror with max_bytes %s the small message that replaces a large one',
  (_, read, symptoms) => {
    const published = publish(5, (seq) => 'abbcb'[seq - 1]!).map((each, at) => ({
      ...each,
      size: [100, 5_000, 100, 5_000, 100][at]!,
    }));
    const limit = { max_msgs_per_subject: 1 };
    const origin = check(published, [holding(published, [1, 4, 5])], { periods: [period(limit)] });
    const watched = { ...seen([1.5, 1, 2], [9, 4, 5]), held: new Set(read) };
    const given = { origin, periods: [period({ ...limit, max_bytes: 8_000 })], watched };
    expect(symptomsOf(check(published, [holding(published, [4, 5])], given))).toEqual(symptoms);
  },
);

it.each<[Json, string | null, string[]]>([
  [{ max_msgs_per_subject: 1 }, 'a', []],
  [{ allow_rollup_hdrs: true }, null, []],
  [{ max_msgs_per_subject: 1 }, 'c', ['lost']],
  [{ max_msgs_per_subject: 2 }, 'a', ['lost']],
  [{}, 'a', ['lost']],
])('in a mirror with %j, a marker on %s follows the message on a: %j', (config, on, symptoms) => {
  const published = publish(3, (seq) => (seq === 1 ? 'a' : 'b')).toSpliced(1, 1);
  const markers = period({ max_age: 0.5e9, subject_delete_marker_ttl: 1e9 });
  const origin = check(published, [[]], { periods: [markers] });
  const checked = check(published, [[[3, published[1]!]]], {
    origin,
    periods: [period(config)],
    watched: { ...seen(), held: new Set([1]) },
    markers: new Map(on === null ? [] : [[2, { subject: on }]]),
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it.each([
  [{}, []],
  [{ left: { last: 2, atMs: 2 * SECOND } }, ['lost']],
])('a replica whose last report has %j can have been full later: %j', (left, symptoms) => {
  const own = span(1, 20).map((last) => {
    return {
      first: last < 12 ? 1 : last + 1,
      last,
      messages: Number(last < 12),
      atMs: last * SECOND,
    };
  });
  const checked = check(publish(20), [[]], {
    periods: [period({ max_msgs: 5 })],
    releasedMs: (seq) => (seq === 1 ? Infinity : 0),
    watched: {
      ...seen(),
      sightings: new Map([
        ['n1', own],
        ['n2', [{ ...own[0]!, ...left }]],
      ]),
    },
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it.each([
  [Infinity, []],
  [1_500, ['lost']],
])('the second message of a subject is gone by %d ms, before two more come: %j', (ms, symptoms) => {
  const published = publish(4);
  const checked = check(published, [holding(published, [3, 4])], {
    periods: [period({ max_msgs_per_subject: 3 })],
    releasedMs: (seq) => (seq === 2 ? 1_200 : Infinity),
    goneMs: (seq) => (seq === 2 ? ms : Infinity),
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it.each([
  [{}, []],
  [{ joined: { first: 19, last: 18, messages: 0 } }, ['lost']],
])('a replica with %j can have pushed out what another lost early: %j', (joined, symptoms) => {
  const published = publish(20);
  const early = span(1, 20).map((last) => {
    const first = last < 8 ? 1 : last + 1;
    return { first, last, messages: Number(last < 8), atMs: last * SECOND };
  });
  const sightings = new Map([
    ['n1', early],
    ['n2', [{ first: 0, last: 0, messages: 0, atMs: 19 * SECOND, ...joined }, early.at(-1)!]],
  ]);
  const checked = check(published, [[]], {
    periods: [period({ max_msgs: 5 })],
    releasedMs: (seq) => (seq === 1 ? Infinity : 0),
    watched: { ...seen(), sightings },
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it.each([
  [3, 'a', false],
  [3, null, false],
  [3, 'b', true],
  [11, 'a', true],
])('message 2 on a is lost, and %i is a marker on %s: without a marker is %s', (seq, on, is) => {
  const all = publish(12);
  const held = holding(
    all,
    span(1, 12).filter((each) => each !== 2 && each !== seq),
  );
  const { differences } = check(all.toSpliced(seq - 1, 1), [held], {
    periods: [period({ subject_delete_marker_ttl: 1e9 })],
    markers: new Map(on === null ? [] : [[seq, { subject: on }]]),
  });
  expect(differences.map(({ parts }) => parts.includes('without a marker'))).toEqual([is]);
});

describe('the only value of a key is gone, and nobody knows the message of the next sequence', () => {
  const [value, write, other] = publish(3, (seq) => 'aab'[seq - 1]!) as [
    Published,
    Published,
    Published,
  ];
  const bucket = { max_msgs_per_subject: 1, subject_delete_marker_ttl: 1e9 };

  it.each<[string, Partial<Published>, string | null, string[]]>([
    ['an unanswered write', {}, null, []],
    ['a refused write', { isRejected: true }, null, ['lost']],
    ['an unanswered write, and a marker of another key', {}, 'c', ['lost']],
  ])('after %s', (_, fate, subject, symptoms) => {
    const published = [value, { ...write, seq: null, ...fate }, other];
    const markers = new Map(subject === null ? [] : [[2, { subject }]]);
    const checked = check(published, [[[3, other]]], { periods: [period(bucket)], markers });
    expect(symptomsOf(checked)).toEqual(symptoms);
  });

  it.each([
    [1, false],
    [2, true],
  ])('in a mirror that has come to %i since its last sighting', (reached, isExplained) => {
    const origin = check([value], [], { periods: [period({ ...bucket, max_age: 1e9 })] });
    const periods = [period({ max_msgs_per_subject: 1 })];
    const { removedMs } = check([value], [[[1, value]]], { origin, periods, reached });
    expect(removedMs(1) < Infinity).toBe(isExplained);
  });
});

it.each([
  [false, []],
  [true, ['lost']],
])(
  'a large write uses up a sequence and pushes a message out; refused: %s',
  (isRejected, symptoms) => {
    const all = publish(3);
    const published = all.with(1, { ...all[1]!, seq: null, size: 5_000, isRejected });
    const periods = [period({ max_bytes: 1_000 })];
    expect(symptomsOf(check(published, [holding(published, [3])], { periods }))).toEqual(symptoms);
  },
);

describe('a mirror of a bucket with markers has lost its only value', () => {
  const published = publish(1);
  const origin = check(published, [], {
    periods: [period({ subject_delete_marker_ttl: 1e9, max_age: 1e9 })],
  });
  const given = {
    origin,
    periods: [period({ max_msgs_per_subject: 1 })],
    watched: seen([0, 1, 1]),
  };

  it.each<[string, number, number[], string[]]>([
    ['a marker that nobody read', 2, [], []],
    ['a marker that its filter excludes', 2, [2], ['lost']],
    ['more sequences than fit into the memory', 2 ** 32, [], []],
  ])('before %s', (_, reached, excluded, symptoms) => {
    expect(
      symptomsOf(check(published, [[]], { ...given, reached, excluded: new Set(excluded) })),
    ).toEqual(symptoms);
  });
});

it.each<[string, Partial<Published>, string[]]>([
  ['an unanswered write of that time', { sentMs: 8 * SECOND }, []],
  ['an unanswered write long before', { sentMs: 0 }, ['lost']],
  ['an abandoned batch', { sentMs: 8 * SECOND, isAbandoned: true }, ['lost']],
])('a refused write pushes a message out, beside %s', (_, fate, symptoms) => {
  const all = publish(10);
  const refused = { ...all[8]!, seq: null, isRejected: true };
  const published = [{ ...all[0]!, seq: null, ...fate }, ...all.with(8, refused)];
  const periods = [period({ max_msgs: 3 })];
  expect(symptomsOf(check(published, [holding(all, [8, 10])], { periods }))).toEqual(symptoms);
});

it('a copied marker replaces nothing before it can have been written', () => {
  const published = publish(10, (seq) => (seq === 1 ? 'a' : `${seq}`));
  const periods = [period({ subject_delete_marker_ttl: 1e9, max_age: 1e9 })];
  const { removedMs } = check(published, [], {
    origin: check(published, [], { periods }),
    periods: [period({ max_msgs_per_subject: 1 })],
    markers: new Map([[11, { subject: 'a' }]]),
    reached: 11,
  });
  expect(removedMs(1)).toBe(9 * SECOND);
});

it.each([
  [{}, []],
  [{ bytes: 100 }, ['lost']],
])('a marker with %j pushes a message out of 400 bytes: %j', (size, symptoms) => {
  const periods = [period({ subject_delete_marker_ttl: 1e9, max_bytes: 400 })];
  const markers = new Map([[2, { subject: 'b', ...size }]]);
  expect(symptomsOf(check(publish(1), [[]], { periods, markers, reached: 2 }))).toEqual(symptoms);
});

it.each([
  [100, ['lost']],
  [900, []],
])('a mirror allows rollups for %i ms, and a marker follows at 500 ms: %j', (untilMs, symptoms) => {
  const published = publish(3, (seq) => (seq === 1 ? 'a' : 'b')).toSpliced(1, 1);
  const markers = period({ max_age: 0.5e9, subject_delete_marker_ttl: 1e9 });
  const checked = check(published, [[[3, published[1]!]]], {
    origin: check(published, [[]], { periods: [markers] }),
    periods: [period({ allow_rollup_hdrs: true }, untilMs), { ...period({}), fromMs: untilMs }],
    watched: { ...seen(), held: new Set([1]) },
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it.each([
  [10, []],
  [20, ['lost']],
])('a stream is compacted at 10 s, and gets max_msgs at %i s: %j', (second, symptoms) => {
  const published = publish(8, (seq) => (seq === 1 ? 'a' : 'b'));
  const compacting = { max_msgs_per_subject: 1 };
  const checked = check(published, [holding(published, [8])], {
    periods: [
      period({}, 10 * SECOND),
      { ...period(compacting, second * SECOND), fromMs: 10 * SECOND },
      { ...period({ ...compacting, max_msgs: 5 }), fromMs: second * SECOND },
    ],
    watched: seen([9, 1, 8], [11, 1, 8, 2], [12, 1, 8, 2], [21, 8, 8], [22, 8, 8]),
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it.each([
  [[2, 4], []],
  [[4], ['lost']],
])('a marker replaces one of the two messages that a mirror keeps: %j, %j', (seqs, symptoms) => {
  const all = publish(4, (seq) => (seq < 4 ? 'a' : 'b'));
  const published = all.toSpliced(2, 1);
  const markers = period({ max_age: 0.5e9, subject_delete_marker_ttl: 1e9 });
  const checked = check(published, [holding(all, seqs)], {
    origin: check(published, [[]], { periods: [markers] }),
    periods: [period({ max_msgs_per_subject: 2 })],
    watched: { ...seen(), held: new Set([1, 2]) },
    markers: new Map([[3, { subject: 'a' }]]),
  });
  expect(symptomsOf(checked)).toEqual(symptoms);
});

it('on a subject that merges several, a marker replaces what the origin still has', () => {
  const all = publish(4, (seq) => 'abcd'[seq - 1]!);
  const published = all.toSpliced(2, 1);
  const markers = period({ subject_delete_marker_ttl: 1e9 });
  const checked = check(published, [holding(all, [4])], {
    origin: check(published, [holding(all, [1, 2, 4])], { periods: [markers] }),
    subjectOf: () => 'all',
    periods: [period({ allow_rollup_hdrs: true })],
  });
  expect(symptomsOf(checked)).toEqual([]);
});

it.each([
  [{}, -1],
  [{ max_age: 1e9 }, -1],
  [{ max_msgs_per_subject: 1 }, -1],
  [{ max_msgs_per_subject: 9 }, END_MS],
])(
  'max_msgs removes only its excess, also if %j holds until %i ms and removes nothing',
  (lifted, untilMs) => {
    const published = publish(9);
    const limit = { max_msgs: 5 };
    const symptomsFrom = (first: number): string[] =>
      symptomsOf(
        check(published, [holding(published, [1, 2, 3, 7, 8, 9].slice(first - 1))], {
          periods: [{ ...period({ ...limit, ...lifted }, untilMs), fromMs: -2 }, period(limit)],
          releasedMs: (seq) => (seq >= 4 && seq <= 6 ? 0 : Infinity),
          watched: seen(
            ...span(1, 8).map((last): [number, number, number, number] => [
              last - 0.5,
              1,
              last,
              last <= 6 ? Math.min(last, 3) : last - 3,
            ]),
            ...span(9, 12).map((second): [number, number, number, number] => [
              second,
              first,
              9,
              7 - first,
            ]),
          ),
        }),
      );
    expect([symptomsFrom(2), symptomsFrom(3)]).toEqual([[], ['lost']]);
  },
);

it.each([
  [{ n1: 0 }, Infinity],
  [{ n2: 0 }, 4_750],
  [{ n1: 0, n2: 9_000 }, 9_000],
])(
  'only n2 keeps an old max_age, and the leaders %j decide whether a key has expired',
  (leaders, expiredMs) => {
    const lapsesOn = new Map([['n1', [{ fromMs: 0, untilMs: Infinity }]]]);
    const periods = [
      { ...period({ max_age: 5e9 }), lapsesOn, leaders: new Map(Object.entries(leaders)) },
      period({}),
    ];
    expect(check(publish(1), [], { periods }).expiredMs(1)).toBe(expiredMs);
  },
);
