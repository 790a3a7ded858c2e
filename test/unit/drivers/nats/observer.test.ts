/** What looks at members come to, where servers tell no term and where one looks back late. */
import { expect, it } from 'vitest';
import { Observer, type ReplicaObservation } from '../../../../src/drivers/nats/observer.js';
import { FaultBudget } from '../../../../src/run/faults/budget.js';
import type { ClusterEvent } from '../../../../src/run/driver.js';
import { planOf } from '../../../support/scenario/plans.js';

const LED: ReplicaObservation = {
  role: 'leader',
  term: null,
  state: { first: 1, last: 5, messages: 5, deleted: 0 },
};

it('observer: a leader of an old term is not reported as the leader', () => {
  const events: ClusterEvent[] = [];
  const budget = new FaultBudget(new Int32Array(FaultBudget.wordsFor(0)), false);
  const observer = new Observer({
    slots: ['r1', 'r2'],
    budget,
    faults: [],
    now: () => 0,
    onEvent: (event: ClusterEvent) => events.push(event),
  });
  observer.take('r1', LED);
  observer.take('r2', LED);
  observer.take('r1', LED);
  expect(observer.leader()).toBe('r2');
  observer.take('r1', { ...LED, role: 'follower' });
  observer.take('r1', LED);
  expect(observer.leader()).toBe('r1');
  const roles = events.flatMap((each) =>
    each.kind === 'replica' && each.event.kind === 'role'
      ? `${each.slot} ${each.event.role} ${each.event.term}`
      : [],
  );
  expect(roles).toEqual(['r1 leader 1', 'r2 leader 2', 'r1 follower 2', 'r1 leader 3']);
});

it('observer: a fault that waits for a skip is due once the leader has passed over as many', () => {
  const due: string[] = [];
  const faults = planOf({
    faults: [{ id: 'f', stepDown: 'leader', when: { skipped: 100 } }],
  }).faults;
  const budget = new FaultBudget(new Int32Array(FaultBudget.wordsFor(1)), false);
  const observer = new Observer({
    slots: ['r1', 'r2'],
    budget,
    faults,
    now: () => 0,
    onEvent: (event) => {
      if (event.kind === 'due') due.push(event.id);
    },
  });
  const holding = (last: number, messages: number): ReplicaObservation => {
    return { ...LED, state: { first: 1, last, messages, deleted: last - messages } };
  };
  observer.take('r2', { ...holding(200, 10), role: 'follower' });
  observer.take('r1', holding(109, 10));
  expect([due, observer.lastSeen()]).toEqual([[], new Map([['f', 99]])]);
  observer.take('r1', holding(211, 11));
  expect(due).toEqual(['f']);
});

it('observer: an opening seen without a leader belongs to the next leader', () => {
  const opened: string[] = [];
  const budget = new FaultBudget(new Int32Array(FaultBudget.wordsFor(0)), false);
  const observer = new Observer({
    slots: ['r1', 'r2'],
    budget,
    faults: [],
    now: () => 0,
    onEvent: (event) => {
      if (event.kind === 'replica' && event.event.kind === 'opening') opened.push(event.slot);
    },
  });
  observer.openings(null, ['a']);
  expect([opened, observer.hasOpened]).toEqual([[], false]);
  observer.openings('r2', ['a']);
  observer.openings('r2', ['a']);
  expect([opened, observer.hasOpened]).toEqual([['r2'], true]);
});
