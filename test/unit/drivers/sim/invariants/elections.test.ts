/** The invariants of elections, on bad data. */
import { describe, expect, it } from 'vitest';
import type { Message, VoteReply, VoteRequest } from '../../../../../src/core/raft/types.js';
import { electedByQuorum } from '../../../../../src/drivers/sim/invariants/elected-by-quorum.js';
import { electionSafety } from '../../../../../src/drivers/sim/invariants/election-safety.js';
import { leaseKept } from '../../../../../src/drivers/sim/invariants/lease-kept.js';
import { newerLogVoted } from '../../../../../src/drivers/sim/invariants/newer-log-voted.js';
import { ordersObeyed } from '../../../../../src/drivers/sim/invariants/orders-obeyed.js';
import { timeoutKept } from '../../../../../src/drivers/sim/invariants/timeout-kept.js';
import {
  logOf,
  watched,
  type Finding,
  type MadeUp,
  type Some,
} from '../../../../support/sim/watched.js';

const ASKED: VoteRequest = {
  ...({ type: 'vote', from: 'r2.1', to: 'r1.1', term: 4, pre: true, ordered: false } as const),
  lastIndex: 5,
  lastTerm: 2,
};
const GRANT: VoteReply = {
  ...({ type: 'voteReply', from: 'r1.1', to: 'r2.1', term: 4, pre: true, granted: true } as const),
};
const BEAT = { type: 'heartbeat', from: 'r3.1', term: 3 } as const;

/** The member reads a message as a follower of r3.1 in term 3, unless `log` says otherwise. */
function reads(member: MadeUp, message: Some<Message>, log: object = {}): void {
  member.on('reads', message, { log: { role: 'follower', term: 3, leader: 'r3.1', ...log } });
}

describe('sim: invariants: elections', () => {
  it('election safety: two leaders of one term', () => {
    const { r1, r2, r3 } = watched(electionSafety);
    expect(r1.becomes('leader', 1)).toBeNull();
    expect(r2.becomes('leader', 2)).toBeNull();
    expect(r1.becomes('leader', 1)).toBeNull();
    expect(r3.becomes('leader', 2)).toBe('r2.1 and r3.1 both led term 2');
  });

  it('elected by a quorum: a vote counts twice, is of another term, or is not durable', () => {
    const elected = (term: number, voters: number, vote: string | null = 'r1.1'): Finding => {
      const { r1, r2, r3, r4 } = watched(electedByQuorum, { voters });
      const given = { ...GRANT, pre: false, from: 'r2.1', to: 'r1.1', term: 3 };
      r2.on('sent', given);
      r2.on('sent', given);
      r3.on('sent', { ...given, from: 'r3.1', term: 2 });
      r3.on('sent', { ...given, from: 'r3.1', pre: true });
      r4.on('sent', { ...given, from: 'r4.1', to: 'r5.1' });
      return r1.holds({ term, vote }).becomes('leader', term);
    };
    expect([elected(3, 3), elected(1, 1)]).toEqual([null, null]);
    expect(elected(3, 5)).toBe('r1.1 leads term 3 with 2 of 5 votes');
    expect(elected(3, 3, null)).toBe('r1.1 leads term 3 with 1 of 3 votes');
    expect(elected(2, 4)).toBe('r1.1 leads term 2 with 2 of 4 votes');
    expect(elected(2, 2)).toBe('r1.1 leads term 2 with 1 of 2 votes');
  });

  it('votes for newer logs: the voter has a later last term, or more of the same one', () => {
    const { r1, r2 } = watched(newerLogVoted);
    const voted = (term: number, log: number[], entries: object[] = []): Finding => {
      r1.on('sent', { ...ASKED, pre: false, term, lastIndex: 2 });
      return r2.holds(logOf(...log)).on('written', { term, vote: 'r1.1', entries });
    };
    const older = (term: number, own: string): string =>
      `r2.1 voted for r1.1 in term ${term}, whose log ends at 2 of term 2; its own ends at ${own}`;
    expect([voted(3, [1, 2]), voted(4, [1, 1, 1])]).toEqual([null, null]);
    // An entry in the same write may have come after the vote.
    expect(voted(5, [1, 2], [{ index: 3, term: 2 }])).toBeNull();
    expect(voted(6, [1, 2, 2], [{ index: 4, term: 2 }])).toBe(older(6, '3 of term 2'));
    expect([voted(7, [3]), voted(7, [3])]).toEqual([older(7, '1 of term 3'), null]);
    // A vote is checked again only if a crash lost it.
    r2.holds({ term: 7, vote: 'r1.1' }).restarts();
    expect(voted(7, [3])).toBeNull();
    for (const disk of [
      { term: 7, vote: null },
      { term: 6, vote: 'r1.1' },
    ]) {
      r2.holds(disk).restarts();
      expect(voted(7, [3])).toBe(older(7, '1 of term 3'));
    }
    expect(r2.on('written', { term: 9, vote: 'r3.1', entries: [] })).toBeNull();
  });

  it('votes for newer logs: a pre-vote is judged by the log at the time of reading', () => {
    const { r1 } = watched(newerLogVoted);
    const granted = (term: number, end: { index: number; term: number }): Finding => {
      reads(
        r1,
        { ...ASKED, term },
        { status: () => ({ lastIndex: end.index, lastTerm: end.term }) },
      );
      return r1.on('sent', { ...GRANT, term });
    };
    const older = (term: number, own: string): string =>
      `r1 gave its pre-vote of term ${term} to r2.1, ` +
      `whose log ends at 5 of term 2; its own ends at ${own}`;
    expect(granted(4, { index: 5, term: 2 })).toBeNull();
    expect(granted(5, { index: 9, term: 1 })).toBeNull();
    expect(granted(6, { index: 6, term: 2 })).toBe(older(6, '6 of term 2'));
    expect(granted(7, { index: 1, term: 3 })).toBe(older(7, '1 of term 3'));
    // The first of two requests was one to grant; its answer may leave after the second came.
    expect(granted(4, { index: 6, term: 2 })).toBeNull();
    expect(r1.restarts().on('sent', { ...GRANT, term: 7 })).toBeNull();
  });

  it('time-out kept: a refused request or a later term does not restart it', () => {
    const { r1 } = watched(timeoutKept);
    const replica = { log: { term: 3 } };
    const expiresAfter = (tick: number): void => {
      expect(r1.at(tick).on('stands', replica)).toBeNull();
      expect(r1.at(tick + 1).on('stands', replica)).toBe(
        'r1 waits for a leader for 41 ticks, its time-out is 40 at most',
      );
    };
    expiresAfter(40);
    r1.at(30).on('received', BEAT, replica);
    expiresAfter(70);
    r1.at(60).becomes('follower', 3, 'higherTerm');
    expiresAfter(70);
    r1.at(70).becomes('candidate', 3, 'electionTimeout');
    expiresAfter(110);
    r1.becomes('leader', 3);
    expect(r1.at(500).on('stands', replica)).toBeNull();
    r1.becomes('follower', 3, 'higherTerm');
    expiresAfter(540);
    r1.restarts();
    const asked = (term: number): Finding =>
      r1.at(40).on('received', { ...ASKED, pre: false, term }, { log: { term: 1 } });
    // If it is asked only in its new term, the disk shows whether it voted.
    asked(3);
    expiresAfter(40);
    // It may have voted in any term that it passed in the turn.
    asked(2);
    asked(3);
    expiresAfter(80);
  });

  it('time-out kept: a campaign comes too soon after a reason to wait', () => {
    const { r1 } = watched(timeoutKept);
    const campaigns = (tick: number): Finding =>
      r1.at(tick).becomes('preCandidate', 3, 'electionTimeout');
    const early = (waited: number): string =>
      `r1 campaigns ${waited} ticks after it had a reason to wait, its time-out is 20 at least`;
    expect([campaigns(20), campaigns(39), campaigns(59)]).toEqual([null, early(19), null]);
    r1.at(70).on('voted');
    expect([campaigns(89), campaigns(109)]).toEqual([early(19), null]);
    r1.restarts();
    expect(campaigns(3)).toBe(early(3));
  });

  it.each([
    ['a heartbeat of its leader delays it', BEAT, {}, true],
    ['one of a later term does too', { ...BEAT, term: 4 }, {}, true],
    ['one of an earlier term does not', { ...BEAT, term: 2 }, {}, false],
    ['a leader has none', BEAT, { role: 'leader' }, false],
  ])('time-out kept: %s', (_, message, log, isEarly) => {
    const { r1 } = watched(timeoutKept);
    reads(r1.at(50), message, log);
    expect(r1.at(69).becomes('preCandidate', 3, 'electionTimeout') !== null).toBe(isEarly);
  });

  it.each([
    ['the lease holds', true, 69, {}, 'r3.1'],
    ['the lease is over', true, 70, {}, null],
    ['no leader is known any more', true, 51, { leader: null }, null],
    ['the voter leads', true, 99, { role: 'leader' }, 'r1.1'],
    ['there is no lease', false, 51, {}, null],
  ])('lease kept: %s', (_, checkQuorum, tick, log, by) => {
    const { r1 } = watched(leaseKept, { checkQuorum });
    reads(r1.at(50), BEAT);
    reads(r1.at(tick), ASKED, log);
    expect(r1.on('sent', GRANT)).toBe(
      by && `r1 gave r2.1 its pre-vote of term 4 within the lease of ${by}`,
    );
  });

  it('lease kept: a grant is judged by the requests that it may answer', () => {
    const { r1 } = watched(leaseKept);
    const vote = { ...GRANT, pre: false };
    reads(r1, BEAT);
    reads(r1, { ...ASKED, pre: false });
    expect(r1.on('sent', vote)).toBe('r1 gave r2.1 its vote of term 4 within the lease of r3.1');
    expect(r1.on('sent', { ...vote, to: 'r3.1' })).toBeNull();
    expect(r1.on('sent', { ...vote, term: 5 })).toBeNull();
    reads(r1, { ...ASKED, term: 6, ordered: true });
    expect(r1.on('sent', { ...GRANT, term: 6 })).toBeNull();
    reads(r1, ASKED, { leader: null });
    reads(r1, ASKED);
    expect(r1.on('sent', GRANT)).toBeNull();
    expect(r1.restarts().on('sent', vote)).toBeNull();
  });

  it('orders obeyed: of another term, by a leader, against another leader, or never given', () => {
    const { r1 } = watched(ordersObeyed);
    const campaigns = (): Finding => r1.becomes('candidate', 4, 'ordered');
    const obeys = (term: number, deadLeader: string | null, log: object = {}): Finding => {
      r1.on('stands');
      r1.on(
        'ordered',
        { type: 'campaign', term, deadLeader },
        { log: { term: 3, leader: 'r3.1', ...log } },
      );
      return campaigns();
    };
    expect([obeys(3, null), campaigns()]).toEqual([null, 'r1 obeys an order twice']);
    expect(obeys(2, null)).toBe('r1 obeys an order of term 2 in term 3');
    expect(obeys(4, null)).toBe('r1 obeys an order of term 4 in term 3');
    expect(obeys(3, null, { role: 'leader' })).toBe('r1 obeys an order while it leads');
    reads(r1.at(50), BEAT);
    r1.at(69);
    expect(obeys(3, 'r3.1')).toBeNull();
    expect(obeys(3, null)).toBe('r1 obeys an order against nobody and hears r3.1');
    r1.at(70);
    expect(obeys(3, null)).toBeNull();
    r1.on('stands');
    expect(campaigns()).toBe('r1 campaigns by an order that nobody gave');
  });
});
