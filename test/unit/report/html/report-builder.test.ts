/** What the HTML report shows of a run, in a bounded amount of data. */
import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { renderPage } from '../../../../src/report/html/document.js';
import { readReport } from '../../../../src/report/read-events.js';
import {
  at,
  FROZEN,
  LOST,
  stalledEnd,
  SERVICE_TEST,
  reportOf,
  type Event,
} from '../../../support/html-report.js';

const linesOf = (events: readonly Event[]): string[] =>
  events.map((event) => JSON.stringify(event));

describe('page: report', () => {
  it('a command that a store rejected is the finding of a violated run without another', () => {
    const { marks, focus } = reportOf([
      at(0, 'firstDelivery'),
      at(10, 'apply', { slot: 'r1', index: 7, last: 5, mismatched: 0 }),
      at(20, 'apply', { slot: 'r1', index: 8, last: 5, mismatched: 1 }),
      at(21, 'apply', { slot: 'r2', index: 8, last: 5, mismatched: 1 }),
      at(30, 'summary', { summary: { verdict: 'violated' } }),
    ]);
    expect(marks).toMatchObject([{ atMs: 20, kind: 'violation', slot: 'r1' }]);
    expect(focus).not.toBeNull();
  });

  it('the last point of the charts lies within the run', () => {
    const { timesMs, toMs, lanes } = reportOf([
      at(0, 'role', { slot: 'r1', role: 'leader', term: 1 }),
      at(0, 'firstDelivery'),
      at(10.4, 'progress', { slot: 'r1', last: 16, messages: 6 }),
    ]);
    expect(timesMs.at(-1)).toBe(toMs);
    expect(lanes[0]?.last.at(-1)).toBe(16);
  });

  it('times count from the first delivery; lanes, faults and findings are those of the events', () => {
    const report = reportOf(LOST);
    const { faults, lanes, marks, skips, gaps } = report;
    expect(report).toMatchObject({ verdict: 'violated', driver: 'threads', seed: 7, fromMs: -100 });
    expect(report.toMs).toBe(2_900);
    expect(lanes.map(({ slot, spans }) => [slot, spans.map(({ role }) => role)])).toEqual([
      ['r1', ['follower', 'leader', 'ended']],
      ['r2', ['follower', 'leader']],
    ]);
    expect(faults.map(({ id, slot, fromMs, state }) => [id, slot, fromMs, state])).toEqual([
      ['k', 'r1', 2_000, 'installed'],
      ['c', '', 0, 'uncovered'],
    ]);
    expect(lanes[0]!.spans.at(-1)!.fromMs).toBe(faults[0]!.fromMs);
    expect(faults[0]).toMatchObject({ newLeaderMs: 200, firstMessageMs: null });
    expect(marks.filter(({ kind }) => kind === 'violation')).toEqual([
      { atMs: 2_900, kind: 'violation', slot: 'r2', text: 'lost: r2 lacks 5', count: 1 },
    ]);
    expect(skips).toEqual([
      { atMs: 20, slot: 'r1', first: 4, last: 13, batches: 1, sequences: 10, refused: 0 },
    ]);
    expect(gaps).toEqual({
      ranges: [
        { first: 4, last: 13 },
        { first: 17, last: 18 },
      ],
      count: 2,
      sequences: 12,
    });
  });

  it('a lost message: when its store passed it, not when the stores were compared', () => {
    const progress = (ms: number, last: number): Event =>
      at(ms, 'progress', { slot: 'r1', last, messages: last });
    const lost = (seq: number): Event =>
      at(900, 'violation', { property: 'lost', slot: 'r1', seq, text: 'a gap' });
    const events = [at(0, 'firstDelivery'), progress(10, 5), progress(500, 9), lost(7), lost(12)];
    expect(reportOf(events).marks.map(({ atMs }) => atMs)).toEqual([501, 900]);
  });

  it('an end state that differs: where a sequence beyond the planned gaps was skipped', () => {
    const origin = { kind: 'synthetic', messages: 9, gaps: [{ after: 3, count: 2 }] };
    const skipped = (ms: number, first: number, last: number): Event =>
      at(ms, 'propose', { slot: 'r2', what: 'skips', first, last, refused: null });
    const events = (verdict: string): Event[] => [
      at(0, 'config', { plan: { origin } }),
      ...[at(0, 'firstDelivery'), skipped(100, 4, 5), skipped(300, 8, 8)],
      at(900, 'summary', { summary: { verdict }, reasons: [] }),
    ];
    const { marks } = reportOf(events('violated'));
    expect(marks).toMatchObject([{ atMs: 300, kind: 'violation', slot: 'r2' }]);
    expect(marks[0]!.text).toBe('skips 8, beyond the planned gaps of the origin');
    expect(reportOf(events('held')).marks).toEqual([]);
  });

  it.each([
    ['without progress', stalledEnd(260, { stallFromMs: 50 }), { fromMs: 50, toMs: 320, ms: 260 }],
    ['in events of an earlier release', stalledEnd(260), { fromMs: 50, toMs: 320, ms: 260 }],
    ['of one replica', stalledEnd(400, { stallFromMs: 60 }), { fromMs: 60, toMs: 460, ms: 400 }],
    ['without a leader', stalledEnd(5, { stallFromMs: 320 }), { fromMs: 55, toMs: 300, ms: 245 }],
  ])('a stall %s has the length that the run measured, and names its cause', (_, end, stall) => {
    expect(reportOf([...FROZEN, end])).toMatchObject({
      stall,
      focus: { faults: [{ id: 'cause' }] },
    });
  });

  it('lanes show frozen replicas, learners and replicas that are not members', () => {
    const [r1, , r3] = reportOf([...FROZEN, at(1_000, 'note')]).lanes.map(({ spans }) =>
      spans
        .filter(({ fromMs, toMs }) => toMs > fromMs)
        .map(({ fromMs, role, isFrozen }) => `${fromMs} ${role}${isFrozen ? ' frozen' : ''}`),
    );
    expect(r1).toEqual(['0 leader', '55 leader frozen', '555 leader', '556 follower']);
    expect(r3).toEqual(['0 absent', '600 learner', '800 follower', '900 absent']);
  });

  it('a fault that was in force when the run ended lasts until then', () => {
    const fault = (id: string, forMs: number) => ({ id, action: { kind: 'freeze', forMs } });
    const installed = (id: string): Event => at(100, 'fault', { id, state: 'installed' });
    const { faults } = reportOf([
      at(0, 'config', { plan: { faults: [fault('a', 5_000), fault('b', 50), fault('c', 0)] } }),
      ...[at(0, 'firstDelivery'), installed('a'), installed('b'), installed('c')],
      at(900, 'progress', { slot: 'r1', last: 1, messages: 1 }),
    ]);
    expect(faults.map(({ toMs }) => toMs)).toEqual([900, 150, null]);
  });

  it('a test of a service: its processes, faults and calls, and its error', () => {
    const { lanes, faults, marks, operations, ...report } = reportOf(SERVICE_TEST);
    expect(report).toMatchObject({
      verdict: 'failed',
      reasons: ['toBehaveAsSet: failed', '  not 1'],
      replay: 'npx vitest run a',
    });
    expect(lanes.map(({ slot, spans }) => [slot, spans.map(({ role }) => role)])).toEqual([
      ['shop', ['starting', 'ready', 'ended', 'starting', 'ready']],
      ['n1', ['ready', 'ready', 'ready']],
    ]);
    expect(faults.map(({ kind, slot, toMs }) => [kind, slot, toMs])).toEqual([
      ['freeze', 'n1', 600],
      ['kill', 'shop', null],
    ]);
    expect(operations.map(({ state, toMs }) => [state, toMs])).toEqual([
      ['unanswered', null],
      ['excluding', 305],
      ['wrong', 920],
    ]);
    expect(marks.map(({ atMs, kind }) => [atMs, kind])).toEqual([[500, 'violation']]);
  });

  it('an error that names no moment: the end of the test', () => {
    const events = [at(0, 'run', { name: 'a' }), at(5, 'process'), at(9, 'failure', { text: 'x' })];
    expect(reportOf(events).marks).toMatchObject([{ atMs: 9, kind: 'failure' }]);
  });

  it('a long run: everything is counted, and the data stays small', () => {
    const events: Event[] = [at(0, 'firstDelivery')];
    for (let ms = 0; ms < 40_000; ms++) {
      events.push(at(ms, 'progress', { slot: 'r1', last: ms, messages: ms }));
      events.push(at(ms, 'role', { slot: 'r1', role: ms % 2 ? 'leader' : 'follower', term: ms }));
      events.push(
        at(ms, 'propose', {
          slot: 'r1',
          what: 'skips',
          first: ms,
          last: ms,
          refused: { code: 'overrun' },
        }),
        at(ms, 'operation', { key: 'a', text: `write ${ms}`, tookMs: ms % 3 || null }),
      );
    }
    const report = reportOf(events);
    const [lane] = report.lanes;
    expect(lane!.messages.reduce((sum, count) => sum + count)).toBe(39_999);
    expect(lane!.spans.reduce((sum, { count }) => sum + count, 0)).toBe(40_000);
    expect(report.marks.reduce((sum, { count }) => sum + count, 0)).toBe(40_000);
    expect(report.skips.reduce((sum, { refused }) => sum + refused, 0)).toBe(40_000);
    expect(report.operations.reduce((sum, { count }) => sum + count, 0)).toBe(40_000);
    expect(JSON.stringify(report).length).toBeLessThan(1_000_000);
  });

  it('no text of a run can close its HTML element', () => {
    const name = '</script><script>alert(1)</script>';
    const page = renderPage(reportOf([at(0, 'run', { name }), at(5, 'note', { text: name })]));
    expect(page.match(/<\/script>/g)).toHaveLength(2);
    expect(page).toContain('&lt;/script>');
  });
});

describe('page: reading a file of events', () => {
  const read = (lines: readonly string[]): ReturnType<typeof readReport> =>
    readReport(Readable.from(lines.join('\n').match(/.{1,100}/gs) ?? []), 'e.ndjson');

  it('events of the first release', async () => {
    const report = await readReport(
      createReadStream('test/fixtures/events-first-release.ndjson', 'utf8'),
      'e',
    );
    expect(report).toMatchObject({ verdict: 'held', driver: 'threads', name: 'a killed leader' });
    expect(report.lanes.map(({ slot, last }) => [slot, last.at(-1)])).toEqual([
      ['r1', 351],
      ['r2', 249],
      ['r3', 351],
    ]);
    expect(report.faults.map(({ kind, slot }) => [kind, slot])).toEqual([
      ['stepDown', 'r1'],
      ['kill', 'r2'],
    ]);
    expect(report.skips.reduce((sum, { sequences }) => sum + sequences, 0)).toBe(50);
  });

  it('blank lines are skipped', async () => {
    expect(await read(['', ...linesOf(LOST), '', ' \r', ''])).toEqual(reportOf(LOST));
  });

  it.each([
    ['a second run', linesOf([...LOST, ...LOST]), `e.ndjson:${LOST.length + 1}`],
    ['a later schema', linesOf([{ ...LOST[0], schema: 2 }]), 'e.ndjson:1'],
    ['a JSON document', ['{', '"schema": 1', '}'], 'e.ndjson'],
  ])('%s is refused with its place', async (_, lines, where) => {
    await expect(read(lines)).rejects.toMatchObject({ code: 'usage', detail: { where } });
  });

  it('an endless line is refused', async () => {
    const mebibyte = 'x'.repeat(1 << 20);
    const input = Readable.from(Array.from({ length: 2_048 }, () => mebibyte));
    await expect(readReport(input, 'e')).rejects.toMatchObject({
      code: 'usage',
      detail: { where: 'e:1' },
    });
  });

  it('a killed run may leave half of a last line', async () => {
    const report = await read([...linesOf(LOST.slice(0, -1)), '{"schema":1,"at":']);
    expect(report).toMatchObject({ verdict: null, reasons: [] });
    expect(report.lanes).toHaveLength(2);
  });

  it('characters that end a line elsewhere are part of a text', async () => {
    const text = 'a\u2028b\u2029c\u0085d';
    const { marks } = await read(linesOf([...LOST, at(1e6 + 9, 'note', { text })]));
    expect(marks.map((mark) => mark.text)).toContain(text);
  });

  it('a byte order mark and kinds that are not known are passed over', async () => {
    const [first = '', ...rest] = linesOf([...LOST, at(1e6, 'later', {})]);
    expect(await read([`\u{feff}${first}`, ...rest])).toMatchObject({ seed: 7 });
  });

  it.each([
    [
      'a line in the middle that is no event',
      [...linesOf(LOST.slice(0, 2)), 'x', ...linesOf(LOST.slice(2))],
      'e.ndjson:3: "x" is not an event of lockstep',
    ],
    [
      'an event without a time',
      ['{"kind":"a"}'],
      'e.ndjson: "{"kind":"a"}" is not a file of events',
    ],
    ['no event at all', ['{"a":1}'], 'e.ndjson: "{"a":1}" is not a file of events'],
    [
      'a kind that is not known',
      ['{"kind":"a","at":0}'],
      'e.ndjson: has no event that this release knows',
    ],
    ['nothing', [], 'e.ndjson: is empty'],
  ])('%s -> one line', async (_, lines, message) => {
    await expect(read(lines)).rejects.toMatchObject({ code: 'usage', message });
  });
});
