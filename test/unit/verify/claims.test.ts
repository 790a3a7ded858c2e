/** What is claimed of what was read, in the claim and in every format's first words. */
import { Findings } from '../../../src/verify/findings.js';
import { describe, expect, it } from 'vitest';
import { formatVerify, unknown } from '../../../src/verify/report/formats.js';
import type { StoredMessage } from '../../../src/core/stream/types.js';
import { claimOf, type Reading } from '../../../src/verify/claims.js';
import { reportOf } from '../../../src/verify/conclude.js';
import { nextStep } from '../../../src/verify/next-step.js';
import { exitOf, type VerifyReport } from '../../../src/verify/result.js';
import { absentStream } from '../../../src/verify/stream-facts.js';
import { compare, facts, message, messages } from '../../support/verify/streams.js';

const WHOLE: Reading = {
  depth: 'full',
  from: 1,
  to: 20_000,
  reached: 20_000,
  sample: null,
  resumedAt: null,
  servers: [[], []],
};
const DRAWN = { ranges: [], drawn: { ranges: 3_000, length: 8, seenPart: 0.001 } };

async function report(
  reading: Partial<Reading> = {},
  ended: string | null = null,
): Promise<VerifyReport> {
  const held = messages(1, 2, 3, 4, 5);
  const sides = { origin: facts(held), mirror: facts(held, { name: 'M' }) };
  return reportOf({
    start: sides,
    end: sides,
    comparison: await compare(held, held),
    reading: { ...WHOLE, to: 5, reached: 5, ...reading },
    backlog: { status: 'caught up', messages: 0, watchedMs: null, mirrorLast: null },
    ended,
    notes: [],
    objects: [],
    load: { msgs: 10, bytes: 20, api_calls: 4 },
  });
}

describe('verify: claims', () => {
  it.each<[string, Partial<Reading>, string]>([
    ['all of it', {}, 'every message from 1 to 20,000 was read on both sides'],
    ['ended early', { reached: 16_666 }, 'every message from 1 to 16,666 was read on both sides'],
    ['ended before the first', { reached: 0 }, 'nothing was compared'],
    ['ended below --from', { from: 1_000, reached: 999 }, 'nothing was compared'],
    ['empty', { to: 0, reached: 0 }, 'there is nothing to compare'],
    [
      'gone on with',
      { resumedAt: 16_667, servers: [['n1', 'n2'], []] },
      'every message from 1 to 20,000 was read on both sides (origin on n1 and n2, mirror on its ' +
        'leader); what lies below 16,667 was read in an earlier run',
    ],
    [
      'one by one',
      { depth: 'state', to: 200, reached: 200 },
      'every sequence from 1 to 200 was requested from both leaders',
    ],
    [
      'drawn',
      { depth: 'sample', sample: DRAWN },
      '3,000 ranges of 8 sequences sampled from 1 to 20,000: a loss that affects 0.1 % of ranges ' +
        'is seen with p = 0.95',
    ],
    [
      'drawn, ended early',
      { depth: 'sample', reached: 320, sample: DRAWN },
      'the sample from 1 to 320 was requested from both leaders',
    ],
    [
      'ended early, and what was drawn is not known',
      { depth: 'sample', reached: 320 },
      'the sample from 1 to 320 was requested from both leaders',
    ],
  ])('%s', (_title, reading, claim) => {
    expect(claimOf({ ...WHOLE, ...reading })).toBe(claim);
  });

  it.each<[string, Partial<Reading>, string | null, string, number[]]>([
    ['to the end', {}, null, 'identical: M, mirror of S, up to 5', [1, 5]],
    ['from', { from: 3 }, null, 'identical: M, mirror of S, from 3 to 5', [3, 5]],
    [
      'ended early',
      { reached: 4 },
      'it was interrupted',
      'inconclusive: M, mirror of S, up to 4: it was interrupted',
      [1, 4],
    ],
    [
      'ended at once',
      { from: 3, reached: 2 },
      'it was interrupted',
      'inconclusive: M, mirror of S, nothing compared: it was interrupted',
      [3, 2],
    ],
  ])('%s: the same in every format', async (_title, reading, ended, says, [from, to]) => {
    const all = await report(reading, ended);
    expect(formatVerify(all, 'text', false).split('\n')[0]).toBe(says);
    expect(formatVerify(all, 'nagios', false)).toMatch(/^(OK|UNKNOWN) [^|]+\|/);
    expect(formatVerify(all, 'nagios', false)).toContain(` ${says}. `);
    expect(JSON.parse(formatVerify(all, 'json', false))).toMatchObject({
      up_to: to,
      coverage: { from, to },
    });
    const prometheus = formatVerify(all, 'prometheus', false);
    expect(prometheus).toContain(`lockstep_verify_from{mirror="M",origin="S"} ${from}\n`);
    expect(prometheus).toContain(`lockstep_verify_up_to{mirror="M",origin="S"} ${to}\n`);
  });

  it('the origin was deleted: different, and critical', async () => {
    const held = messages(1, 2, 3);
    const end = { origin: absentStream('S'), mirror: facts(held, { name: 'M' }) };
    const all = reportOf({
      start: { ...end, origin: facts(held) },
      end,
      comparison: await compare(held, held),
      reading: { ...WHOLE, to: 3, reached: 2 },
      backlog: { status: 'unknown', messages: null, watchedMs: null, mirrorLast: null },
      ended: 'stream not found',
      notes: [],
      objects: [],
      load: { msgs: 10, bytes: 20, api_calls: 4 },
    });
    const says = 'S does not exist: it was deleted, or is elsewhere';
    expect(all).toMatchObject({ result: 'different', reason: says, origin: { exists: false } });
    expect(exitOf(all, false)).toBe(1);
    expect(formatVerify(all, 'nagios', false)).toContain(
      `CRITICAL different: M, mirror of S, up to 2: ${says}. Keep M: it may be the only copy. `,
    );
  });

  it.each(['text', 'nagios'] as const)(
    'several parts: %s begins with the worst',
    async (format) => {
      const identical = await report();
      const ended = await report({ reached: 4 }, 'it was interrupted');
      const text = formatVerify(
        { result: ended.result, sources: [identical, ended] },
        format,
        false,
      );
      expect(text).toMatch(/^(UNKNOWN )?inconclusive: M, [^]*identical: M, /);
    },
  );

  it('the next step depends on the result of --replicas', async () => {
    const identical = await report();
    const followed = { ...identical, replicas: { origin: [], mirror: ['n1', 'n2', 'n3'] } };
    expect(([null, 'agree', 'open'] as const).map((each) => nextStep(followed, each))).toEqual([
      'M is safe to promote; --replicas checks its followers too.',
      'M is safe to promote.',
      'Before you promote M, repair its replicas.',
    ]);
  });

  it.each<[string, Partial<Reading>, number[], string]>([
    ['all was read, and it holds nothing more', {}, [1, 2, 4], 'delete it'],
    [
      'it holds what its origin removed',
      {},
      [1, 2, 4, 5],
      'save what only M holds, then delete it',
    ],
    ['a sample', { depth: 'state' }, [1, 2, 4], 'save what only M holds, then delete it'],
    ['a part', { from: 3 }, [1, 2, 4], 'save what only M holds, then delete it'],
  ])('a mirror lacks a message: %s', async (_title, reading, held, says) => {
    const [origin, mirror] = [messages(1, 2, 3, 4, 6), messages(...held, 6)];
    const nextOf = async (config: object): Promise<string> => {
      const sides = { origin: facts(origin), mirror: facts(mirror, { name: 'M', ...config }) };
      const { next } = reportOf({
        start: sides,
        end: sides,
        comparison: await compare(origin, mirror),
        reading: { ...WHOLE, to: 6, reached: 6, ...reading },
        backlog: { status: 'caught up', messages: 0, watchedMs: null, mirrorLast: null },
        ended: null,
        notes: [],
        objects: [],
        load: { msgs: 10, bytes: 20, api_calls: 4 },
      });
      return next;
    };
    expect(await nextOf({ mirror: { name: 'S' } })).toContain(
      `A mirror does not heal by itself: ${says} and create it again`,
    );
    expect(await nextOf({})).toBe(
      'Keep M: it is no longer a mirror. Publish to it what it lacks of S.',
    );
  });

  it('the mirror never had a message, and its origin has some to come: behind', async () => {
    const sides = { origin: facts(messages(1, 20)), mirror: facts([], { name: 'M' }) };
    const all = reportOf({
      start: sides,
      end: sides,
      comparison: await compare([], []),
      reading: { ...WHOLE, to: 0, reached: 0 },
      backlog: { status: 'stopped', messages: 20, watchedMs: 25_000, mirrorLast: null },
      ended: null,
      notes: [],
      objects: [],
      load: { msgs: 0, bytes: 0, api_calls: 4 },
    });
    expect(all).toMatchObject({ result: 'behind', reason: 'stopped, 20 messages pending' });
  });

  it('messages that a limit may have dropped: inconclusive, and reported in every format', async () => {
    const [origin, mirror] = [messages(1, 9), messages(9)];
    const config = { name: 'M', max_msgs: 5 };
    const sides = { origin: facts(origin), mirror: facts(mirror, config) };
    const all = reportOf({
      start: sides,
      end: sides,
      comparison: await compare(origin, mirror, { config }),
      reading: { ...WHOLE, to: 9, reached: 9 },
      backlog: { status: 'caught up', messages: 0, watchedMs: null, mirrorLast: null },
      ended: null,
      notes: [],
      objects: [],
      load: { msgs: 10, bytes: 20, api_calls: 4 },
    });
    const why = 'cannot tell whether M lost 1 message or its retention rules applied';
    const head = `inconclusive: M, mirror of S, up to 9: ${why}`;
    expect(all).toMatchObject({
      explained: [],
      unknown: [{ kind: 'unknown', first: 1, count: 1 }],
    });
    expect(formatVerify(all, 'text', false)).toContain(
      'unknown   1 unknown: 1: a limit of the mirror or an acknowledgement there may have removed it',
    );
    expect(formatVerify(all, 'nagios', false)).toBe(
      `UNKNOWN ${head}. Before you promote M, check whether its consumers need the unknown messages.` +
        '|differences=0 explained=0 unknown=1 backlog=0 compared=1\n',
    );
    const { unknown, counts: byKind } = JSON.parse(formatVerify(all, 'json', false)) as Record<
      string,
      unknown
    >;
    expect([unknown, byKind]).toEqual([
      [{ kind: 'unknown', first: 1, last: 1, count: 1, subject: null }],
      { unknown: 1 },
    ]);
    expect(formatVerify(all, 'prometheus', false)).toContain('kind="unknown"} 1\n');
  });

  it.each<[string, object, Partial<Reading>, number | null, string]>([
    ['--to lies below all of it', {}, { from: 3, to: 2, reached: 2 }, null, 'inconclusive'],
    ['it was empty, and then it was not', {}, { from: 6, to: 5, reached: 5 }, 900, 'inconclusive'],
    ['both are empty', {}, { from: 6, to: 5, reached: 5 }, null, 'identical'],
    [
      'subjects that nobody can tell',
      { src: '>', dest: '{{left(1,2)}}' },
      {},
      null,
      'no difference seen',
    ],
  ])('%s', async (_title, transform, reading, watchedMs, result) => {
    const held = messages(1, 2, 3, 4, 5);
    const isRewritten = 'src' in transform;
    const mirror = { name: 'S', ...(isRewritten ? { subject_transforms: [transform] } : {}) };
    const sides = { origin: facts(held), mirror: facts(held, { name: 'M', mirror }) };
    const said = reportOf({
      start: sides,
      end: sides,
      comparison: await compare(held, held, { config: { mirror } }),
      reading: { ...WHOLE, to: 5, reached: 5, ...reading },
      backlog: { status: 'caught up', messages: 0, watchedMs, mirrorLast: null },
      ended: null,
      notes: [],
      objects: [],
      load: { msgs: 10, bytes: 20, api_calls: 4 },
    });
    expect(said.result).toBe(result);
  });

  it('a sample is marked as such in every format', async () => {
    const origin = messages(1, 2, 3, 4, 5);
    const held = [message(1), message(2, { payload: 'x' }), message(4), message(5)];
    const sides = { origin: facts(origin), mirror: facts(held, { name: 'M' }) };
    const ranges = [{ first: 1, last: 3 }];
    const all = reportOf({
      start: sides,
      end: sides,
      comparison: await compare(origin.slice(0, 3), held.slice(0, 2)),
      reading: { ...WHOLE, depth: 'state', to: 5, reached: 5, sample: { ...DRAWN, ranges } },
      backlog: { status: 'caught up', messages: 0, watchedMs: null, mirrorLast: 5 },
      ended: null,
      notes: [],
      objects: [],
      load: { msgs: 10, bytes: 20, api_calls: 4 },
    });
    const says = 'at least 1 changed (2), 1 missing (3), of 3 sequences that were read';
    expect(formatVerify(all, 'text', false)).toMatch(`${says}\n`);
    expect(formatVerify(all, 'text', false)).toMatch(/at least 1 missing: 3, on a\.b: /);
    expect(formatVerify(all, 'nagios', false)).toMatch(/: at least 1 .* compared=2 read=3\n$/);
    expect(JSON.parse(formatVerify(all, 'json', false))).toMatchObject({
      coverage: { sampled: 3 },
      counts: { changed: 1, missing: 1 },
    });
    expect(formatVerify(all, 'prometheus', false)).toContain('sampled_sequences{mirror="M"');
  });

  it('differences on one subject name it; each range lists its own parts', async () => {
    const on = (seq: number, fields: object = {}): StoredMessage =>
      message(seq, { subject: `o.${seq % 2}.x`, ...fields });
    const origin = [1, 2, 3, 4, 5, 6, 7].map((seq) => on(seq));
    const held = [
      on(1, { timestamp: 1n }),
      on(2, { payload: 'x' }),
      on(4),
      on(6, { payload: 'y' }),
    ];
    const sides = { origin: facts(origin), mirror: facts(held, { name: 'M' }) };
    const all = reportOf({
      start: sides,
      end: sides,
      comparison: await compare(origin, held),
      reading: { ...WHOLE, to: 7, reached: 7 },
      backlog: { status: 'caught up', messages: 0, watchedMs: null, mirrorLast: 7 },
      ended: null,
      notes: [],
      objects: [],
      load: { msgs: 10, bytes: 20, api_calls: 4 },
    });
    expect(JSON.parse(formatVerify(all, 'json', false))).toMatchObject({
      differences: [
        { kind: 'changed', first: 1, last: 2, count: 2, parts: { time: 1, payload: 1 } },
        { kind: 'changed', first: 6, count: 1, parts: { payload: 1 }, subject: 'o.*.x' },
        ...[3, 5, 7].map((first) => ({ kind: 'missing', first, subject: 'o.1.x' })),
      ],
    });
    expect(formatVerify(all, 'text', false)).toContain('3 missing: 3, 5, 7, all on o.1.x: ');
  });

  it.each(['text', 'json', 'nagios', 'prometheus'] as const)(
    'names of others stay text: %s',
    async (format) => {
      const name = 'M\u001b[31m\u009b1m|x="1"\u202e\n::error::';
      const all = await report();
      const named = { ...all, mirror: { ...all.mirror, name }, notes: [name], next: name };
      const text = formatVerify(named, format, false);
      expect(text.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}]/u);
      expect(text).not.toMatch(/^::/m);
      expect(unknown('prometheus', name, '')).toBe(
        'lockstep_verify_failed{stream="M\\\\x1b[31m\\\\x9b1m|x=\\"1\\"\\\\u{202e}\\\\x0a::error::"} 1\n',
      );
    },
  );

  it('of a mirror with replicas: JSON has the reasons of both', async () => {
    const mirror = await report();
    const replicas = { result: 'inconclusive', reason: 'n3 was not read (offline)' };
    const lists = { evidence: [], differences: [], behind: [], explained: [], unconfirmed: [] };
    const outcome = {
      result: 'inconclusive',
      mirror,
      counts: null,
      replicas: { ...replicas, ...lists },
    };
    expect(JSON.parse(formatVerify(outcome as never, 'json', false))).toMatchObject({
      result: 'inconclusive',
      reason: 'n3 was not read (offline)',
      agreement: replicas,
    });
  });
});

describe('verify: evidence', () => {
  async function conclude(
    origin: StoredMessage[],
    mirror: StoredMessage[],
    status: 'caught up' | 'unknown' = 'caught up',
  ): Promise<VerifyReport> {
    const held = messages(1, 2, 3, 4);
    const sides = {
      origin: facts(held),
      mirror: facts(held, { name: 'M', mirror: { name: 'S' } }),
    };
    return reportOf({
      ...{ start: sides, end: sides, comparison: await compare(origin, mirror) },
      reading: { ...WHOLE, to: 4, reached: 4 },
      backlog: { status, messages: 0, watchedMs: null, mirrorLast: null },
      ...{ ended: null, notes: [], objects: [], load: { msgs: 0, bytes: 0, api_calls: 4 } },
    });
  }

  it('does not pass if the mirror held messages and none was read', async () => {
    expect(await conclude([], [])).toMatchObject({ result: 'inconclusive' });
  });

  it('does not pass if the backlog is unknown', async () => {
    const all = messages(1, 2, 3, 4);
    expect(await conclude(all, all, 'unknown')).toMatchObject({ result: 'inconclusive' });
  });

  it('names a shift of sequences, and does not blame the origin', async () => {
    const shifted = messages(1, 3, 4, 5).map((each, at) => ({ ...each, seq: at + 1 }));
    const { result, notes, next } = await conclude(messages(1, 2, 3, 4), shifted);
    expect(result).toBe('different');
    expect(notes[0]).toMatch(/from 2 on.* 1 sequence too low/);
    expect(next).toMatch(/^Do not promote M/);
    expect((await conclude(messages(2, 3, 4), shifted.slice(1))).next).toBe(next);
  });

  it('lists more ranges than a call takes arguments', () => {
    const findings = new Findings<'kept'>();
    for (let seq = 2; seq <= 600_000; seq += 2) findings.add('kept', seq);
    const [{ first, last, count } = {}] = findings.all();
    expect([first, last, count]).toEqual([2, 600_000, 300_000]);
  });
});
