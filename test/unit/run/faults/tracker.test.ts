import { describe, expect, it } from 'vitest';
import type { Slot } from '../../../../src/base/member.js';
import type { ClusterEvent, Driver } from '../../../../src/run/driver.js';
import { FaultTracker } from '../../../../src/run/faults/tracker.js';
import { planOf } from '../../../support/scenario/plans.js';

type FaultEvent = Extract<ClusterEvent, { kind: 'fault' }>;

const DRIVER = { name: 'threads', cannot: () => null } as unknown as Driver;
const UNPACED = { origin: { synthetic: { messages: 10 } } };

function book(...faults: readonly object[]): {
  book: FaultTracker;
  due: (nowMs: number) => string[];
} {
  const plan = planOf({ ...UNPACED, faults });
  const made = new FaultTracker(plan, DRIVER);
  const due = (nowMs: number): string[] =>
    plan.faults.filter((fault) => made.isDue(fault, 0, nowMs)).map(({ id }) => id);
  return { book: made, due };
}

function fell(id: string, atMs: number, state: FaultEvent['state'] = 'installed'): FaultEvent {
  return { kind: 'fault', id, slot: 'r1', state, atMs };
}

function elected(of: FaultTracker, slot: Slot, atMs: number): void {
  const leader = `${slot}.1` as const;
  of.replica(slot, atMs, { kind: 'role', role: 'leader', term: 2, leader, cause: 'won' });
}

function refused(
  of: FaultTracker,
  slot: Slot,
  atMs: number,
  code: 'overrun' | 'writeFailed',
): void {
  const proposed = { what: 'messages', term: 1, first: 1, last: 1, count: 1 } as const;
  of.replica(slot, atMs, { kind: 'propose', ...proposed, refused: { code, message: code } });
}

/** Statuses with their reasons. */
function statuses(of: FaultTracker): string[] {
  return of.summaries(0).map(({ status, reason }) => `${status}: ${reason ?? ''}`);
}

describe('fault book: flap', () => {
  const flap = { id: 'f', flap: 'leader', at: '1ms' };

  it('the same member elected again: installed', () => {
    const made = book(flap);
    made.book.event(fell('f', 5));
    elected(made.book, 'r1', 8);
    elected(made.book, 'r2', 20);
    expect(statuses(made.book)).toEqual(['installed: ']);
    expect(made.book.unmet()).toEqual([]);
  });

  it('another one elected: indeterminate, and not covered', () => {
    const made = book(flap);
    made.book.event(fell('f', 5));
    elected(made.book, 'r2', 4);
    expect(statuses(made.book)).toEqual(['installed: ']);
    elected(made.book, 'r3', 8);
    expect(statuses(made.book)).toEqual(['indeterminate: r3 was elected in place of r1']);
    expect(made.book.unmet().map(({ text }) => text)).toEqual([
      'flap (f) was indeterminate: r3 was elected in place of r1',
    ]);
  });
});

describe('fault book: a step-down', () => {
  const down = { id: 'd', stepDown: 'leader', at: '1ms' };
  const abandons = (of: FaultTracker, atMs: number): void => {
    of.replica('r1', atMs, { kind: 'transfer', state: 'abandoned', to: 'r2.1' });
  };
  const follows = (of: FaultTracker, atMs: number): void => {
    const role = { role: 'follower', term: 1, leader: null, cause: 'stepDown' } as const;
    of.replica('r1', atMs, { kind: 'role', ...role });
  };
  const fallen = (...more: readonly object[]): FaultTracker => {
    const made = book(down, ...more).book;
    elected(made, 'r1', 1);
    made.event(fell('d', 5));
    return made;
  };

  it('its leader leads no more: installed', () => {
    const made = fallen();
    expect(made.isUnderWay(new Set(), 6)).toBe(true);
    follows(made, 6);
    abandons(made, 7);
    made.ended({}, 99);
    expect([made.isUnderWay(new Set(), 6), statuses(made)]).toEqual([false, ['installed: ']]);
  });

  it('another one leads: installed, though the first one has not heard of it', () => {
    const made = fallen();
    elected(made, 'r2', 6);
    made.ended({}, 99);
    expect(statuses(made)).toEqual(['installed: ']);
  });

  it('its transfer is abandoned: it did not happen, and there is nothing to recover from', () => {
    const made = fallen();
    made.progress('r1', 6, 9);
    abandons(made, 400);
    const reason = 'r1 abandoned its transfer to r2.1 and remained the leader';
    expect(made.summary('d', 0)).toMatchObject({
      status: 'uncovered',
      reason,
      firstMessageMs: null,
    });
    expect(made.unmet()).toEqual([
      { verdict: 'uncovered', text: `stepDown (d) was uncovered: ${reason}` },
    ]);
  });

  it('a second one to another target ends the transfer of the first one', () => {
    const made = fallen({ id: 'e', stepDown: 'leader', at: '1ms' });
    made.event(fell('e', 6));
    abandons(made, 6);
    follows(made, 7);
    made.ended({}, 99);
    expect(made.summaries(0).map(({ status }) => status)).toEqual(['uncovered', 'installed']);
  });

  it.each([
    [
      'its leader ends first',
      (of: FaultTracker) => of.gone('r1'),
      'crashed before it stepped down',
    ],
    ['its leader goes on', () => undefined, 'remained the leader'],
    ['what was reported of before', (of: FaultTracker) => follows(of, 4), 'remained the leader'],
  ])('%s: it did not happen', (_, happens, why) => {
    const made = fallen();
    happens(made);
    expect(made.isUnderWay(new Set(), 20_000)).toBe(false);
    made.ended({}, 99);
    expect(statuses(made)).toEqual([`uncovered: r1 ${why}`]);
  });
});

describe('fault book: strokes', () => {
  const again = { id: 'f', flap: 'leader', at: '10ms', every: '5ms', repeat: 3 };

  it('each one after the one before was decided, even if it was skipped', () => {
    const made = book(again);
    expect([made.due(9), made.due(10)]).toEqual([[], ['f']]);
    made.book.event(fell('f', 12, 'skipped'));
    expect([made.due(16), made.due(17)]).toEqual([[], ['f#2']]);
    made.book.event(fell('f#2', 20));
    expect([made.due(24), made.due(25)]).toEqual([[], ['f#3']]);
  });

  it('a fault that follows a skipped fault does not strike', () => {
    const made = book({ id: 'a', kill: 'leader', at: '1ms' }, { flap: 'leader', after: 'a' });
    made.book.event(fell('a', 2, 'skipped'));
    expect(made.due(99)).toEqual([]);
    made.book.lastSeen(new Map(), 99);
    expect(statuses(made.book)[1]).toBe('uncovered: a was not injected');
  });
});

describe('fault book: faults that follow a lasting fault', () => {
  const FREEZE = { freeze: 'leader' };
  const follower = (delay: string) => ({ id: 'b', kill: 'leader', after: 'a', delay });
  const following = (delay: string, kind: object = FREEZE) => {
    const made = book({ id: 'a', ...kind, at: '1ms', for: '20ms' }, follower(delay));
    made.book.event(fell('a', 100));
    return made;
  };

  it('in the middle of it: as long after it began', () => {
    const made = following('19ms');
    expect([made.due(118), made.due(119)]).toEqual([[], ['b']]);
  });

  it.each([
    ['a freeze', FREEZE],
    ['a partition', { partition: 'isolate:leader' }],
  ])('after %s: keeps its planned distance from the real end', (_, kind) => {
    const made = following('30ms', kind);
    expect(made.due(999)).toEqual([]);
    made.book.event(fell('a', 150, 'healed'));
    expect([made.due(159), made.due(160)]).toEqual([[], ['b']]);
  });

  it('after a fault that ends early or on time: the delay counts from its start', () => {
    const made = following('30ms');
    made.book.event(fell('a', 110, 'healed'));
    expect([made.due(129), made.due(130)]).toEqual([[], ['b']]);
  });

  it('after a fault whose member ends or whose outcome is unknown: no wait for its end', () => {
    const ended = following('30ms');
    ended.book.gone('r1');
    expect([ended.due(129), ended.due(130)]).toEqual([[], ['b']]);
    const unknown = following('30ms');
    unknown.book.event(fell('a', 140, 'indeterminate'));
    expect(unknown.due(130)).toEqual(['b']);
  });
});

describe('fault book: a run that ends first', () => {
  it('a pending fault was too late if its predecessor was installed, else impossible', () => {
    const made = book(
      { id: 'a', freeze: 'leader', at: '1ms' },
      { id: 'b', kill: 'follower', at: '9s' },
      { stepDown: 'leader', after: 'a', delay: '30ms' },
      { stepDown: 'leader', after: 'b' },
    );
    made.book.event(fell('a', 100));
    made.book.lastSeen(new Map(), 110);
    expect(statuses(made.book)).toEqual([
      'installed: ',
      'uncovered: the run ended before the fault was due',
      'uncovered: the run ended before the fault was due',
      'uncovered: b was not injected',
    ]);
  });
});

describe('fault book: a leader that stays at its work', () => {
  it.each([
    ['failPropose', { failPropose: 'leader' }],
    ['clockRate', { clockRate: 'leader', factor: 2 }],
    ['slow', { slow: 'leader', by: '1ms' }],
  ])('%s: the first message and the last one to catch up are its own', (_, kind) => {
    const made = book({ id: 'a', ...kind, at: '1ms' });
    elected(made.book, 'r1', 1);
    made.book.event(fell('a', 5));
    for (const slot of ['r1', 'r2', 'r3'] as const) made.book.progress(slot, 8, 3);
    expect(made.book.summary('a', 0)).toMatchObject({
      newLeaderMs: null,
      firstMessageMs: 3,
      caughtUpMs: 3,
    });
  });
});

describe('fault book: states reached elsewhere', () => {
  const kill = { id: 'k', kill: 'any', when: { skipped: 5 }, within: '1s' };

  it('due once reported, and no longer given up', () => {
    const made = book(kill);
    expect([made.due(500), made.book.expired(0, 1_001)]).toEqual([[], [0]]);
    made.book.due('k');
    expect([made.due(500), made.book.expired(0, 1_001)]).toEqual([['k'], []]);
    expect(made.book.isUnderWay(new Set(), 500)).toBe(true);
    expect(made.book.isUnderWay(new Set([0]), 500)).toBe(false);
  });

  it('given up: reports the last state seen', () => {
    const made = book(kill);
    made.book.lastSeen(new Map([['k', 4]]), 1_001, 0);
    expect(statuses(made.book)).toEqual(['uncovered: waited 1 s for skipped >= 5; last seen 4']);
  });
});

describe('fault book: armed', () => {
  const faults = [
    { id: 'p', failPropose: 'leader', code: 'writeFailed', at: '1ms' },
    { id: 'o', refuseOpening: true, at: '1ms' },
    { id: 'l', loseDeliveries: true, at: '1ms' },
    { id: 'r', repeatDeliveries: true, at: '1ms' },
    { id: 'k', kill: 'leader', at: '1ms' },
  ];
  const installed = (): FaultTracker => {
    const { book: made } = book(...faults);
    for (const { id } of faults) made.event(fell(id, 5));
    return made;
  };
  const unmet = 'uncovered: armed, but no traffic matched';

  it('a fault that struck nothing by the end did not happen', () => {
    const made = installed();
    refused(made, 'r2', 6, 'writeFailed');
    refused(made, 'r1', 6, 'overrun');
    refused(made, 'r1', 4, 'writeFailed');
    made.ended({ strikes: { refused: 0, lost: 0, repeated: 0 } }, 99);
    expect(statuses(made)).toEqual([unmet, unmet, unmet, unmet, 'installed: ']);
  });

  it('a fault that struck something happened', () => {
    const made = installed();
    refused(made, 'r1', 6, 'writeFailed');
    made.ended({ strikes: { refused: 1, lost: 2, repeated: 3 } }, 99);
    expect(statuses(made)).toEqual(faults.map(() => 'installed: '));
  });

  it('two of a kind add up: strikes count for the second only after the first is used up', () => {
    const two = (kind: object) => [
      { id: 'b', ...kind, times: 5, at: '2ms' },
      { id: 'a', ...kind, times: 2, at: '1ms' },
    ];
    const met = (times: number): string[] => {
      const { book: made } = book(...two({ failPropose: 'leader' }).slice(0, 1), {
        id: 'p',
        failPropose: 'leader',
        times: 2,
        at: '1ms',
      });
      made.event(fell('p', 5));
      made.event(fell('b', 6));
      for (let at = 0; at < times; at++) refused(made, 'r1', 7, 'overrun');
      made.ended({}, 99);
      const origins = [{ refuseOpening: true }, { loseDeliveries: true }].flatMap((kind) => {
        const { book: origin } = book(...two(kind));
        origin.event(fell('a', 5));
        origin.event(fell('b', 6));
        origin.ended({ strikes: { refused: times, lost: times, repeated: 0 } }, 99);
        return statuses(origin);
      });
      return [...statuses(made), ...origins];
    };
    const did = 'installed: ';
    expect([met(0), met(2), met(3)]).toEqual([
      Array(6).fill(unmet),
      [unmet, did, unmet, did, unmet, did],
      Array(6).fill(did),
    ]);
  });

  it('one by chance may have struck beside another', () => {
    const { book: made } = book(
      { id: 'c', failPropose: 'leader', rate: 0.5, for: '9s', at: '1ms' },
      { id: 'p', failPropose: 'leader', at: '1ms' },
    );
    made.event(fell('c', 5));
    made.event(fell('p', 5));
    refused(made, 'r1', 7, 'overrun');
    made.ended({}, 99);
    expect(statuses(made)).toEqual(['installed: ', 'installed: ']);
  });

  it('a fault armed before a restart strikes nothing after it', () => {
    const fails = { failPropose: 'r1', at: '1ms' };
    const { book: made } = book({ id: 'p', ...fails, times: 2 }, { id: 'q', ...fails });
    made.event(fell('p', 5));
    made.gone('r1');
    made.event(fell('q', 6));
    refused(made, 'r1', 7, 'overrun');
    made.ended({}, 99);
    expect(statuses(made)).toEqual([unmet, 'installed: ']);
  });

  it('a fault that did not happen has no recovery', () => {
    const { book: made } = book({ id: 'p', failPropose: 'leader', at: '1ms' });
    made.event(fell('p', 5));
    for (const slot of ['r1', 'r2', 'r3'] as const) made.progress(slot, 8, 3);
    made.ended({}, 99);
    expect(made.summary('p', 0)).toMatchObject({ firstMessageMs: null, caughtUpMs: null });
  });

  it('an origin that does not count is believed', () => {
    const made = installed();
    made.ended({}, 99);
    expect(statuses(made).slice(1)).toEqual(faults.slice(1).map(() => 'installed: '));
  });
});

describe('fault book: links', () => {
  it('the separated members, and the next leader if the old one lost its majority', () => {
    const made = book(
      { partition: 'minority:with-leader', at: '1ms' },
      { partition: 'isolate:r2', at: '1ms' },
    );
    elected(made.book, 'r1', 0);
    const links = { text: 'r1 | r2 r3', outvoted: ['r1'], hindered: ['r1'], unfed: [] };
    made.book.event({ ...fell('faults[0]', 5), slot: null, links });
    elected(made.book, 'r2', 30);
    expect(made.book.summaries(0).map(({ target, newLeaderMs }) => [target, newLeaderMs])).toEqual([
      ['r1 | r2 r3', 25],
      ['isolate:r2', null],
    ]);
  });
});
