import type { MessagePort } from 'node:worker_threads';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { ReplicaHost } from '../../../../src/core/replica/host.js';
import type { ReplicaEvent } from '../../../../src/core/replica/types.js';
import type { ReplicaReport } from '../../../../src/drivers/threads/protocol.js';
import { Reporter } from '../../../../src/drivers/threads/reporter.js';

type Turn = Extract<ReplicaReport, { kind: 'turn' }>;

beforeEach(() => vi.useFakeTimers({ toFake: ['hrtime'] }));
afterEach(() => vi.useRealTimers());

/** What is told of turns that each apply one command, so many milliseconds after one another. */
function told(gapsMs: readonly number[], mismatched = 0): Turn[] {
  const turns: Turn[] = [];
  const postMessage = (report: ReplicaReport): void => {
    if (report.kind === 'turn') turns.push(report);
  };
  const reporter = new Reporter({ postMessage } as unknown as MessagePort);
  const log = { role: 'follower', term: 1, leader: null, status: () => ({}), membership: {} };
  gapsMs.forEach((gapMs, at) => {
    vi.advanceTimersByTime(gapMs);
    const last = at + 1;
    reporter.event(applied(last, mismatched));
    const replica = { log, serving: false, store: { lastSeq: last }, stored: last };
    reporter.turnEnded({ replica, takeLateness: () => 0 } as unknown as ReplicaHost);
  });
  return turns;
}

function applied(last: number, mismatched: number): ReplicaEvent {
  const counts = { count: 1, stored: 1 - mismatched, skipped: 0, seen: 0, mismatched };
  return { kind: 'apply', index: last, term: 1, ...counts, last, hash: 0n };
}

it('a command that does not follow the last sequence is reported, others are not', () => {
  expect(told([0, 0]).flatMap(({ events }) => events)).toEqual([]);
  const [event] = told([0], 1).flatMap(({ events }) => events);
  expect(event).toMatchObject({ event: { kind: 'apply', mismatched: 1 } });
});

it('progress is marked on both sides of a pause', () => {
  const marks = told([0, 1, 499]).flatMap((turn) => turn.marks);
  const begunMs = marks[0]!.atMs;
  const times = marks.map(({ atMs, last }) => `${last} at ${Math.round(atMs - begunMs)}`);
  expect([...new Set(times)]).toEqual(['1 at 0', '2 at 1', '3 at 500']);
});

it('a leader times one batch of messages at a time, from its proposal until it is applied', () => {
  const turns: Turn[] = [];
  const postMessage = (report: Turn): number => turns.push(report);
  const reporter = new Reporter({ postMessage } as unknown as MessagePort);
  const log = { role: 'leader', term: 1, leader: 'r1.1', status: () => ({}), membership: {} };
  const proposes = (last: number): void => {
    const batch = {
      what: 'messages',
      term: 1,
      first: last,
      last,
      count: 1,
      refused: null,
    } as const;
    reporter.event({ kind: 'propose', ...batch });
  };
  const applies = (last: number): void => {
    reporter.event(applied(last, 0));
    const replica = { log, serving: true, store: { lastSeq: last }, stored: last };
    reporter.turnEnded({ replica, takeLateness: () => 0 } as unknown as ReplicaHost);
  };
  proposes(1);
  vi.advanceTimersByTime(3);
  proposes(2);
  vi.advanceTimersByTime(4);
  applies(1);
  vi.advanceTimersByTime(5);
  applies(2);
  proposes(3);
  const role = { role: 'follower', term: 2, leader: null, cause: 'leaderHeard' } as const;
  reporter.event({ kind: 'role', ...role });
  vi.advanceTimersByTime(60);
  applies(3);
  const times = new Map(turns.flatMap(({ marks }) => marks).map((mark) => [mark.last, mark]));
  expect([...times.values()].map(({ commitMs }) => commitMs?.toFixed(1))).toEqual([
    ...['7.0', undefined, undefined],
  ]);
});
