/** Which reads of a stream contradict each other, or its acknowledgements. */
import { expect, it } from 'vitest';
import { Ledger } from '../../../src/qualify/ledger.js';
import { isExplained, Places } from '../../../src/qualify/places.js';

/** `stored` was acknowledged as 9, and `open` and `other` got no answer. Any other name is a marker's subject. */
type Reads = readonly (readonly [seq: number, name: string])[];

interface Given {
  readonly hasSources?: boolean;
  /** Its only server crashed then. The reads are at 10, 20 and so on. */
  readonly crashMs?: number;
  /** A fault made it fetch from its source again then. */
  readonly faultMs?: number;
}

function placesAfter(reads: Reads, given: Given = {}): Places {
  const { hasSources = false, crashMs = -1 } = given;
  const ledger = new Ledger(0);
  const messages = new Map(
    ['stored', 'open', 'other'].map((name) => [name, ledger.add('a', 16, 0)]),
  );
  const places = new Places({
    acknowledged: hasSources ? null : ledger.acknowledged,
    mayForget: (fromMs, untilMs) => fromMs <= crashMs && crashMs <= untilMs,
  });
  for (const [at, [seq, name]] of reads.entries())
    places.note(seq, messages.get(name) ?? name, 10 * (at + 1));
  ledger.acknowledge(messages.get('stored')!, 9);
  return places;
}

function symptomsOf(reads: Reads, given: Given = {}): string[] {
  const { faultMs = -1 } = given;
  return placesAfter(reads, given)
    .conflicts((fromMs, untilMs) => fromMs <= faultMs && faultMs <= untilMs)
    .map(({ symptom }) => symptom);
}

const MOVED: Reads = [
  [1, 'open'],
  [2, 'open'],
];

it.each<[string, Reads, string[]]>([
  [
    'the same twice',
    [
      [9, 'stored'],
      [1, 'open'],
      [2, 'a'],
      [9, 'stored'],
      [1, 'open'],
      [2, 'a'],
    ],
    [],
  ],
  [
    'markers of one subject',
    [
      [1, 'a'],
      [2, 'a'],
    ],
    [],
  ],
  ['a message under two sequences', MOVED, ['shifted']],
  [
    'two messages under one sequence',
    [
      [1, 'open'],
      [1, 'other'],
    ],
    ['changed'],
  ],
  [
    'a marker in place of a message',
    [
      [1, 'open'],
      [1, 'a'],
    ],
    ['changed'],
  ],
  [
    'a marker on two subjects',
    [
      [1, 'a'],
      [1, 'b'],
      [1, 'a'],
    ],
    ['changed'],
  ],
  ['a message under another sequence than it gets acknowledged', [[8, 'stored']], ['shifted']],
  ['a marker under a sequence that gets acknowledged', [[9, 'a']], ['changed']],
])('a stream gives out %s', (_, reads, symptoms) => {
  expect(symptomsOf(reads)).toEqual(symptoms);
});

it('a crash of its only server explains only what lies around it', () => {
  expect(symptomsOf(MOVED, { crashMs: 15 })).toEqual([]);
  expect(symptomsOf(MOVED, { crashMs: 25 })).toEqual(['shifted']);
  expect(symptomsOf([[8, 'stored']], { crashMs: 15 })).toEqual(['shifted']);
});

it('a stream with sources has its own sequences, and may fetch again what it has removed', () => {
  const hasSources = true;
  expect(
    symptomsOf(
      [
        [8, 'stored'],
        [9, 'open'],
      ],
      { hasSources },
    ),
  ).toEqual([]);
  expect(symptomsOf(MOVED, { hasSources })).toEqual(['shifted']);
  expect(symptomsOf(MOVED, { hasSources, faultMs: 15 })).toEqual([]);
  expect(symptomsOf(MOVED, { hasSources, faultMs: 5 })).toEqual(['shifted']);
});

it.each([
  [5, 15, -1, 0],
  [6, 15, -1, 1],
  [6, 10, -1, 0],
  [6, 15, 12, 0],
  [9, 15, -1, 0],
])(
  'of 5 sequences it gave out %i, was due at %i and crashed at %i',
  (seq, dueMs, crashMs, length) => {
    expect(placesAfter([[seq, 'a']], { crashMs }).beyond(5, dueMs)).toHaveLength(length);
  },
);

it.each([
  ['shifted', 2, true],
  ['shifted', 60, false],
  ['changed', 1, false],
] as const)('one duplicate explains %s reads, %i of them: %s', (symptom, amount, expected) => {
  expect(isExplained({ symptom, amount }, [{ symptom: 'duplicated', amount: 1 }])).toBe(expected);
});

it('other headers explain no contradiction', () => {
  const headers = { symptom: 'changed', amount: 60, parts: ['headers'] } as const;
  expect(isExplained({ symptom: 'changed', amount: 1 }, [headers])).toBe(false);
});
