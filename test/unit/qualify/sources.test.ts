/** Drawn streams with two sources: healthy ones pass, and each damage is found. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { createPrng } from '../../../src/base/prng.js';
import type { Checked } from '../../../src/qualify/check.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import type { Published } from '../../../src/qualify/ledger.js';
import type { Sighting } from '../../../src/qualify/sightings.js';
import { recordBytesIn, SourceCounts } from '../../../src/qualify/source-counts.js';
import {
  checkSources,
  type Source,
  type SourcesExpectation,
} from '../../../src/qualify/sources.js';

type Stored = readonly (Published | null)[];
type Damage = (stored: Stored, at: number) => Stored;

const DAMAGES: Readonly<Record<string, Damage>> = {
  lost: (stored, at) => stored.toSpliced(at, 1),
  duplicated: (stored, at) => [...stored, stored[at]!],
  changed: (stored) => [...stored, null],
  shifted: (stored, at) => stored.with(at, stored[0]!).with(0, stored[at]!),
};

/** @param removed  the first source can have removed this many of its oldest messages */
function symptomsOf(seed: number, damages: readonly [Damage, Damage], removed = 0): string[] {
  const prng = createPrng(seed);
  const sources = ['A', 'B'].map((name, nth) => {
    const selected = Array.from({ length: 30 }, (_, id): Published => {
      const subject = `${name}.${prng.pick('subject', ['a', 'b'])}`;
      return { id, subject, size: 16, sentMs: id, seq: id + 1, acknowledgedMs: id };
    });
    return {
      name,
      selected,
      found: new Map(),
      removedMs: (seq: number) => (nth === 0 && seq <= removed ? 0 : Infinity),
    };
  });
  const waiting = sources.map(({ selected }) => [...selected]);
  const arrived = Array.from({ length: 60 }, () =>
    prng
      .pick(
        'source',
        waiting.filter(({ length }) => length > 0),
      )
      .shift()!,
  );
  const limits = prng.pick('limits', [{}, { max_msgs: 50 }, { max_msgs_per_subject: 8 }]);
  const { max_msgs: most = Infinity, max_msgs_per_subject: each = Infinity } = limits;
  const kept = arrived.filter(({ subject }, at) => {
    const rest = arrived.slice(at);
    return rest.length <= most && rest.filter((later) => later.subject === subject).length <= each;
  });
  // One of the newest, which no limit explains.
  const at = kept.length - 1 - prng.below('damaged', 3);
  const copies = damages.map((damage, nth) => {
    const stored = damage(kept, at);
    const held = new Map(stored.map((message, nth) => [61 - kept.length + nth, message]));
    return { server: `n${nth + 1}`, held, upTo: Infinity };
  });
  const periods = [{ facts: factsOfConfig({ name: 'ALL', ...limits }), fromMs: 0, untilMs: 100 }];
  const subjectOf = ({ subject }: Published): string => subject;
  const { differences } = checkSources(
    {
      sources,
      periods,
      subjectOf,
      sightings: new Map(),
      strays: new Map(),
      hasMarkers: false,
      dueMs: 100,
    },
    copies,
  );
  return differences.map(({ symptom }) => symptom);
}

const UNANSWERED: Published = { id: 0, subject: 'A.a', size: 16, sentMs: 0, seq: null };
const REMOVED = { found: new Map([[UNANSWERED, 1]]), removedMs: () => 0 };

const intact: Damage = (stored) => stored;
const SEEDS = Array.from({ length: 30 }, (_, at) => at + 1);

it('healthy streams pass', () => {
  expect(SEEDS.flatMap((seed) => symptomsOf(seed, [intact, intact]))).toEqual([]);
});

it.each(['max_msgs', 'max_msgs_per_subject', 'max_bytes'])(
  'an old %s explains no loss of a later message',
  (key) => {
    const selected = Array.from({ length: 30 }, (_, id): Published => {
      return { id, subject: 'A.a', size: 100_000, sentMs: 1_000 * id, seq: id + 1 };
    });
    const factsOf = (count: number) =>
      factsOfConfig({ name: 'ALL', [key]: key === 'max_bytes' ? 100_100 * count : count });
    const lostWith = (messages: number): number[] => {
      const held = new Map(selected.slice(-messages).map((each) => [each.seq!, each]));
      const report = {
        first: 31 - messages,
        last: 30,
        messages,
        bytes: 100_100 * messages,
        atMs: 30_000,
      };
      const expectation = {
        sources: [{ name: 'A', selected, found: new Map(), removedMs: () => Infinity }],
        periods: [
          { facts: factsOf(4), fromMs: 0, untilMs: 10_000 },
          { facts: factsOf(8), fromMs: 10_000, untilMs: 30_000 },
        ],
        subjectOf: () => 'A.a',
        sightings: new Map([['n1', [report]]]),
        strays: new Map(),
        hasMarkers: false,
        dueMs: 30_000,
      };
      const { differences } = checkSources(expectation, [{ server: 'n1', held, upTo: Infinity }]);
      return differences.map(({ amount }) => amount);
    };
    expect([lostWith(8), lostWith(4)]).toEqual([[], [15]]);
  },
);

it.each(Object.entries(DAMAGES))('%s on one replica is found', (symptom, damage) => {
  for (const seed of SEEDS)
    expect(symptomsOf(seed, [intact, damage]), `seed ${seed}`).toContain(symptom);
});

it('an order that is wrong on every replica is found', () => {
  const reversed: Damage = (stored) => stored.toReversed();
  for (const seed of SEEDS) expect(symptomsOf(seed, [reversed, reversed])).toContain('shifted');
});

it.each<[string, Partial<Source>, SourcesExpectation['strays'], string[], Json?]>([
  ['an unanswered message', {}, new Map(), []],
  ['one that its source has stored', { found: new Map([[UNANSWERED, 1]]) }, new Map(), ['lost']],
  ['one that its source can have removed', REMOVED, new Map(), []],
  ['the same, after it was read from the stream', REMOVED, new Map([[1, UNANSWERED]]), ['lost']],
  [
    'the same, which a marker can have rolled up',
    REMOVED,
    new Map([[1, UNANSWERED]]),
    [],
    { allow_rollup_hdrs: true },
  ],
  ['the same, where markers replace nothing', REMOVED, new Map([[1, UNANSWERED]]), ['lost'], {}],
  ['a foreign message that was read from it', {}, new Map([[1, null]]), ['changed']],
])('a stream lacks %s', (_, source, strays, symptoms, withMarkers) => {
  const expectation = {
    sources: [
      { name: 'A', selected: [UNANSWERED], found: new Map(), removedMs: () => Infinity, ...source },
    ],
    periods: [{ facts: factsOfConfig({ name: 'ALL', ...withMarkers }), fromMs: 0, untilMs: 100 }],
    subjectOf: ({ subject }: Published) => subject,
    sightings: new Map(),
    strays,
    hasMarkers: withMarkers !== undefined,
    dueMs: 100,
  };
  const { differences } = checkSources(expectation, [
    { server: 'n1', held: new Map(), upTo: Infinity },
  ]);
  expect(differences.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  [1, []],
  [2, ['lost']],
])('of two messages that came after the faults, a stream holds only number %i', (seq, symptoms) => {
  const selected = [1, 2].map((id) => ({
    ...UNANSWERED,
    id,
    seq: id,
    sentMs: 200,
    acknowledgedMs: 200,
  }));
  const expectation = {
    sources: [{ name: 'A', selected, found: new Map(), removedMs: () => Infinity }],
    periods: [{ facts: factsOfConfig({ name: 'ALL' }), fromMs: 0, untilMs: 300 }],
    subjectOf: ({ subject }: Published) => subject,
    sightings: new Map(),
    strays: new Map(),
    hasMarkers: false,
    dueMs: 100,
  };
  const copy = { server: 'n1', held: new Map([[1, selected[seq - 1]!]]), upTo: Infinity };
  expect(checkSources(expectation, [copy]).differences.map(({ symptom }) => symptom)).toEqual(
    symptoms,
  );
});

it.each([
  [[0, 1], []],
  [[1, 0], ['shifted 1']],
  [[2, 0, 1], ['shifted 2']],
  // Null stands for a sequence that nobody read. Its message may have been fetched again.
  [[null, 1, 0], []],
  [[1, null, 0], ['shifted 1']],
])('messages that a limit has removed were read in the order %j', (order, symptoms) => {
  const selected = [1, 2, 3].map((seq) => ({ ...UNANSWERED, id: seq, seq, acknowledgedMs: 1 }));
  const expectation = {
    sources: [{ name: 'A', selected, found: new Map(), removedMs: () => 0 }],
    periods: [{ facts: factsOfConfig({ name: 'ALL', max_age: 1 }), fromMs: 0, untilMs: 100 }],
    subjectOf: ({ subject }: Published) => subject,
    sightings: new Map(),
    strays: new Map(order.flatMap((nth, at) => (nth === null ? [] : [[at + 1, selected[nth]!]]))),
    mayCopyAgain: true,
    hasMarkers: false,
    dueMs: 100,
  };
  const copy = { server: 'n1', held: new Map(), upTo: Infinity };
  const { differences } = checkSources(expectation, [copy]);
  expect(differences.map(({ symptom, amount }) => `${symptom} ${amount}`)).toEqual(symptoms);
});

type Harm = 'none' | 'a hole' | 'a purge' | 'a skip';

/** One message arrives each second, and the harm comes at the tenth. The limit hides it by the end. */
function hiddenSymptomsOf(limits: Json, harm: Harm, lacksOne = false): string[] {
  const selected = Array.from({ length: 90 }, (_, id): Published => {
    return {
      id,
      subject: 'A.a',
      size: 1_000,
      sentMs: 1_000 * id,
      seq: id + 1,
      acknowledgedMs: 1_000 * id,
    };
  });
  const facts = factsOfConfig({ name: 'ALL', ...limits });
  const room = Math.min(
    facts.maxMessages > 0 ? facts.maxMessages : Infinity,
    facts.maxPerSubject > 0 ? facts.maxPerSubject : Infinity,
    facts.maxBytes > 0 ? Math.floor(facts.maxBytes / 1_090) : Infinity,
  );
  const held = new Map<number, Published>();
  let last = 0;
  const own = selected.map((message): Sighting => {
    const { id, sentMs: atMs } = message;
    if (id !== 10 || harm !== 'a skip') held.set(++last, message);
    if (id === 10 && harm === 'a hole') held.delete(5);
    if (id === 10 && harm === 'a purge') for (const seq of [1, 2, 3]) held.delete(seq);
    for (const [seq, { sentMs }] of held)
      if (held.size > room || (facts.maxAgeMs > 0 && sentMs + facts.maxAgeMs <= atMs))
        held.delete(seq);
    return { first: Math.min(...held.keys()), last, messages: held.size, atMs };
  });
  if (lacksOne) held.delete(last - 10);
  const expectation = {
    sources: [{ name: 'A', selected, found: new Map(), removedMs: () => Infinity }],
    periods: [{ facts, fromMs: 0, untilMs: 90_000 }],
    subjectOf: ({ subject }: Published) => subject,
    sightings: new Map([['n1', own]]),
    strays: new Map(),
    hasMarkers: false,
    dueMs: 85_000,
  };
  const { differences } = checkSources(expectation, [{ server: 'n1', held, upTo: Infinity }]);
  return differences.map(({ symptom }) => symptom);
}

it.each([{ max_msgs: 30 }, { max_bytes: 40_000 }, { max_age: 30e9 }, { max_msgs_per_subject: 30 }])(
  'the limit %j hides no earlier loss',
  (limits) => {
    expect(hiddenSymptomsOf(limits, 'none')).toEqual([]);
    for (const harm of ['a hole', 'a purge', 'a skip'] as const)
      expect(hiddenSymptomsOf(limits, harm), harm).toEqual(['lost']);
  },
);

it('a loss that is named does not hide a larger one', () => {
  expect(hiddenSymptomsOf({ max_age: 30e9 }, 'none', true)).toEqual(['lost']);
  expect(hiddenSymptomsOf({ max_age: 30e9 }, 'a purge', true)).toEqual(['lost', 'lost']);
});

it('a long subject after a transform takes its room', () => {
  const sources = [{ name: 'A', subject_transforms: [{ src: 'A.a', dest: 'x'.repeat(200) }] }];
  const period = { facts: factsOfConfig({ name: 'ALL', sources }), fromMs: 0, untilMs: 0 };
  const message = { id: 0, subject: 'A.a', size: 16, sentMs: 0, seq: 1 };
  expect(recordBytesIn(period, () => 'x'.repeat(200))(message)).toBeGreaterThan(16 + 100 + 2 * 200);
});

it('two limits do not remove the same message twice', () => {
  const selected = Array.from({ length: 90 }, (_, id): Published => {
    return { id, subject: 'A.a', size: 16, sentMs: id, seq: id + 1 };
  });
  const facts = factsOfConfig({ name: 'ALL', max_msgs: 30, max_msgs_per_subject: 30 });
  const counts = new SourceCounts(selected, [{ facts, fromMs: 0, untilMs: 99 }], () => 'A.a');
  const goneWith = (messages: number): number =>
    counts.goneEarly(
      [95, 96].map((atMs) => ({ first: 91 - messages, last: 90, messages, atMs })),
      false,
    );
  expect([goneWith(30), goneWith(20)]).toEqual([0, 10]);
});

it.each([
  [40_000, 0],
  [99_000, 50],
])('an old limit has lapsed from 10 s to %i ms, and a copy still applies it', (untilMs, gone) => {
  const selected = Array.from({ length: 80 }, (_, id): Published => {
    return { id, subject: 'A.a', size: 16, sentMs: 1_000 * id, seq: id + 1 };
  });
  const facts = factsOfConfig({ name: 'ALL', max_msgs: 30 });
  const period = { facts, fromMs: 0, untilMs: Infinity, lapses: [{ fromMs: 10_000, untilMs }] };
  const own = [80_000, 81_000].map((atMs) => ({ first: 51, last: 80, messages: 30, atMs }));
  expect(new SourceCounts(selected, [period], () => 'A.a').goneEarly(own, false)).toBe(gone);
});

it('a follower that catches up may begin where its leader does', () => {
  const selected = Array.from({ length: 90 }, (_, id): Published => {
    return { id, subject: 'A.a', size: 16, sentMs: id, seq: id + 1 };
  });
  const facts = factsOfConfig({ name: 'ALL', max_msgs: 30 });
  const counts = new SourceCounts(selected, [{ facts, fromMs: 0, untilMs: 99 }], () => 'A.a');
  const own = [95, 96].map((atMs) => ({ first: 61, last: 70, messages: 10, atMs }));
  expect([counts.goneEarly(own, true), counts.goneEarly(own, false)]).toEqual([0, 20]);
});

it('what a source can have removed may be missing, but not from one replica only', () => {
  const withoutA: Damage = (stored) => stored.filter((each) => !each!.subject.startsWith('A'));
  for (const seed of SEEDS) {
    expect(symptomsOf(seed, [withoutA, withoutA], 30)).toEqual([]);
    expect(symptomsOf(seed, [intact, DAMAGES['lost']!], 30)).toContain('lost');
  }
});

/** Of ten messages on two subjects, a copy holds these. */
function checkedWith(limits: readonly Json[], ids: readonly number[], hasMarkers = false): Checked {
  const selected = Array.from({ length: 10 }, (_, id): Published => {
    const [subject, size] = [
      id === 1 ? 'once' : id % 2 === 0 ? 'a' : 'b',
      id === 0 ? 4_000 : 1_000,
    ];
    return { id, subject, size, sentMs: id, seq: id + 1, acknowledgedMs: id };
  });
  const held = new Map(ids.map((id) => [id + 1, selected[id]!]));
  const { length: messages } = ids;
  const seen = { first: ids[0]! + 1, last: 10, messages, bytes: 1_100 * messages, atMs: 99 };
  const expectation = {
    sources: [{ name: 'A', selected, found: new Map(), removedMs: () => Infinity }],
    periods: limits.map((each) => {
      return { facts: factsOfConfig({ name: 'ALL', ...each }), fromMs: 0, untilMs: 100 };
    }),
    subjectOf: ({ subject }: Published) => subject,
    sightings: new Map([['n1', [seen]]]),
    strays: new Map(),
    hasMarkers,
    dueMs: 100,
  };
  return checkSources(expectation, [{ server: 'n1', held, upTo: Infinity }]);
}

it.each<[Json, number[], string[]]>([
  [{ max_bytes: 9_000 }, [2, 3, 4, 5, 6, 7, 8, 9], []],
  [{ max_bytes: 9_000 }, [7, 8, 9], ['lost']],
  [{ max_msgs: 3 }, [7, 8, 9], []],
  [{ max_msgs: 4 }, [7, 8, 9], ['lost']],
  [{ max_msgs_per_subject: 1 }, [1, 8, 9], []],
  [{ max_msgs_per_subject: 1 }, [1, 9], ['lost']],
])('%j leaves no room behind, and a copy holds %j: %j', (limits, ids, symptoms) => {
  expect(checkedWith([limits], ids).differences.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('a message that a copy holds at the end was there until the faults were over', () => {
  const { removedMs } = checkedWith([{ max_msgs: 3 }], [7, 8, 9], true);
  expect([removedMs(7), removedMs(8)]).toEqual([0, 100]);
});

it('a limit for each subject that comes later leaves room behind', () => {
  const limits = [-1, 1].map((each) => ({ max_msgs: 5, max_msgs_per_subject: each }));
  expect(checkedWith(limits, [8, 9]).differences).toEqual([]);
  expect(checkedWith(limits.slice(1), [8, 9]).differences).toMatchObject([{ symptom: 'lost' }]);
});

it.each([
  [1, []],
  [2, ['lost']],
])('a follower at %i lacks the new message that its leader has as 2', (last, symptoms) => {
  const selected = [1, 2].map((seq): Published => {
    return { id: seq, subject: 'a', size: 16, sentMs: 100 * seq, seq };
  });
  const held = new Map(selected.map((message) => [message.seq!, message]));
  const before = { first: 1, last, messages: 1, deleted: last - 1 };
  const { differences } = checkSources(
    {
      sources: [{ name: 'A', selected, found: new Map(), removedMs: () => Infinity }],
      periods: [{ facts: factsOfConfig({ name: 'ALL' }), fromMs: 0, untilMs: 300 }],
      subjectOf: ({ subject }) => subject,
      sightings: new Map(),
      strays: new Map(),
      hasMarkers: true,
      dueMs: 150,
    },
    [
      { server: 'n1', held, upTo: Infinity },
      { server: 'n2', held: new Map([[1, selected[0]!]]), upTo: Infinity, before },
    ],
  );
  expect(differences.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it('an unanswered message that its source was seen to store keeps its order too', () => {
  const selected = [null, 2].map((seq, id): Published => ({
    id,
    subject: 'a',
    size: 16,
    sentMs: 0,
    seq,
  }));
  const [first, second] = selected as [Published, Published];
  const { differences } = checkSources(
    {
      sources: [{ name: 'A', selected, found: new Map([[first, 1]]), removedMs: () => Infinity }],
      periods: [{ facts: factsOfConfig({ name: 'ALL' }), fromMs: 0, untilMs: 300 }],
      subjectOf: ({ subject }) => subject,
      sightings: new Map(),
      strays: new Map(),
      hasMarkers: false,
      dueMs: 150,
    },
    [
      {
        server: 'n1',
        held: new Map([
          [1, second],
          [2, first],
        ]),
        upTo: Infinity,
      },
    ],
  );
  expect(differences.map(({ symptom }) => symptom)).toEqual(['shifted']);
});

it('replicas hold a message under different sequences, and the other one is a hole', () => {
  const message: Published = { id: 0, subject: 'a', size: 16, sentMs: 0, seq: 1 };
  const { differences } = checkSources(
    {
      sources: [{ name: 'A', selected: [message], found: new Map(), removedMs: () => Infinity }],
      periods: [{ facts: factsOfConfig({ name: 'ALL' }), fromMs: 0, untilMs: 300 }],
      subjectOf: ({ subject }) => subject,
      sightings: new Map(),
      strays: new Map(),
      hasMarkers: false,
      dueMs: 150,
    },
    [1, 2].map((seq) => ({ server: `n${seq}`, held: new Map([[seq, message]]), upTo: Infinity })),
  );
  expect(differences.map(({ symptom }) => symptom)).toEqual(['shifted']);
});

it.each<[Json, string[], number?]>([
  [{ max_msgs: 2 }, []],
  [{ max_msgs: 3 }, ['lost']],
  [{ max_msgs_per_subject: 2 }, []],
  [{ max_msgs_per_subject: 3 }, ['lost']],
  // A sequence that nobody read can be one more marker.
  [{ max_msgs: 3 }, [], 4],
  [{ max_msgs: 4 }, ['lost'], 4],
])(
  'the marker of a source takes room on a merged subject: %j, %j',
  (limits, symptoms, last = 0) => {
    const selected = ['a', 'b'].map((subject, id): Published => ({
      id,
      subject,
      size: 16,
      sentMs: 0,
      seq: id + 1,
    }));
    const { differences } = checkSources(
      {
        sources: [{ name: 'A', selected, found: new Map(), removedMs: () => Infinity }],
        periods: [{ facts: factsOfConfig({ name: 'ALL', ...limits }), fromMs: 0, untilMs: 300 }],
        subjectOf: () => 'all',
        sightings: new Map(
          last === 0 ? [] : [['n1', [{ atMs: 300, first: 2, last, messages: last - 1 }]]],
        ),
        strays: new Map(),
        hasMarkers: true,
        markers: new Map([[3, { subject: 'all' }]]),
        dueMs: 150,
      },
      [{ server: 'n1', held: new Map([[2, selected[1]!]]), upTo: Infinity }],
    );
    expect(differences.map(({ symptom }) => symptom)).toEqual(symptoms);
  },
);

it.each<[string, number, number[], string[]]>([
  ['before the copy passed it', 50, [0, 1, 1, 1], []],
  ['after that', 150, [0, 1, 1, 1], ['lost']],
  ['before the copy passed it again', 150, [0, 1, 0, 1], []],
])('a source can have removed a missing message %s', (_, removedMs, lasts, symptoms) => {
  const selected = [1, 2].map((seq): Published => ({
    id: seq,
    subject: 'a',
    size: 16,
    sentMs: 0,
    seq,
  }));
  const own = lasts.map((last, at) => ({ first: last, last, messages: last, atMs: at * 100 }));
  const { differences } = checkSources(
    {
      sources: [{ name: 'A', selected, found: new Map(), removedMs: () => removedMs }],
      periods: [{ facts: factsOfConfig({ name: 'ALL' }), fromMs: 0, untilMs: 300 }],
      subjectOf: () => 'a',
      sightings: new Map([['n1', own]]),
      strays: new Map(),
      hasMarkers: false,
      dueMs: 300,
    },
    [{ server: 'n1', held: new Map([[1, selected[1]!]]), upTo: Infinity }],
  );
  expect(differences.map(({ symptom }) => symptom)).toEqual(symptoms);
});
