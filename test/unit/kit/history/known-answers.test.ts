/** Histories whose verdict a person can check by hand, and what is said about the wrong ones. */
import { describe, expect, it } from 'vitest';
import { checkCounter } from '../../../../src/kit/history/counter.js';
import { checkUniqueIds } from '../../../../src/kit/history/ids.js';
import { checkQueue } from '../../../../src/kit/history/queue.js';
import { checkRegister } from '../../../../src/kit/history/register.js';
import type { HistoryReport } from '../../../../src/kit/history/report.js';
import { checkSet } from '../../../../src/kit/history/set.js';
import { history } from '../../../support/histories.js';

describe('history: register', () => {
  it('a stale read: the three operations that exclude each other', () => {
    const noise = Array.from({ length: 40 }, (_, at) => [
      [10 * at, 10 * at + 3, 'write', at],
      [10 * at + 4, 10 * at + 5, 'read', undefined, at],
    ]).flat() as unknown as Parameters<typeof history>[0];
    const stale = [
      [3_000, 3_010, 'write', 'new'],
      [3_020, 3_030, 'read', undefined, 39],
      [3_040, 3_050, 'read', undefined, 'new'],
    ] as const;
    expect(checkRegister(history([...noise, ...stale]))).toMatchObject({
      verdict: 'violated',
      lines: [
        'key "a": this read returned 39, possible: "new"',
        '    380 to 383 ms  write 38',
        '    384 to 385 ms  read -> 38',
        '    390 to 393 ms  write 39     <- excludes it',
        '    394 to 395 ms  read -> 39',
        '  3000 to 3010 ms  write "new"  <- excludes it',
        '  3020 to 3030 ms  read -> 39   <- wrong',
      ],
    });
  });

  it('the possible values include that of a write in progress', () => {
    const { lines } = checkRegister(
      history([
        [0, 1, 'write', 1],
        [2, 9, 'write', 2],
        [3, 4, 'read', undefined, 7],
        [10, 11, 'read', undefined, 2],
      ]),
    );
    expect(lines[0]).toMatch(/1 or 2$/);
  });

  it('a value that nobody wrote', () => {
    const report = checkRegister(
      history([
        [0, 1, 'write', 1],
        [2, 3, 'read', undefined, 7],
      ]),
    );
    expect(report.lines).toEqual([
      'key "a": this read returned 7, possible: 1',
      '  0 to 1 ms  write 1',
      '  2 to 3 ms  read -> 7  <- wrong',
    ]);
  });

  it.each<[string, HistoryReport['verdict'], Parameters<typeof history>[0]]>([
    [
      'a read beside a write may see either value, but not the old one after the new one',
      'violated',
      [
        [0, 100, 'write', 1],
        [10, 20, 'read', undefined, 1],
        [30, 40, 'read', undefined, null],
      ],
    ],
    [
      'a write without a response takes effect much later',
      'ok',
      [
        [0, null, 'write', 1],
        [10, 20, 'write', 2],
        [30, 40, 'read', undefined, 2],
        [50, 60, 'read', undefined, 1],
      ],
    ],
    [
      'a write without a response takes effect once only',
      'violated',
      [
        [0, null, 'write', 1],
        [10, 20, 'read', undefined, 1],
        [30, 40, 'write', 2],
        [50, 60, 'read', undefined, 1],
      ],
    ],
    [
      'at the same millisecond operations are concurrent',
      'ok',
      [
        [0, 10, 'write', 1],
        [10, 20, 'read', undefined, null],
        [30, 40, 'read', undefined, 1],
      ],
    ],
    [
      'a write after the last read may be lost',
      'unknown',
      [
        [0, 10, 'read', undefined, null],
        [20, 30, 'write', 1],
      ],
    ],
    [
      'of two exchanges of one value one fails',
      'violated',
      [
        [0, 10, 'write', 1],
        [20, 40, 'cas', [1, 2], true],
        [20, 40, 'cas', [1, 3], true],
      ],
    ],
    [
      'a deleted key has no value',
      'ok',
      [
        [0, 10, 'write', 1],
        [20, 30, 'delete'],
        [40, 50, 'read'],
      ],
    ],
  ])('%s', (_, verdict, rows) => {
    expect(checkRegister(history(rows)).verdict).toBe(verdict);
  });

  it('keys are independent, and all wrong ones are named', () => {
    const rows = [
      [0, 1, 'write', 1],
      [2, 3, 'read', undefined, 2],
    ] as const;
    const all = ['a', 'b', 'c'].flatMap((key) =>
      history(key === 'b' ? rows.slice(0, 1) : rows, key),
    );
    expect(checkRegister(all).lines).toEqual([
      'key "a": this read returned 2, possible: 1',
      '  0 to 1 ms  write 1',
      '  2 to 3 ms  read -> 2  <- wrong',
      '1 more wrong response: key "c" (1)',
    ]);
  });

  it('fields in another order are the same value', () => {
    const rows = [
      [0, 1, 'write', { id: 1, tags: ['x'], left: undefined }],
      [2, 3, 'read', undefined, { tags: ['x'], id: 1 }],
    ] as const;
    expect(checkRegister(history(rows)).verdict).toBe('ok');
  });

  it('too many orders: unknown, with the reason, within the limit', () => {
    const writes = Array.from(
      { length: 40 },
      (_, at) => [0, 1_000 + at, 'write', at % 20] as const,
    );
    const reads = Array.from(
      { length: 40 },
      (_, at) => [0, 1_000 + at, 'read', undefined, at % 20] as const,
    );
    const wrong = [2_000, 2_001, 'read', undefined, 'x'] as const;
    const hard = history([...writes, ...reads, wrong]);
    expect(checkRegister(hard, { steps: 10_000 })).toMatchObject({
      verdict: 'unknown',
      lines: ['key "a": the limit of steps was reached (81 operations)'],
    });
    let asked = 0;
    const isOver = (): boolean => ++asked > 1;
    expect(checkRegister(hard, { isOver }).lines).toEqual([
      'key "a": the time limit was reached (81 operations)',
    ]);
  });

  it('nothing was read: unknown, with the first error', () => {
    const operation = { kind: 'read', key: 'a', invoked: 0, error: 'fetch failed' } as const;
    expect(checkRegister([operation]).lines).toEqual([
      'the history has no successful reads; 1 of 1 call failed, the first with: fetch failed',
    ]);
    expect(checkRegister([]).verdict).toBe('unknown');
  });
});

describe('history: counter', () => {
  it('an addition that was counted twice', () => {
    const report = checkCounter(
      history([
        [0, 1, 'add'],
        [2, 3, 'add', 2],
        [2, null, 'add', 10],
        [4, 5, 'read', undefined, 4],
      ]),
    );
    expect(report.lines).toEqual([
      'key "a": this read returned 4, possible: 3 or 13',
      '  0 to 1 ms  add',
      '  2 to 3 ms  add 2',
      '  2 to ? ms  add 10: no response',
      '  4 to 5 ms  read -> 4            <- wrong',
    ]);
  });

  it('additions after the last read are not checked', () => {
    const rows = [
      [0, 1, 'read', undefined, 0],
      [2, 3, 'add'],
    ] as const;
    expect(checkCounter(history(rows))).toMatchObject({
      verdict: 'unknown',
      lines: ['read once more at the end:', 'key "a": 1 change after the last read began'],
    });
  });
});

describe('history: set', () => {
  it('a lost element, in a large answer', () => {
    const elements = Array.from({ length: 200 }, (_, at) => at);
    const added = elements.map((at) => [at, at + 1, 'add', at] as const);
    const read = [2_000, 2_001, 'read', undefined, elements.filter((at) => at !== 77)] as const;
    expect(checkSet(history([...added, read])).lines).toEqual([
      'key "a": 77 is not in this read, but was in the set',
      '      77 to 78 ms  add 77',
      '  2000 to 2001 ms  read -> without 77  <- wrong',
    ]);
  });

  it.each<[string, string, Parameters<typeof history>[0]]>([
    ['an element twice', 'more than once', [[0, 1, 'read', undefined, ['x', 'x']]]],
    ['an element that nobody added', 'was not in the set', [[0, 1, 'read', undefined, ['x']]]],
    [
      'an element that comes back after its removal',
      'was not in the set',
      [
        [0, 1, 'add', 'x'],
        [2, 3, 'remove', 'x'],
        [4, 5, 'read', undefined, ['x']],
      ],
    ],
    [
      'an element that is seen and gone',
      'was in the set',
      [
        [0, null, 'add', 'x'],
        [2, 3, 'read', undefined, ['x']],
        [4, 5, 'read', undefined, []],
      ],
    ],
  ])('%s', (_, text, rows) => {
    const { verdict, lines } = checkSet(history(rows));
    expect(verdict).toBe('violated');
    expect(lines[0]).toContain(text);
  });
});

describe('history: queue', () => {
  const put = [
    [0, 1, 'enqueue', 'x'],
    [2, 3, 'enqueue', 'y'],
  ] as const;

  it('overtaking, unless any order is right', () => {
    const rows = history([
      ...put,
      [4, 5, 'dequeue', undefined, 'y'],
      [6, 7, 'dequeue', undefined, 'x'],
      [8, 9, 'dequeue'],
    ]);
    expect(checkQueue(rows).lines).toEqual([
      'key "a": "y" overtook "x"',
      '  0 to 1 ms  enqueue "x"',
      '  2 to 3 ms  enqueue "y"',
      '  4 to 5 ms  dequeue -> "y"  <- wrong',
      '  6 to 7 ms  dequeue -> "x"',
    ]);
    expect(checkQueue(rows, { order: 'any' }).verdict).toBe('ok');
  });

  it.each<[string, string, Parameters<typeof history>[0]]>([
    [
      'a value twice',
      '"x" came out twice',
      [
        [4, 5, 'dequeue', undefined, 'x'],
        [6, 7, 'dequeue', undefined, 'x'],
      ],
    ],
    ['a value of nobody', '"z" was never enqueued', [[4, 5, 'dequeue', undefined, 'z']]],
    [
      'a lost value',
      '"y" was in the queue',
      [
        [4, 5, 'dequeue', undefined, 'x'],
        [6, 7, 'dequeue'],
      ],
    ],
  ])('%s', (_, text, rows) => {
    const { verdict, lines } = checkQueue(history([...put, ...rows]));
    expect(verdict).toBe('violated');
    expect(lines[0]).toContain(text);
  });

  it('a queue that is not empty at the end, or a dequeue without a response: unknown', () => {
    const first = [...put, [4, 5, 'dequeue', undefined, 'x']] as const;
    expect(checkQueue(history(first)).lines).toEqual([
      'key "a": 1 value did not come out, "y" first: dequeue at the end until the queue is empty',
    ]);
    const rows = [...first, [6, null, 'dequeue'], [8, 9, 'dequeue']] as const;
    expect(checkQueue(history(rows)).lines).toEqual([
      'key "a": 1 value did not come out, "y" first: lost, or taken by 1 dequeue without a response',
    ]);
  });
});

describe('history: unique ids', () => {
  it('an id that is issued twice', () => {
    const rows = [
      [0, 1, 'generate', undefined, 5],
      [2, 3, 'generate', undefined, 6],
      [4, 5, 'generate', undefined, 5],
    ] as const;
    expect(checkUniqueIds(history(rows)).lines).toEqual([
      'key "a": the id 5 was issued before',
      '  0 to 1 ms  generate -> 5',
      '  4 to 5 ms  generate -> 5  <- wrong',
    ]);
    expect(checkUniqueIds(history(rows.slice(0, 2))).verdict).toBe('ok');
  });
});

describe('history: invalid input', () => {
  const good = { kind: 'read', key: 'a', invoked: 1, returned: 2, answer: 1 } as const;
  it.each<[string, object]>([
    ['history[0].kind: "raed" is not an operation of this check', { kind: 'raed' }],
    ['history[0].returned: 0 is not milliseconds from 1 on', { returned: 0 }],
    ['history[0].invoked: "1" is not milliseconds', { invoked: '1' }],
    ['history[0].answer: a Response has no data to compare', { answer: new Response('1') }],
    ['history[0].answer: a function is not a value', { answer: (): number => 1 }],
  ])('%s', (text, change) => {
    expect(() => checkRegister([{ ...good, ...change }])).toThrow(text);
  });
});
