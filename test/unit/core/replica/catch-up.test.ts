/** Members that were away for longer than the logs last, and members that start from a cut. */
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { createPrng } from '../../../../src/base/prng.js';
import type { Message, RaftJournal } from '../../../../src/core/raft/types.js';
import { Replica } from '../../../../src/core/replica/replica.js';
import { EventQueue } from '../../../../src/drivers/sim/event-queue.js';
import { createDisk } from '../../../support/sim/disk.js';
import { Stage, synthetic, type StageMember } from '../../../support/core/replica-cluster.js';

const hasher = await loadHasher();

/** A log keeps eight applied entries, and a chunk is about ten messages long. */
const SHORT = {
  keptEntriesMax: 8,
  cutBytes: 1_000,
  inflightBytesMax: 1_000,
  batchCountMax: 3,
  logEntriesMax: 100,
};

type Installs = Extract<Message, { type: 'install' }>;

function chunksTo({ member }: StageMember, stage: Stage): NonNullable<Installs['chunk']>[] {
  return stage.members.flatMap(({ sent }) =>
    sent.flatMap((message) =>
      message.type === 'install' && message.to === member && message.chunk !== null
        ? [message.chunk]
        : [],
    ),
  );
}

/** A member that does not serve is cut off once the leader's store holds `after`. */
function awayAt(stage: Stage, after: number): StageMember {
  let away: StageMember | undefined;
  stage.beforeAdvance = ({ host: { replica } }) => {
    if (away !== undefined || !replica.serving || replica.store.lastSeq < after) return;
    away = stage.members.find(({ host }) => !host.replica.serving)!;
    stage.isolate(away.member);
  };
  stage.until(() => away !== undefined);
  return away!;
}

function othersAreDone(stage: Stage, away: StageMember): boolean {
  const { last } = stage.origin.stream;
  return stage.members.every((each) => each === away || each.host.replica.store.lastSeq === last);
}

function expectEqual(stage: Stage): void {
  const copies = stage.members.map(({ host: { replica } }) => ({
    state: replica.store.state(),
    gaps: replica.store.gaps().ranges(),
    identity: replica.store.identity,
    blocks: replica.store.blockDigests(),
    applied: [replica.applied, replica.runningHash],
  }));
  for (const copy of copies) expect(copy).toEqual(copies[0]);
}

describe('replica: catch-up', () => {
  it('one member is away -> the others compact their logs and continue; it returns by chunks', () => {
    const stage = new Stage(synthetic(1_500, [{ after: 700, count: 50 }]), { limits: SHORT });
    const away = awayAt(stage, 20);
    stage.until(() => othersAreDone(stage, away));
    for (const { host } of stage.members) {
      if (host !== away.host) expect(host.replica.log.entry(300)).toBeUndefined();
    }
    stage.cut.clear();
    stage.until(() => away.host.replica.store.lastSeq === stage.origin.stream.last);
    stage.until(() => new Set(stage.members.map(({ host }) => host.replica.applied)).size === 1);
    expectEqual(stage);
    const chunks = chunksTo(away, stage);
    expect(chunks.length).toBeGreaterThan(20);
    expect(Math.max(...chunks.map(({ commands }) => commands.bytes.length))).toBeLessThan(2_000);
  });

  it('all that it lacks is a gap -> one chunk of one command', () => {
    const stage = new Stage(synthetic(21, [{ after: 20, count: 600 }]), { limits: SHORT });
    const away = awayAt(stage, 20);
    const before = away.host.replica.store.lastSeq;
    stage.until(() => othersAreDone(stage, away));
    stage.cut.clear();
    stage.until(() => away.host.replica.store.lastSeq === stage.origin.stream.last);
    const [first] = chunksTo(away, stage);
    expect(first!.after).toBe(before);
    expect(first!.commands.count).toBeLessThan(12);
  });

  it('messages keep coming -> it reaches the leader while they do', () => {
    const stage = new Stage({ ...synthetic(3_000), rate: 1_000 }, { limits: SHORT });
    const away = awayAt(stage, 20);
    const lastOf = ({ host }: StageMember): number => host.replica.store.lastSeq;
    stage.until(() => lastOf(stage.serving!) > 1_500);
    expect(lastOf(away)).toBeLessThan(100);
    stage.cut.clear();
    stage.until(() => lastOf(away) === lastOf(stage.serving!));
    expect(lastOf(away)).toBeLessThan(stage.origin.stream.last);
    expect(chunksTo(away, stage).length).toBeGreaterThan(20);
  });

  it('the leader ends in the middle of a catch-up -> the next leader continues it', () => {
    const stage = new Stage(synthetic(1_500), { replicas: 5, limits: SHORT });
    const away = awayAt(stage, 20);
    stage.until(() => othersAreDone(stage, away));
    const first = stage.serving!;
    // Each tick delivers everything, so the end has to come between two chunks.
    stage.beforeAdvance = () => {
      if (chunksTo(away, stage).length < 5) return;
      first.alive = false;
      stage.beforeAdvance = () => undefined;
    };
    stage.cut.clear();
    stage.until(() => away.host.replica.store.lastSeq === stage.origin.stream.last);
    expect(first.alive).toBe(false);
    const chunks = chunksTo(away, stage);
    const began = chunks.filter(({ after }) => after === chunks[0]!.after);
    expect(began.length).toBeLessThan(chunks.length / 2);
  });
});

describe('replica: start from a cut', () => {
  /** The journal that a member's writes leave. */
  function journalOf({ writes }: StageMember): RaftJournal {
    const eventQueue = new EventQueue();
    const disk = createDisk(eventQueue);
    for (const write of writes) disk.write(write, eventQueue.nowUs, () => undefined);
    disk.flush();
    eventQueue.runUntil(1e9);
    disk.crash();
    return disk.recover()!;
  }

  function started(member: StageMember, journal: RaftJournal): Replica {
    return new Replica({
      member: member.member,
      members: ['r1.1', 'r2.1', 'r3.1'],
      prng: createPrng(1),
      hasher,
      skip: 'entries',
      timeScale: 1,
      timers: true,
      journal,
      allocate: (size) => new Uint8Array(size),
    });
  }

  it('messages, gaps, identity, hash and applied index are those of the cut', () => {
    const stage = new Stage(synthetic(200, [{ after: 50, count: 9 }]), { limits: SHORT });
    const away = awayAt(stage, 20);
    stage.until(() => othersAreDone(stage, away));
    stage.cut.clear();
    stage.until(() => away.host.replica.store.lastSeq === stage.origin.stream.last);
    for (const member of stage.members) {
      const journal = journalOf(member);
      const replica = started(member, journal);
      const cut = member.events.find(
        (event) => event.kind === 'apply' && event.index === journal.baseIndex,
      );
      const { applied, runningHash: hash, store, stored } = replica;
      expect(cut).toMatchObject({ index: applied, hash, last: store.lastSeq });
      expect([store.identity, stored]).toEqual([
        member.host.replica.store.identity,
        store.messages,
      ]);
      expect(store.lastSeq).toBeGreaterThan(59);
      const gap = { first: 51, last: 59 };
      expect(store.gaps().ranges()).toEqual([gap]);
    }
  });

  it('a journal with a base and without the state up to it -> an assumption is broken', () => {
    const journal = { term: 3, vote: null, baseIndex: 5, baseTerm: 2, entries: [] };
    const stage = new Stage(synthetic(1));
    expect(() => started(stage.members[0]!, journal)).toThrow(
      'the journal holds the applied state',
    );
  });
});
