/** Replicas by what their servers count: each count comes at its own moment. */
import { expect, it } from 'vitest';
import { formatVerify } from '../../../../src/verify/report/formats.js';
import {
  concludeCounts,
  isCounted,
  type CountSample,
} from '../../../../src/verify/replicas/counts.js';
import type { ReplicatedStream } from '../../../../src/verify/replicas/facts.js';
import { stateFacts } from '../../../../src/verify/stream-facts.js';
import { facts, messages } from '../../../support/verify/streams.js';

type Count = readonly [first: number, last: number, messages: number, bytes?: number];

/** One look a second; null: that server did not answer. */
function looks(count: number, at: (second: number) => readonly (Count | null)[]): CountSample[] {
  return Array.from({ length: count }, (_, second) => {
    const states = at(second).flatMap((each, server) => {
      if (each === null) return [];
      const [first_seq, last_seq, held, bytes = 100 * held] = each;
      const state = stateFacts({ first_seq, last_seq, messages: held, bytes });
      return [[`n${server + 1}`, state] as const];
    });
    return { atMs: 1_000 * second, states: new Map(states) };
  });
}

function placed(notCurrent = ''): ReplicatedStream {
  const replicas = ['n1', 'n2', 'n3'].map((server) => ({
    server,
    isLeader: server === 'n1',
    isCurrent: server !== notCurrent,
    isOffline: false,
    lag: 0,
  }));
  return { facts: facts(messages(1), { name: 'WORK' }), replicas, configured: 3 };
}

it.each<[string, CountSample[], object]>([
  [
    'all alike',
    looks(1, () => [
      [5, 20, 9],
      [5, 20, 9],
      [5, 20, 9],
    ]),
    { result: 'no difference seen' },
  ],
  [
    'one keeps what the others removed',
    looks(11, () => [
      [5, 20, 9],
      [5, 20, 9],
      [5, 20, 12],
    ]),
    {
      result: 'different',
      reason: '5 to 20, 9 messages on n1 and n2; 5 to 20, 12 messages on n3',
      claim: expect.stringMatching(/^n3 did not reach what the others had 10 s before; /),
      next: expect.stringMatching(/^Look at n3: have WORK copied again/),
    },
  ],
  [
    'the leader alone lacks what the others hold',
    looks(11, () => [
      [5, 20, 7],
      [5, 20, 9],
      [5, 20, 9],
    ]),
    { result: 'different', next: expect.stringMatching(/^Look at n1: let another replica lead, /) },
  ],
  [
    'busy, and each follows',
    looks(21, (at) => [0, 1, 2].map((n) => [9 * at + 1, 9 * at + 9 + ((at + n) % 3), 5])),
    { result: 'no difference seen', claim: expect.stringContaining('reached what the others had') },
  ],
  [
    'busy, and one removes nothing any more',
    looks(11, (at) => [
      [9 * at + 2, 9 * at + 9, 9],
      [9 * at + 2, 9 * at + 9, 9],
      [1, 9 * at + 9, 9 * at + 9],
    ]),
    { result: 'different', next: expect.stringMatching(/^Look at n3/) },
  ],
  [
    'busy, and one is a little short of the others at each look: delay or loss',
    looks(21, (at) => [
      [9 * at + 1, 9 * at + 9, 5],
      [9 * at + 1, 9 * at + 9, 5],
      [9 * at + 1, 9 * at + 9, 6],
    ]),
    { result: 'inconclusive', reason: expect.stringMatching(/^n3 was below n1 /) },
  ],
  [
    'as many messages, other bytes',
    looks(21, () => [
      [5, 20, 9],
      [5, 20, 9],
      [5, 20, 9, 901],
    ]),
    { result: 'inconclusive', reason: expect.stringContaining('byte counts') },
  ],
  [
    'a server that does not answer',
    looks(21, () => [[5, 20, 9], [5, 20, 9], null]),
    { result: 'inconclusive', reason: 'n3 did not answer' },
  ],
])('%s', (_title, all, expected) => {
  expect(concludeCounts(placed(), all)).toMatchObject(expected);
  expect(all.map((_, at) => isCounted(placed(), all.slice(0, at + 1))).indexOf(true)).toBe(
    all.length - 1,
  );
});

it('a replica that is not current may still receive its missing messages', () => {
  const all = looks(11, () => [
    [5, 20, 9],
    [5, 20, 9],
    [1, 10, 10],
  ]);
  expect(concludeCounts(placed('n3'), all)).toMatchObject({
    result: 'inconclusive',
    reason: 'n3 is not current: it does not follow its leader',
  });
});

it('as text and for machines', () => {
  const counts = concludeCounts(
    placed(),
    looks(11, () => [
      [5, 20, 9],
      [5, 20, 9],
      [5, 20, 12],
    ]),
  );
  const outcome = { result: counts.result, mirror: null, replicas: null, counts };
  const [text, json, nagios, prometheus] = (['text', 'json', 'nagios', 'prometheus'] as const).map(
    (format) => formatVerify(outcome, format, false),
  );
  expect(text!.split('\n')).toEqual([
    'different: WORK on n1, n2 and n3, by the counts of their servers: 5 to 20, 9 messages on n1 ' +
      'and n2; 5 to 20, 12 messages on n3',
    '',
    'replica n1  leader   5 to 20, 9 messages   900 bytes',
    'replica n2  current  5 to 20, 9 messages   900 bytes',
    'replica n3  current  5 to 20, 12 messages  1.2 KiB',
    'counted   11 times in 10 s: n3 did not reach what the others had 10 s before; counts do not ' +
      'show the content of messages',
    expect.stringMatching(/^next {6}Look at n3/),
    '',
  ]);
  expect(JSON.parse(json!)).toMatchObject({ schema: 1, result: 'different', looks: 11 });
  expect(nagios).toMatch(/^CRITICAL different: WORK on n1, n2 and n3, by the counts/);
  expect(prometheus).toContain('lockstep_verify_counts_messages{stream="WORK",server="n3"} 12\n');
});
