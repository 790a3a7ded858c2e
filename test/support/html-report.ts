/** Events of runs as files have them, and the data of their reports. */
import { ReportBuilder } from '../../src/report/html/report-builder.js';
import type { ReportData } from '../../src/report/html/types.js';

export type Event = Readonly<Record<string, unknown>>;

export const at = (ms: number, kind: string, fields: Event = {}): Event => {
  return { schema: 1, at: ms, kind, ...fields };
};

export function reportOf(events: readonly Event[]): ReportData {
  const builder = new ReportBuilder();
  for (const event of events) builder.take(event);
  return builder.build();
}

/** r1 leads, is killed at 2 s, r2 leads after it and lost message 5. Times begin at 1,000,000. */
export const LOST: readonly Event[] = [
  at(0, 'run', { name: 'a <b>lost</b> message', driver: 'threads', seed: 7, version: '0.1.0' }),
  at(0, 'config', {
    plan: {
      faults: [
        { id: 'k', action: { kind: 'kill' }, on: null, trigger: { kind: 'time' } },
        { id: 'c', action: { kind: 'partition' }, on: null, trigger: { kind: 'time' } },
        { id: 'n', action: { kind: 'reload' }, on: ['nats'], trigger: { kind: 'time' } },
      ],
      origin: {
        kind: 'synthetic',
        gaps: [
          { after: 3, count: 10 },
          { after: 6, count: 2 },
        ],
      },
    },
  }),
  at(1e6, 'role', { slot: 'r1', role: 'follower', term: 0 }),
  at(1e6 + 1, 'role', { slot: 'r2', role: 'follower', term: 0 }),
  at(1e6 + 50, 'role', { slot: 'r1', role: 'leader', term: 1 }),
  at(1e6 + 100, 'firstDelivery'),
  at(1e6 + 110, 'progress', { slot: 'r1', last: 3, messages: 3 }),
  at(1e6 + 120, 'propose', { slot: 'r1', what: 'skips', first: 4, last: 13, refused: null }),
  at(1e6 + 2_100, 'fault', { id: 'k', fault: 'kill', slot: 'r1', state: 'installed' }),
  at(1e6 + 2_101, 'exit', { slot: 'r1', fault: true, reason: 'killed' }),
  at(1e6 + 2_300, 'role', { slot: 'r2', role: 'leader', term: 2 }),
  at(1e6 + 3_000, 'violation', { property: 'lost', slot: 'r2', seq: 5, text: 'r2 lacks 5' }),
  at(1e6 + 3_000, 'summary', {
    summary: {
      verdict: 'violated',
      replay: 'lockstep run lost.yaml --seed 7',
      faults: [
        { kind: 'kill', status: 'installed', newLeaderMs: 200, firstMessageMs: null },
        { kind: 'partition', status: 'uncovered', reason: 'the run was over' },
      ],
    },
    reasons: [{ verdict: 'violated', text: 'lost: r2 lacks 5' }],
  }),
];

export function batch(ms: number, term: number, first: number, code?: string): Event {
  const refused = code === undefined ? null : { code };
  const slot = `r${term}`;
  return at(ms, 'propose', {
    slot,
    what: 'skips',
    term,
    first,
    last: first + 9_999,
    count: 10_000,
    refused,
  });
}

/** r1 steps down in the middle of a skip. The file has the events of r2 before the last of r1. */
export const MID_SKIP: readonly Event[] = [
  at(0, 'run', { name: 'a step-down', driver: 'threads', seed: 1, version: '0.1.0' }),
  at(0, 'firstDelivery'),
  at(0, 'role', { slot: 'r1', role: 'leader', term: 1 }),
  batch(600, 1, 25_001),
  at(610, 'role', { slot: 'r2', role: 'leader', term: 2 }),
  batch(620, 2, 35_001),
  batch(605, 1, 35_001, 'transferring'),
  at(605, 'rollback', { slot: 'r1', to: { seq: 25_000 } }),
  at(2_000, 'progress', { slot: 'r2', last: 45_001, messages: 25_001 }),
  at(2_000, 'summary', { summary: { verdict: 'held', replay: 'lockstep run' }, reasons: [] }),
];

/** A service that is killed, restarted and answers wrongly, on a server that is frozen. */
export const SERVICE_TEST: readonly Event[] = [
  at(0, 'run', { name: 'a shop', driver: 'nats', seed: 1, version: '0.1.0' }),
  at(0, 'process', { slot: 'n1', what: 'server', state: 'ready' }),
  at(10, 'process', { slot: 'shop', what: 'service', state: 'starting' }),
  at(200, 'process', { slot: 'shop', what: 'service', state: 'ready' }),
  at(300, 'operation', { key: 'a', text: 'add 1', tookMs: 5, isWrong: false, excludesWrong: true }),
  at(400, 'fault', { id: '1', fault: 'freeze', slot: 'n1', state: 'installed' }),
  at(500, 'fault', { id: '2', fault: 'kill', slot: 'shop', state: 'installed' }),
  at(500, 'violation', { property: 'answer', slot: null, seq: null, text: 'not 1' }),
  at(501, 'process', { slot: 'shop', what: 'service', state: 'ended' }),
  at(510, 'operation', { key: 'a', text: 'add 2: no answer', tookMs: null, isWrong: false }),
  at(600, 'fault', { id: '1', fault: 'freeze', slot: 'n1', state: 'healed' }),
  at(700, 'process', { slot: 'shop', what: 'service', state: 'starting' }),
  at(800, 'process', { slot: 'shop', what: 'service', state: 'ready' }),
  at(900, 'operation', { key: 'a', text: 'read -> []', tookMs: 20, isWrong: true }),
  at(1_000, 'failure', { text: 'toBehaveAsSet: failed\n  not 1', replay: 'npx vitest run a' }),
];

/** A frame of the message in question. */
export function suspect(ms: number, frame: string, fields: Event = {}): Event {
  const about = { message: 'seq 3 of ORDERS', attempt: 1, isLost: false, isSuspect: true };
  return at(ms, 'frame', { slot: 'lockstep-service', frame, ...about, ...fields });
}

export function logLine(ms: number, text: string): Event {
  return at(ms, 'log', { slot: 'lockstep-service', text });
}

/** A service books an order, its ack is lost, and it books the order again. */
export const BOOKED_TWICE: readonly Event[] = [
  at(0, 'run', { name: 'each order is booked once', driver: 'nats', seed: 1 }),
  at(0, 'process', { slot: 'n1', what: 'server', state: 'ready' }),
  at(900, 'process', { slot: 'lockstep-service', what: 'service', state: 'ready' }),
  suspect(960, 'delivery'),
  logLine(961, 'booked b'),
  logLine(962, 'booked <b>c</b>'),
  suspect(962, 'ack', { isLost: true }),
  at(963, 'fault', { id: '1', fault: 'kill', slot: 'lockstep-service', state: 'installed' }),
  logLine(1_900, 'ready'),
  suspect(2_600, 'delivery', { attempt: 2 }),
  logLine(2_601, `booked c${' again'.repeat(40)}`),
  suspect(2_602, 'ack', { attempt: 2 }),
  logLine(2_603, 'booked d'),
  at(2_700, 'failure', {
    text: `failed at killBeforeAck\n  | expected c once${'\nand a long remark'.repeat(30)}`,
    replay: 'npx vitest run a',
  }),
];

function progress(ms: number, slot: string, last: number): Event {
  return at(ms, 'progress', { slot, last, messages: last });
}

export function stalledEnd(stallMs: number, fields: Event = {}): Event {
  const summary = {
    verdict: 'stalled',
    driver: 'sim',
    stallMs,
    origin: { last: 3 },
    messages: { ok: 3 },
    replicas: [{ id: 'r1' }],
  };
  return at(2_000, 'summary', { summary, ...fields });
}

/** The leader r1 is frozen 5 ms after the last progress. Later r3 joins. It has no summary. */
export const FROZEN: readonly Event[] = [
  at(0, 'config', { plan: { expect: { stallAtMostMs: { sim: 100 } } } }),
  at(0, 'firstDelivery'),
  at(0, 'role', { slot: 'r1', role: 'leader', term: 1 }),
  at(10, 'fault', { id: 'early', fault: 'kill', slot: 'r4', state: 'installed' }),
  progress(50, 'r1', 1),
  at(55, 'fault', { id: 'cause', fault: 'freeze', slot: 'r1', state: 'installed' }),
  at(300, 'role', { slot: 'r2', role: 'leader', term: 2 }),
  progress(320, 'r2', 2),
  progress(330, 'r2', 3),
  at(555, 'fault', { id: 'cause', fault: 'freeze', slot: 'r1', state: 'healed' }),
  at(556, 'role', { slot: 'r1', role: 'follower', term: 2 }),
  at(600, 'member', { slot: 'r3', member: 'r3.1', state: 'joined' }),
  at(600, 'role', { slot: 'r3', role: 'follower', term: 0 }),
  at(800, 'member', { slot: 'r3', member: 'r3.1', state: 'voter' }),
  at(900, 'member', { slot: 'r3', member: 'r3.1', state: 'removed' }),
];
