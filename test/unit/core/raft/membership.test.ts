/** Changes of membership, one voter at a time (dissertation, chapter 4). */
import { describe, expect, it } from 'vitest';
import { encodeMembership, founding, type Membership } from '../../../../src/base/membership.js';
import type { Raft } from '../../../../src/core/raft/raft.js';
import type { Entry } from '../../../../src/core/raft/types.js';
import { Network } from '../../../support/core/raft-network.js';
import {
  A,
  accepted,
  append,
  B,
  batchOf,
  C,
  entryAt,
  FIVE,
  flow,
  followerOf,
  heartbeatReply,
  journalOf,
  leaderOf,
  memberOf,
  rest,
  settledLeader,
  THREE,
  ticks,
  timeoutNow,
  vote,
  voteReply,
} from '../../../support/core/raft-node.js';

const D = 'r4.1';
const FOUR = [...THREE, D];
const LEARNING: Membership = { version: 1, voters: THREE, learners: [D] };
const WITHOUT_C: Membership = { version: 1, voters: [A, B], learners: [] };

function configAt(index: number, term: number, membership: Membership): Entry {
  return { index, term, kind: 'config', count: 0, bytes: encodeMembership(membership) };
}

/** A member whose journal ends with this membership. */
function knowing(membership: Membership, member = A): Raft {
  return memberOf({
    member,
    journal: { ...journalOf([1]), entries: [configAt(1, 1, membership)] },
  });
}

function want(raft: Raft, wanted: readonly string[]): boolean {
  return raft.change({ version: raft.membership.version, wanted });
}

function acknowledge(raft: Raft, ...members: string[]): void {
  rest(raft);
  for (const from of members) raft.step(accepted({ from, term: raft.term, index: raft.lastIndex }));
}

describe('membership: the leader', () => {
  it('refuses a change until an entry of its term is committed', () => {
    const raft = leaderOf();
    expect(want(raft, FOUR)).toBe(false);
    acknowledge(raft, B);
    expect(want(raft, FOUR)).toBe(true);
    expect(raft.membership).toEqual(LEARNING);
  });

  it('refuses a change until the one before is committed', () => {
    const raft = settledLeader({ members: FIVE });
    expect([want(raft, THREE), want(raft, THREE)]).toEqual([true, false]);
    expect(raft.membership.voters).toHaveLength(4);
    acknowledge(raft, B, C);
    expect(want(raft, THREE)).toBe(true);
    expect(raft.membership.voters).toEqual(THREE);
  });

  it('ignores an order for another version, and any order during a transfer', () => {
    const raft = settledLeader();
    expect(raft.change({ version: 1, wanted: FOUR })).toBe(false);
    raft.stepDown(B);
    expect(want(raft, FOUR)).toBe(false);
  });

  it('counts a learner neither for commits nor for its quorum', () => {
    const raft = settledLeader();
    want(raft, FOUR);
    acknowledge(raft, B);
    expect(raft.commit).toBe(2);
    raft.propose(raft.term, batchOf());
    acknowledge(raft, D);
    expect(raft.commit).toBe(2);
    for (let tick = 0; tick < 41; tick++) {
      raft.step(heartbeatReply({ from: D }));
      raft.tick(false);
    }
    expect(raft.role).toBe('follower');
  });

  it('sends a learner nothing until an entry of its term is committed', () => {
    const raft = knowing(LEARNING);
    raft.campaign({ term: 1, deadLeader: null });
    rest(raft);
    raft.step(voteReply({ term: 2 }));
    expect(flow(raft).sendNow.map(({ to }) => to)).toEqual([B, C]);
    acknowledge(raft, B);
    expect(flow(raft).sendNow).toContainEqual(expect.objectContaining({ type: 'append', to: D }));
  });

  it('promotes a learner once it has caught up, and counts it from the append on', () => {
    const raft = settledLeader();
    want(raft, FOUR);
    acknowledge(raft, B);
    raft.step(heartbeatReply({ from: D }));
    expect(want(raft, FOUR)).toBe(false);
    acknowledge(raft, D);
    expect(want(raft, FOUR)).toBe(true);
    acknowledge(raft, B);
    expect(raft.commit).toBe(2);
    acknowledge(raft, D);
    expect(raft.commit).toBe(3);
  });

  it('sends nothing to a removed member and ignores its replies', () => {
    const raft = settledLeader();
    want(raft, [A, B]);
    expect(flow(raft).sendNow.map(({ to }) => to)).toEqual([B]);
    acknowledge(raft, C);
    raft.step(heartbeatReply({ from: C, term: 9 }));
    expect([raft.commit, raft.role]).toEqual([1, 'leader']);
  });

  it('keeps a voter without which it would hear no majority', () => {
    const raft = leaderOf();
    acknowledge(raft, B);
    expect([want(raft, [A, C]), want(raft, [A, B])]).toEqual([false, true]);
  });

  it('drops a learner that is not wanted any more', () => {
    const raft = settledLeader();
    want(raft, FOUR);
    acknowledge(raft, B);
    want(raft, THREE);
    expect(raft.membership).toEqual({ version: 2, voters: THREE, learners: [] });
  });
});

describe('membership: other members', () => {
  it('a change is in force once appended, and is undone by a truncation', () => {
    const raft = followerOf();
    raft.step(append({ entries: [configAt(1, 1, WITHOUT_C), entryAt(2, 1)] }));
    expect([raft.membership, raft.commit, raft.lastIndex]).toEqual([WITHOUT_C, 0, 2]);
    raft.step(append({ from: C, term: 2, entries: [entryAt(1, 2)] }));
    expect(raft.membership).toEqual(founding(THREE));
  });

  it.each([WITHOUT_C, undefined])(
    'a chunk replaces the membership of the log: %j',
    (membership) => {
      const raft = knowing(LEARNING);
      const chunk = { index: 9, term: 2, hash: 0n, membership, after: 0, commands: batchOf() };
      raft.step({ type: 'install', round: 0, from: B, to: A, term: 2, chunk });
      expect(raft.membership).toEqual(membership ?? founding(THREE));
      expect(raft.ready().persist!.cuts![0]!.membership).toEqual(membership);
    },
  );

  it('a restart takes the membership of the last cut', () => {
    const applied = [{ index: 5, term: 1, hash: 0n, membership: WITHOUT_C, commands: [] }];
    const journal = { term: 1, vote: null, baseIndex: 5, baseTerm: 1, applied, entries: [] };
    expect(memberOf({ journal }).membership).toEqual(WITHOUT_C);
  });

  it('a learner never campaigns, but votes if it is asked', () => {
    const raft = knowing(LEARNING, D);
    ticks(raft, 100);
    raft.step(timeoutNow({ to: D }));
    expect(raft.campaign({ term: 1, deadLeader: null })).toBe(false);
    expect([raft.role, raft.term]).toEqual(['follower', 1]);
    raft.step(vote({ to: D, term: 2, lastIndex: 2, lastTerm: 1 }));
    expect(raft.vote).toBe(B);
  });

  it('votes of a learner and of a removed member elect nobody', () => {
    const raft = knowing({ ...WITHOUT_C, learners: [D] });
    raft.campaign({ term: 1, deadLeader: null });
    rest(raft);
    for (const from of [C, D]) raft.step(voteReply({ from, term: 2 }));
    expect(raft.role).toBe('candidate');
    raft.step(voteReply({ from: B, term: 2 }));
    expect(raft.role).toBe('leader');
  });

  it('a candidate that joined by an entry which is missing here gets the vote', () => {
    const raft = memberOf({ journal: journalOf([1]) });
    raft.step(vote({ from: D, term: 2, lastIndex: 3, lastTerm: 1 }));
    expect(raft.vote).toBe(D);
  });
});

describe('membership: a cluster', () => {
  it('a removed member campaigns for ever and deposes nobody, even without pre-vote', () => {
    const network = new Network({ members: THREE, raft: { preVote: false, checkQuorum: false } });
    network.elect(A);
    want(network.raft(A), [A, B]);
    network.tick(300);
    expect(network.raft(C).term).toBeGreaterThan(5);
    expect([network.leaders(), network.raft(A).term]).toEqual([[A], 1]);
  });

  it('a leader that has to leave hands over, down to a single voter', () => {
    const network = new Network({ members: THREE });
    network.elect(A);
    network.until(() => {
      for (const leader of network.leaders()) want(network.raft(leader), [C]);
      return network.raft(C).membership.voters.length === 1;
    });
    network.propose(C);
    network.tick(100);
    expect(network.leaders()).toEqual([C]);
    expect(network.raft(C).commit).toBe(network.raft(C).lastIndex);
  });
});
