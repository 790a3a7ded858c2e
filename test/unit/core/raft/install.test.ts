/** Chunks of a leader's store for a follower whose next entry is compacted: raft, section 7. */
import { describe, expect, it } from 'vitest';
import { HEARTBEAT_TICKS, INFLIGHT_BYTES_MAX } from '../../../../src/base/limits.js';
import type { Raft } from '../../../../src/core/raft/raft.js';
import type {
  Chunk,
  InstallReply,
  InstallRequest,
  StateMachine,
} from '../../../../src/core/raft/types.js';
import {
  A,
  accepted,
  append,
  B,
  batchOf,
  C,
  entriesOf,
  entryAt,
  flow,
  followerOf,
  heartbeat,
  heartbeatReply,
  leaderOf,
  refused,
  rest,
  said,
} from '../../../support/core/raft-node.js';

const ADDRESS = { from: B, to: A, term: 1 };

function install(chunk: Chunk | null, term = 1, round = 0): InstallRequest {
  return { type: 'install', ...ADDRESS, term, round, chunk };
}

function installReply(given: Partial<InstallReply>): InstallReply {
  return { type: 'installReply', ...ADDRESS, round: 0, index: 0, position: 0, ...given };
}

function chunkOf(index: number, term: number, after: number): Chunk {
  return { index, term, hash: BigInt(index), after, commands: batchOf(8) };
}

/** Applies as a replica does, one position an entry. */
class Machine implements StateMachine {
  position = 0;
  readonly asked: (readonly number[])[] = [];
  chunk: Chunk | null = null;

  chunkAfter(index: number, position: number, bytes: number): Chunk | null {
    this.asked.push([index, position, bytes]);
    return this.chunk;
  }
}

/** A follower with three durable entries of term 1, of which it applied two. */
function follower(): { raft: Raft; machine: Machine } {
  const machine = new Machine();
  const raft = followerOf({ machine });
  raft.step(append({ entries: entriesOf(1, 1, 1), commit: 2 }));
  rest(raft);
  machine.position = 2;
  raft.appliedTo(2);
  return { raft, machine };
}

describe('raft: install: the follower', () => {
  it('asked for its position -> its last applied entry and the position of its store', () => {
    const { raft } = follower();
    raft.step(install(null));
    expect(flow(raft).sendAfterPersist).toEqual([said(installReply({ index: 2, position: 2 }))]);
  });

  it('a chunk that continues its store -> written in one record, applied, then acknowledged', () => {
    const { raft, machine } = follower();
    raft.step(install(chunkOf(9, 1, 2)));
    const { persist, sendNow, sendAfterPersist } = raft.ready();
    const { index, term, hash, commands } = chunkOf(9, 1, 2);
    expect(persist).toMatchObject({
      cuts: [{ index, term, hash, from: 2, commands }],
      entries: [],
    });
    expect([sendNow, sendAfterPersist, raft.chunk]).toEqual([[], [], null]);
    raft.persisted(persist!.ticket);
    expect(raft.chunk).toEqual(chunkOf(9, 1, 2));
    machine.position = 20;
    raft.appliedTo(9);
    expect(flow(raft).sendAfterPersist).toEqual([said(installReply({ index: 9, position: 20 }))]);
    expect([raft.chunk, raft.commit, raft.lastIndex, raft.termAt(9)]).toEqual([null, 9, 9, 1]);
  });

  it('entries after the chunk, before it is durable -> queued after it', () => {
    const { raft } = follower();
    raft.step(install(chunkOf(9, 1, 2)));
    const first = raft.ready().persist!;
    raft.step(append({ prevIndex: 9, prevTerm: 1, commit: 10, entries: [entryAt(10, 1)] }));
    const second = raft.ready();
    expect(second.persist!.entries).toEqual([entryAt(10, 1)]);
    expect([raft.durableIndex, raft.chunk]).toEqual([2, null]);
    raft.persisted(first.ticket);
    expect([raft.durableIndex, raft.chunk?.index]).toEqual([9, 9]);
    raft.persisted(second.persist!.ticket);
    raft.appliedTo(9);
    expect([raft.durableIndex, raft.commit, raft.entry(10)]).toEqual([10, 10, entryAt(10, 1)]);
  });

  /** What comes, against a store at entry 2 and position 2 -> no write, and where it stands. */
  it.each([
    ['it came before: a late chunk', chunkOf(2, 1, 0)],
    ['it begins before the store ends', chunkOf(9, 1, 1)],
    ['it begins after the store ends', chunkOf(9, 1, 3)],
  ])('%s -> nothing is taken', (_, chunk) => {
    const { raft } = follower();
    raft.step(install(chunk));
    const { persists, sendAfterPersist } = flow(raft);
    expect([persists, raft.lastIndex, raft.commit]).toEqual([[], 3, 2]);
    expect(sendAfterPersist).toEqual([said(installReply({ index: 2, position: 2 }))]);
  });

  it('a chunk of an earlier term -> only the present term is the answer', () => {
    const { raft } = follower();
    raft.step(heartbeat({ from: C, term: 3 }));
    rest(raft);
    raft.step(install(chunkOf(9, 1, 2)));
    const { persists, sendNow } = flow(raft);
    expect([persists, sendNow]).toEqual([[], [said(heartbeatReply({ term: 3 }))]]);
  });

  it('the cut is the last entry of its log -> no chunk is needed, the log is committed', () => {
    const { raft } = follower();
    raft.step(install(chunkOf(3, 1, 2)));
    const { persists, sendAfterPersist } = flow(raft);
    expect([persists, raft.commit, raft.entry(3)]).toEqual([[], 3, entryAt(3, 1)]);
    expect(sendAfterPersist).toEqual([said(accepted({ index: 3 }))]);
  });

  it('its entry at the cut is of another term -> the whole tail goes', () => {
    const { raft } = follower();
    raft.step(append({ prevIndex: 3, prevTerm: 1, commit: 2, entries: [entryAt(4, 1)] }));
    rest(raft);
    raft.step(install(chunkOf(3, 2, 2), 2));
    rest(raft);
    expect([raft.lastIndex, raft.termAt(3), raft.entry(4)]).toEqual([3, 2, undefined]);
  });

  it('another chunk while one is written -> not taken, and not answered', () => {
    const { raft } = follower();
    raft.step(install(chunkOf(9, 1, 2)));
    const { persist } = raft.ready();
    raft.step(install(chunkOf(12, 1, 2)));
    raft.step(install(null));
    expect(raft.hasReady()).toBe(false);
    raft.persisted(persist!.ticket);
    expect(raft.chunk?.index).toBe(9);
  });

  it('the write of a chunk fails -> it is never applied nor acknowledged', () => {
    const { raft } = follower();
    raft.step(install(chunkOf(9, 1, 2)));
    const { persist } = raft.ready();
    raft.persistFailed(persist!.ticket);
    const { sendNow, sendAfterPersist } = flow(raft);
    expect([raft.chunk, sendNow, sendAfterPersist]).toEqual([null, [], []]);
  });
});

describe('raft: install: the leader', () => {
  /** Leads term 5 from a journal that ends at 6; entries up to 5 are compacted. */
  function leader(): { raft: Raft; machine: Machine } {
    const machine = new Machine();
    machine.chunk = chunkOf(5, 3, 1);
    const journal = { term: 4, vote: null, baseIndex: 5, baseTerm: 3, entries: [entryAt(6, 4)] };
    const raft = leaderOf({ journal, machine });
    raft.step(refused({ term: 5, index: 6, hintIndex: 2, hintTerm: 1 }));
    return { raft, machine };
  }

  const toB = (raft: Raft): unknown[] =>
    flow(raft).sendNow.filter(({ to, type }) => to === B && type !== 'heartbeat');

  it('the next entry is compacted -> asks, sends a chunk from there, then appends', () => {
    const { raft, machine } = leader();
    expect(toB(raft)).toEqual([said(install(null, 5))]);
    raft.step(installReply({ term: 5, index: 2, position: 1 }));

    const entries = [raft.entry(6)!, raft.entry(7)!];
    const next = append({ term: 5, prevIndex: 5, prevTerm: 3, commit: 5, entries });
    expect(toB(raft)).toEqual([said(install(machine.chunk, 5, 1)), said(next)]);
    expect(machine.asked).toEqual([[2, 1, 0]]);
  });

  it('only the last compacted entry is missing -> asks where the follower stands', () => {
    const raft = leaderOf({
      journal: { term: 4, vote: null, baseIndex: 5, baseTerm: 3, entries: [] },
    });
    raft.step(refused({ term: 5, index: 5, hintIndex: 4, hintTerm: 3 }));
    expect(toB(raft)).toEqual([said(install(null, 5))]);
  });

  it('the applied index of a follower commits nothing: only appended entries count', () => {
    const { raft } = leader();
    raft.step(installReply({ term: 5, index: 5, position: 9 }));
    expect(raft.commit).toBe(5);
    raft.step(accepted({ term: 5, index: 7 }));
    expect(raft.commit).toBe(7);
  });

  it('a chunk is not answered -> after the next heartbeat it asks, and sends no chunk twice', () => {
    const { raft, machine } = leader();
    machine.chunk = chunkOf(4, 3, 1);
    rest(raft);
    const stale = installReply({ term: 5, index: 2, position: 1 });
    raft.step(stale);
    rest(raft);
    raft.step(stale);
    for (let tick = 0; tick < HEARTBEAT_TICKS; tick++) raft.tick(false);
    expect(toB(raft)).toEqual([]);
    raft.step(heartbeatReply({ term: 5 }));
    expect(toB(raft)).toEqual([said(install(null, 5, 1))]);
    // The answer to that question shows that the chunk was lost.
    raft.step({ ...stale, round: 1 });
    expect(toB(raft)).toEqual([said(install(machine.chunk, 5, 2))]);
  });

  it('each chunk may be twice as large as the last, up to the window', () => {
    const { raft, machine } = leader();
    machine.chunk = { ...chunkOf(4, 3, 1), commands: batchOf(INFLIGHT_BYTES_MAX / 8) };
    for (let round = 0; round < 5; round++) {
      raft.step(installReply({ term: 5, round, index: 2, position: 1 }));
      rest(raft);
    }
    expect(machine.asked.map(([, , bytes]) => bytes! / INFLIGHT_BYTES_MAX)).toEqual([
      0, 0.25, 0.5, 1, 1,
    ]);
  });

  it('it has not applied more than the follower -> sends no chunk, and asks again later', () => {
    const { raft, machine } = leader();
    rest(raft);
    machine.chunk = null;
    raft.step(installReply({ term: 5, index: 2, position: 1 }));
    expect(toB(raft)).toEqual([]);
    raft.step(heartbeatReply({ term: 5 }));
    expect(toB(raft)).toEqual([said(install(null, 5))]);
  });
});
