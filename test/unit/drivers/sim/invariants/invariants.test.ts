/** The watch, and the invariants of logs on bad data. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Message } from '../../../../../src/core/raft/types.js';
import {
  ofLife,
  type Run,
  type Watched,
} from '../../../../../src/drivers/sim/invariants/invariant.js';
import { INVARIANTS } from '../../../../../src/drivers/sim/invariants/list.js';
import { Watch, type Violation } from '../../../../../src/drivers/sim/invariants/monitor.js';
import { acknowledgedMatches } from '../../../../../src/drivers/sim/invariants/acknowledged-matches.js';
import { appliedIsDurable } from '../../../../../src/drivers/sim/invariants/applied-is-durable.js';
import { committedImmutable } from '../../../../../src/drivers/sim/invariants/committed-immutable.js';
import { committedOnQuorum } from '../../../../../src/drivers/sim/invariants/committed-on-quorum.js';
import { durableAnswers } from '../../../../../src/drivers/sim/invariants/durable-answers.js';
import { laterTermFollowed } from '../../../../../src/drivers/sim/invariants/later-term-followed.js';
import { leaderAppendOnly } from '../../../../../src/drivers/sim/invariants/leader-append-only.js';
import { leaderCompleteness } from '../../../../../src/drivers/sim/invariants/leader-completeness.js';
import { logMatching } from '../../../../../src/drivers/sim/invariants/log-matching.js';
import { loggedAsAccepted } from '../../../../../src/drivers/sim/invariants/logged-as-accepted.js';
import { monotonic } from '../../../../../src/drivers/sim/invariants/monotonic.js';
import { ownTermCommits } from '../../../../../src/drivers/sim/invariants/own-term-commits.js';
import { stateMachineSafety } from '../../../../../src/drivers/sim/invariants/state-machine-safety.js';
import { termFence } from '../../../../../src/drivers/sim/invariants/term-fence.js';
import { transferFence } from '../../../../../src/drivers/sim/invariants/transfer-fence.js';
import {
  logOf,
  RUN,
  watched,
  type Finding,
  type MadeUp,
  type Some,
} from '../../../../support/sim/watched.js';

describe('sim: invariants: the watch', () => {
  it('the list has every invariant of the folder', () => {
    const folder = 'src/drivers/sim/invariants';
    const written = readdirSync(folder).flatMap(
      (file) =>
        /= of(?:Life|Run)\(\s*'(.*?)'/.exec(readFileSync(`${folder}/${file}`, 'utf8'))?.[1] ?? [],
    );
    expect(INVARIANTS.map(({ property }) => property).sort()).toEqual(written.sort());
  });

  it('reports the first finding of each property, in the order of the list', () => {
    const told: Violation[] = [];
    const watch = new Watch(RUN as Run, (violation) => told.push(violation), [
      ofLife('one', (_, say) => ({ elected: (term) => say(`term ${term}`) })),
      ofLife('two', (_, say) => ({ elected: () => say('nobody', null) })),
    ]);
    const node = { slot: 'r1', disk: { vote: null } } as Watched;
    for (const term of [1, 2]) {
      watch.started(node);
      watch.of(node).on.elected?.(term);
    }
    expect(told).toEqual([
      { property: 'one', slot: 'r1', text: 'term 1' },
      { property: 'two', slot: null, text: 'nobody' },
    ]);
  });
});

describe('sim: invariants: raft', () => {
  it('applied is durable: the disk lacks the entry, or holds the one that it replaced', () => {
    const r1 = watched(appliedIsDurable).r1.holds(logOf(1, 1));
    expect(r1.on('apply', { index: 2, term: 1 })).toBeNull();
    expect(r1.on('apply', { index: 3, term: 1 })).toBe(
      'r1.1 applied entry 3 of term 1, its disk ends at 2',
    );
    expect(r1.on('apply', { index: 2, term: 3 })).toBe(
      'r1.1 applied entry 2 of term 3, its disk has one of term 1',
    );
  });

  it('term fence: a proposal of an earlier leadership, or of none', () => {
    const { r1 } = watched(termFence);
    const accepted = (term: number): Finding => r1.on('propose', { term, refused: null });
    r1.becomes('leader', 3);
    expect(accepted(3)).toBeNull();
    r1.becomes('leader', 5);
    expect(accepted(3)).toBe('r1.1 accepted a proposal of term 3 and leads term 5');
    expect(r1.on('propose', { term: 3, refused: {} })).toBeNull();
    r1.becomes('follower', 5);
    expect(accepted(5)).toBe('r1.1 accepted a proposal of term 5 and does not lead');
  });

  it('logged as accepted: a batch is overtaken, or left from an earlier leadership', () => {
    const { r1, r2 } = watched(loggedAsAccepted);
    const logged = (by: MadeUp, term: number, count: number, follows: number): Finding => {
      const bytes = new Uint8Array(Uint32Array.of(16, 0, follows, 0).buffer);
      return by.on('logged', { kind: 'batch', term, count, bytes });
    };
    r1.becomes('leader', 3);
    r1.on('propose', { count: 2, first: 6, refused: null });
    r1.on('propose', { count: 1, first: 7, what: 'identity', refused: null });
    expect(logged(r1, 3, 2, 5)).toBeNull();
    // Writes of followers and entries of other terms do not count.
    expect([logged(r2, 3, 2, 5), logged(r1, 2, 9, 9)]).toEqual([null, null]);
    expect(logged(r1, 3, 1, 8)).toBe(
      'r1.1 logged 1 command after sequence 8 in term 3, but had accepted 1 command after sequence 7',
    );
    r1.on('propose', { count: 1, first: 9, refused: null });
    r1.becomes('leader', 4);
    expect(logged(r1, 4, 1, 8)).toBe(
      'r1.1 logged 1 command after sequence 8 in term 4, but had accepted nothing',
    );
  });

  it('leader append-only: a leader overwrites its log; a follower may', () => {
    const { r1, r2 } = watched(leaderAppendOnly);
    r1.becomes('leader', 1);
    expect([r1.on('appended', 6, 5), r2.on('appended', 3, 5)]).toEqual([null, null]);
    expect(r1.on('appended', 5, 5)).toBe('the leader r1 wrote from 5 on over a log that ends at 5');
    r1.becomes('follower', 2);
    expect(r1.on('appended', 5, 5)).toBeNull();
  });

  it('own term commits: a leader commits an entry of an earlier term; a follower may', () => {
    const { r1, r2 } = watched(ownTermCommits);
    r1.holds(logOf(1, 2, 4)).becomes('leader', 4);
    expect(r1.on('commit', { term: 4, index: 3 })).toBeNull();
    expect(r2.holds(logOf(1, 2)).on('commit', { term: 4, index: 2 })).toBeNull();
    expect(r1.on('commit', { term: 3, index: 2 })).toBeNull();
    expect(r1.on('commit', { term: 4, index: 2 })).toBe(
      'r1.1 leads term 4 and committed up to entry 2 of term 2',
    );
  });

  it('transfer fence: a proposal is accepted before the transfer is over or given up', () => {
    const { r1, r2 } = watched(transferFence);
    const text = 'r1.1 accepted a proposal while it transfers leadership to r2.1';
    const after = (state: 'started' | 'sent' | 'abandoned'): Finding => {
      r1.on('reported', { kind: 'transfer', state, to: 'r2.1' });
      return r1.on('propose', { refused: null });
    };
    expect([after('started'), after('sent'), after('abandoned')]).toEqual([text, text, null]);
    after('started');
    expect(r2.on('propose', { refused: null })).toBeNull();
    r1.becomes('follower', 4);
    expect(r1.on('propose', { refused: null })).toBeNull();
  });

  it('transfer fence: a transfer is not given up, or its target lacks entries', () => {
    const { r1, r2 } = watched(transferFence);
    expect(r1.at(90).on('stands')).toBeNull();
    r1.at(7).on('reported', { kind: 'transfer', state: 'started', to: 'r2.1' });
    r1.at(30).on('reported', { kind: 'transfer', state: 'sent', to: 'r2.1' });
    expect(r1.at(47).on('stands')).toBeNull();
    expect(r1.at(48).on('stands')).toBe(
      'r1.1 transfers leadership to r2.1 for 41 ticks, 40 at most',
    );
    const ordered = (term: number, log: number[]): Finding => {
      r2.holds({ ...logOf(...log), term });
      return r1.holds(logOf(1, 3)).on('sent', { type: 'timeoutNow', to: 'r2.1', term: 3 });
    };
    const lacks = 'r1.1 transfers leadership to r2.1, which lacks its entry 2';
    expect([ordered(3, [1, 3]), ordered(4, [1])]).toEqual([null, null]);
    expect([ordered(3, [1]), ordered(3, [1, 2])]).toEqual([lacks, lacks]);
    r1.becomes('follower', 4);
    expect(ordered(3, [1])).toBeNull();
  });

  it('acknowledged matches: a follower names an entry that its leader does not have', () => {
    const { r1, r2 } = watched(acknowledgedMatches);
    const other = { ...logOf(1, 1, 2, 2), term: 3 };
    const sent = (index: number, disk = other, accepted = true): Finding =>
      r2.holds(disk).on('sent', { type: 'appendReply', to: 'r1.1', term: 3, index, accepted });
    expect(sent(3)).toBeNull();
    r1.holds(logOf(1, 1, 3)).becomes('leader', 3);
    expect(sent(3)).toBe(
      'r2.1 acknowledged entry 3 and holds one of term 2, the leader r1.1 has one of term 3',
    );
    expect(sent(4)).toBe(
      'r2.1 acknowledged entry 4 and holds one of term 2, the leader r1.1 ends before it',
    );
    expect([sent(2), sent(3, other, false)]).toEqual([null, null]);
    expect(sent(3, { ...other, term: 4 })).toBeNull();
    expect(sent(3, { ...logOf(1, 1, 3), term: 3 })).toBeNull();
    r1.restarts();
    expect(sent(3)).toBeNull();
    r1.with({ isAlive: false }).becomes('leader', 3);
    expect(sent(3)).toBeNull();
  });

  it('later term followed: a member stays in its term after it read a later one', () => {
    const { r1, r2 } = watched(laterTermFollowed);
    const stands = (term: number, who = r1): Finding => who.on('stands', { log: { term } });
    const ends = { from: 'r2.1', to: 'r1.1' } as const;
    const vote = { ...ends, type: 'vote', lastIndex: 1, lastTerm: 1 } as const;
    const reads = (message: Message): Finding => {
      r1.restarts().on('reads', message, { log: { membership: { voters: ['r2.1'] } } });
      return stands(3);
    };
    const reply = (term: number): Message => ({ ...ends, type: 'heartbeatReply', term });
    expect([reads(reply(2)), reads(reply(3))]).toEqual([null, null]);
    expect(reads(reply(4))).toBe("r1 is in term 3 after r2.1's heartbeatReply of term 4");
    expect(reads({ ...vote, term: 5, pre: false, ordered: true })).toBe(
      "r1 is in term 3 after r2.1's vote of term 5",
    );
    expect(reads({ ...ends, type: 'voteReply', term: 4, pre: true, granted: false })).toBe(
      "r1 is in term 3 after r2.1's voteReply of term 4",
    );
    // What binds nobody, or may be disregarded within a lease.
    expect(reads({ ...ends, type: 'voteReply', term: 4, pre: true, granted: true })).toBeNull();
    expect(reads({ ...vote, term: 4, pre: true, ordered: true })).toBeNull();
    expect(reads({ ...vote, term: 4, pre: false, ordered: false })).toBeNull();
    // The latest of all counts, and only for the life that it reached.
    r1.on('reads', reply(9), { log: { membership: { voters: ['r2.1'] } } });
    r1.on('received', reply(8));
    expect(stands(8)).toBe("r1 is in term 8 after r2.1's heartbeatReply of term 9");
    expect([stands(9), stands(1, r2), stands(1, r1.restarts())]).toEqual([null, null, null]);
    r1.with({ peersWait: true });
    expect(reads(reply(4))).toBeNull();
  });

  it('log matching: the same index and term with other bytes, or after another term', () => {
    const { r1, r2 } = watched(logMatching);
    const entry = { index: 5, term: 2, kind: 'batch', count: 1, bytes: Uint8Array.of(7) } as const;
    const other = { ...entry, bytes: Uint8Array.of(8) };
    expect([r1.on('logged', entry, 1), r2.on('logged', entry, 1)]).toEqual([null, null]);
    expect(r2.on('logged', { ...other, term: 3 }, 1)).toBeNull();
    expect(r2.on('logged', other, 1)).toBe(
      'two logs hold an entry 5 of term 2 with different commands',
    );
    expect(r2.on('logged', entry, 2)).toBe(
      'two logs hold an entry 5 of term 2 after terms 1 and 2',
    );
  });

  it('leader completeness: a leader lacks an entry that an earlier term committed', () => {
    const { r1, r2 } = watched(leaderCompleteness);
    r1.on('committed', { index: 1, term: 1 }, 1);
    r1.on('committed', { index: 2, term: 1 }, 3);
    expect(r2.holds(logOf(1)).becomes('leader', 3)).toBeNull();
    expect(r2.holds(logOf(1, 1)).becomes('leader', 4)).toBeNull();
    expect(r2.holds(logOf()).becomes('leader', 3)).toBe(
      'the leader of term 3 lacks entry 1 of term 1: its log ends at 0',
    );
    expect(r2.holds(logOf(1, 2)).becomes('leader', 4)).toBe(
      'the leader of term 4 lacks entry 2 of term 1: it has 2',
    );
  });

  it('state machine safety: another hash at the same index', () => {
    const { r1, r2, r3 } = watched(stateMachineSafety);
    expect(r1.on('apply', { index: 3, hash: 5n })).toBeNull();
    expect(r2.on('apply', { index: 3, hash: 5n })).toBeNull();
    expect(r3.on('apply', { index: 3, hash: 6n })).toBe(
      'r1.1 and r3.1 differ in what they applied up to 3',
    );
  });

  it('committed immutable: another term is committed, or a committed entry replaced', () => {
    const { r1, r2 } = watched(committedImmutable);
    expect(r1.on('committed', { index: 4, term: 2 })).toBeNull();
    expect(r1.on('logged', { index: 4, term: 2 })).toBeNull();
    expect(r2.on('logged', { index: 4, term: 3 })).toBeNull();
    expect(r2.on('committed', { index: 4, term: 3 })).toBe(
      'entry 4 was committed with term 2 and with term 3',
    );
    expect(r1.restarts().on('logged', { index: 4, term: 3 })).toBe(
      'committed entry 4 of term 2 was replaced by one of term 3',
    );
  });

  it('committed on quorum: fewer than a majority of the voters hold the entry', () => {
    const committed = (term: number, voters: number): Finding => {
      const { r1, r2, r3 } = watched(committedOnQuorum, { voters });
      r2.holds(logOf(1, 1));
      r3.holds(logOf(1, 2));
      return r1.holds(logOf(1, 2)).on('committed', { index: 2, term });
    };
    expect(committed(2, 3)).toBeNull();
    expect(committed(1, 3)).toBe('entry 2 of term 1 was committed while 1 of 3 held it');
    expect(committed(2, 2)).toBe('entry 2 of term 2 was committed while 1 of 2 held it');
  });

  it('monotonic: term, vote, commit or applied goes back; a restart begins from the disk', () => {
    const stands = { life: 1, term: 2, vote: 'r1.1', commit: 5, applied: 4, lastIndex: 6 };
    const after = (change: Partial<typeof stands>, lostTerm = false): string | null => {
      const { r1 } = watched(monotonic);
      expect(r1.on('turned', { log: stands, applied: stands.applied })).toBeNull();
      const log = { ...stands, ...change };
      if (log.life > 1) r1.holds({ term: lostTerm ? 1 : 2 }).restarts();
      return r1.on('turned', { log, applied: log.applied });
    };
    expect(after({})).toBeNull();
    expect(after({ term: 1 })).toBe('r1 went from term 2 to 1');
    expect(after({ vote: 'r2.1' })).toBe('r1 voted for r1.1 and r2.1 in term 2');
    expect(after({ term: 3, vote: 'r2.1' })).toBeNull();
    expect(after({ commit: 4 })).toBe('r1 took commit 5 to 4');
    expect(after({ applied: 3 })).toBe('r1 took applied 4 to 3');
    expect(after({ applied: 6 })).toBe('r1 applied 6 beyond 5');
    expect(after({ commit: 7 })).toBe('r1 committed 7 of 6');
    expect(after({ life: 2, commit: 0, applied: 0 })).toBeNull();
    expect(after({ life: 2, term: 1, commit: 0, applied: 0 }, true)).toBeNull();
    expect(after({ life: 2, term: 0, commit: 0, applied: 0 }, true)).toBe(
      'r1 went from term 1 to 0',
    );
  });

  it('durable answers: a vote or an acknowledgement that the disk does not hold', () => {
    const { r2 } = watched(durableAnswers);
    const sent = (message: Message, held: Some<Watched['disk']>): Finding =>
      r2.holds(held).on('sent', message);
    const disk = { ...logOf(1, 1), term: 2, vote: 'r1.1', longest: 3 };
    const between = { from: 'r2.1', to: 'r1.1', term: 2 };
    const vote: Message = { ...between, type: 'voteReply', pre: false, granted: true };
    expect(sent(vote, disk)).toBeNull();
    expect(sent(vote, { ...disk, term: 3, vote: null })).toBeNull();
    expect(sent({ ...vote, pre: true, term: 3 }, { ...disk, vote: null })).toBeNull();
    expect(sent({ ...vote, granted: false }, { ...disk, vote: null })).toBeNull();
    const lacks = 'r2.1 told r1.1 of a vote that its disk lacks';
    expect(sent(vote, { ...disk, vote: 'r3.1' })).toBe(lacks);
    expect(sent(vote, { ...disk, term: 1 })).toBe('r2.1 told r1.1 of term 2, its disk is in 1');
    const beat: Message = { ...between, type: 'heartbeatReply' };
    const behind = { ...disk, term: 1 };
    expect(sent(beat, disk)).toBeNull();
    expect(sent(beat, behind)).toBe('r2.1 told r1.1 of term 2, its disk is in 1');
    const ask: Message = {
      ...between,
      type: 'vote',
      pre: false,
      ordered: false,
      lastIndex: 2,
      lastTerm: 1,
    };
    expect(sent({ ...ask, pre: true }, behind)).toBeNull();
    expect(sent(ask, { ...disk, vote: 'r2.1' })).toBeNull();
    expect(sent(ask, disk)).toBe('r2.1 asked r1.1 for a vote, its disk lacks its own');
    const reply = { ...between, type: 'appendReply', accepted: true, hintIndex: 0, hintTerm: 0 };
    expect(sent({ ...reply, index: 2 } as Message, disk)).toBeNull();
    expect(sent({ ...reply, index: 9, accepted: false } as Message, disk)).toBeNull();
    const cut = { ...disk, term: 3 };
    expect(sent({ ...reply, index: 3 } as Message, cut)).toBeNull();
    expect([3, 4].map((index) => sent({ ...reply, index } as Message, disk))).toEqual([
      'r2.1 acknowledged 3, its disk ends at 2',
      'r2.1 acknowledged 4, its disk ends at 2',
    ]);
    expect(sent({ ...reply, index: 4 } as Message, cut)).toBe(
      'r2.1 acknowledged 4, its disk ends at 2',
    );
    expect(sent({ ...reply, index: 3 } as Message, { ...disk, term: 3 })).toBeNull();
  });
});
