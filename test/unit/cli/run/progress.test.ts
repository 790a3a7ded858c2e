/** What `lockstep run` shows while it plays. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { RunProgress } from '../../../../src/cli/run/progress.js';
import type { ClusterEvent } from '../../../../src/run/driver.js';
import { planOf } from '../../../support/scenario/plans.js';

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

const plan = planOf({ faults: [{ kill: 'leader', at: '1ms' }] });
const role = (slot: string, role: 'leader' | 'follower', term: number): ClusterEvent => ({
  kind: 'replica',
  slot,
  atMs: 0,
  event: { kind: 'role', role, term, leader: null, cause: 'start' },
});
const progress = (slot: string, last: number): ClusterEvent => ({
  kind: 'progress',
  slot,
  atMs: 0,
  last,
  messages: last,
});

/** What is on the line after the events, a second after the start. */
function shownOf(events: readonly ClusterEvent[], isTTY = true): string[] {
  const said: string[] = [];
  const stream = { isTTY, columns: 200, write: (text: string) => said.push(text) > 0 };
  using line = new RunProgress(stream, plan);
  for (const event of events.slice(0, -1)) line.event(event);
  vi.advanceTimersByTime(1_000);
  line.event(events.at(-1)!);
  return said;
}

it('a terminal shows the rate, the leader, the faults and lagging replicas', () => {
  const events = [role('r1', 'leader', 1), progress('r1', 50), progress('r2', 40)];
  const [line] = shownOf([...events, progress('r1', 60)]);
  expect(line).toMatch(/60 messages\/s, r1 leads, 0 of 1 fault, r2 20 behind$/);
});

it('a leader that ended leads no more, and counts as down', () => {
  const exit: ClusterEvent = {
    kind: 'exit',
    slot: 'r1',
    atMs: 0,
    fault: true,
    reason: 'killed',
  };
  const fault: ClusterEvent = {
    kind: 'fault',
    id: 'faults[0]',
    slot: 'r1',
    atMs: 0,
    state: 'installed',
  };
  const events = [role('r1', 'leader', 1), progress('r1', 60), progress('r2', 60), fault, exit];
  expect(shownOf(events)[0]).toMatch(/60 messages\/s, no leader, 1 of 1 fault, r1 down$/);
  expect(shownOf([...events, role('r2', 'leader', 2)])[0]).toMatch(/r2 leads, 1 of 1 fault, r1/);
});

it('a file gets no line that is redrawn', () => {
  expect(shownOf([role('r1', 'leader', 1), progress('r1', 60), progress('r1', 70)], false)).toEqual(
    [],
  );
});
