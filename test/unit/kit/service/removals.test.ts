import { expect, it } from 'vitest';
import { IntervalSet } from '../../../../src/core/stream/intervals.js';
import { StreamMessage } from '../../../../src/kit/service/messages.js';
import { beyondLimits } from '../../../../src/kit/service/removals.js';
import { streamFacts } from '../../../../src/verify/stream-facts.js';

const SIZE = 10_000;
const HEADERS: Readonly<Record<string, Record<string, string>>> = {
  sub: { 'nats-rollup': 'sub' },
  all: { 'nats-rollup': 'all' },
  del: { 'kv-operation': 'DEL' },
  ttl: { 'nats-ttl': '5s' },
  never: { 'nats-ttl': 'never' },
  schedule: { 'nats-schedule': '@at 2030-01-01T00:00:00Z' },
};

/**
 * @param history  a subject for each sequence, 10 s apart. `-a` was removed, `?` is not known, and
 * `a:sub` has a header.
 */
function unexplained(config: object, history: string): number[] {
  const removed = new IntervalSet();
  const words = history.split(' ');
  const messages = words.flatMap((word, at) => {
    const [subject = '', header = ''] = word.replace('-', '').split(':');
    const [seq, headers] = [at + 1, HEADERS[header] ?? {}];
    if (word.startsWith('-')) removed.add(seq, seq);
    const body = new Uint8Array(SIZE);
    return word === '?' ? [] : new StreamMessage({ seq, subject, body, headers, atMs: seq * 1e4 });
  });
  const held = messages.filter(({ seq }) => !removed.has(seq));
  const state = {
    messages: held.length,
    bytes: held.length * SIZE,
    first_seq: held[0]?.seq ?? words.length + 1,
    last_seq: words.length,
  };
  const created = '2026-01-01T00:00:00Z';
  const facts = streamFacts({ config: { name: 'OUT', ...config }, created, state });
  const seqs = beyondLimits(facts, messages, removed, words.length * 1e4);
  return messages.map(({ seq }) => seq).filter((seq) => seqs.has(seq));
}

const ROLLUP = { allow_rollup_hdrs: true };

it.each<[object, string, number[]]>([
  [{}, '-a -a a', [1, 2]],
  [{ max_msgs: 2 }, '-a -a a a', []],
  [{ max_msgs: 2 }, '-a -a -a a', [3]],
  [{ max_msgs: 2 }, 'a -a -a -a a', [2, 3, 4]],
  [{ max_msgs: 2, discard: 'new' }, '-a a a', [1]],
  [{ max_bytes: 2.5 * SIZE }, '-a -a a a', []],
  [{ max_bytes: 2.5 * SIZE }, '-a -a -a a', [3]],
  [{ max_bytes: 2.5 * SIZE }, '-a ? a', []],
  [{ max_age: 15e9 }, '-a -a -a a', [3]],
  [{ max_age: 15e9, allow_msg_ttl: true }, '-a:never -a -a:ttl a', [1]],
  [{}, '-a:ttl a', [1]],
  [{ max_msgs_per_subject: 1 }, '-a -b a', [2]],
  [{ max_msgs_per_subject: 1 }, '-b ? a', []],
  [{ max_msgs_per_subject: 1, subject_transform: { src: '*', dest: 'c' } }, '-a c', []],
  [{ max_msgs_per_subject: 1, subject_transform: { src: '>', dest: 'v.>' } }, '-a -b a', [2]],
  [ROLLUP, '-a -b a:sub -a', [2, 4]],
  [ROLLUP, '-a -b c:all', []],
  [{ name: 'KV_shop' }, '-a -b -a:del', [2]],
  [{ name: 'OBJ_files' }, '-a -b', []],
  [{ allow_msg_schedules: true }, '-a:schedule -b', [2]],
])('removals: with %j and %s, no limit explains %j', (config, history, seqs) => {
  expect(unexplained(config, history)).toEqual(seqs);
});
