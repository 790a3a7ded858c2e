/** The host's loop by hand: one follower whose clock, disk and queues a test moves. */
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../../src/base/hasher.js';
import { ELECTION_TICKS_MAX, TICK_MS, TURN_MESSAGES_MAX } from '../../../../src/base/limits.js';
import { createPrng } from '../../../../src/base/prng.js';
import type { Message } from '../../../../src/core/raft/types.js';
import { ReplicaHost, type Inbox } from '../../../../src/core/replica/host.js';
import { accepted, append, entryAt, heartbeat, said } from '../../../support/core/raft-node.js';

const hasher = await loadHasher();

/** Member r1.1 of three on a disk that completes writes when the test says so. */
class Bench implements Inbox {
  now = 0;
  readonly peers: Message[] = [];
  readonly sent: Message[] = [];
  readonly tickets: number[] = [];
  readonly host: ReplicaHost;

  constructor() {
    this.host = new ReplicaHost(
      {
        member: 'r1.1',
        members: ['r1.1', 'r2.1', 'r3.1'],
        prng: createPrng(1),
        hasher,
        skip: 'range',
        timeScale: 0.05,
        timers: true,
        allocate: (size) => new Uint8Array(size),
      },
      {
        now: () => this.now,
        persist: ({ ticket }) => this.tickets.push(ticket),
        send: (message) => this.sent.push(message),
        origin: () => undefined,
        report: () => undefined,
        recover: () => null,
        beforeAdvance: () => undefined,
      },
    );
  }

  order(): undefined {
    return undefined;
  }

  frame(): undefined {
    return undefined;
  }

  peer(): Message | undefined {
    return this.peers.shift();
  }

  peersWait(): boolean {
    return this.peers.length > 0;
  }

  turn(...messages: Message[]): boolean {
    this.peers.push(...messages);
    return this.host.turn(this);
  }

  /** The one write that was issued since the last call. */
  issued(): number {
    expect(this.tickets).toHaveLength(1);
    return this.tickets.pop()!;
  }
}

describe('host', () => {
  it('a write fails, the next one completes -> nothing that waited for either is sent', () => {
    const bench = new Bench();
    bench.turn(heartbeat({}));
    bench.host.completed(bench.issued());
    bench.turn(append({ entries: [entryAt(1, 1)] }));
    const first = bench.issued();
    bench.turn(append({ prevIndex: 1, prevTerm: 1, entries: [entryAt(2, 1)] }));
    const second = bench.issued();
    bench.sent.length = 0;
    bench.host.completed(first, { code: 'writeFailed', message: 'no space left' });
    bench.host.completed(second);
    bench.turn();
    expect(bench.sent).toEqual([]);
    expect(bench.host.replica.failed).toMatchObject({ message: 'no space left' });
  });

  it('both writes complete -> both are acknowledged, each after its own', () => {
    const bench = new Bench();
    bench.turn(heartbeat({}));
    bench.host.completed(bench.issued());
    bench.turn(append({ entries: [entryAt(1, 1)] }));
    bench.sent.length = 0;
    bench.host.completed(bench.issued());
    bench.turn();
    expect(bench.sent).toEqual([said(accepted({ index: 1 }))]);
  });

  it('an election time-out is due while a heartbeat lies unread -> no campaign', () => {
    const bench = new Bench();
    bench.turn(heartbeat({}));
    bench.host.completed(bench.issued());
    for (let tick = 1; tick < ELECTION_TICKS_MAX; tick++) {
      bench.now += TICK_MS;
      bench.turn(...Array.from({ length: TURN_MESSAGES_MAX + 1 }, () => heartbeat({ to: 'x.1' })));
      bench.peers.length = 0;
    }
    const misdirected = Array.from({ length: TURN_MESSAGES_MAX }, () => heartbeat({ to: 'x.1' }));
    bench.now += TICK_MS;
    bench.turn(...misdirected, heartbeat({}));
    expect(bench.sent.filter(({ type }) => type === 'vote')).toEqual([]);
    expect(bench.host.replica.log.role).toBe('follower');
    bench.turn();
    bench.now += TICK_MS;
    bench.turn();
    expect(bench.host.replica.log.role).toBe('follower');
  });

  it('turns that come more often than ticks -> as many ticks as time has passed', () => {
    const bench = new Bench();
    for (let turn = 0; turn < 100; turn++) {
      bench.now += TICK_MS * 0.9;
      bench.turn(heartbeat({}));
    }
    expect(bench.host.replica.ticks).toBe(90);
  });
});

describe('host: writes under way', () => {
  it('the first of two writes completes -> only its entries are acknowledged', () => {
    const bench = new Bench();
    bench.turn(append({ entries: [entryAt(1, 1)] }));
    const first = bench.issued();
    bench.turn(append({ prevIndex: 1, prevTerm: 1, entries: [entryAt(2, 1)] }));
    bench.host.completed(first);
    bench.turn();
    expect(bench.sent).toEqual([said(accepted({ index: 1 }))]);
  });

  it('an append comes again during its write -> not acknowledged yet', () => {
    const bench = new Bench();
    bench.turn(append({ entries: [entryAt(1, 1)] }));
    bench.turn(append({ entries: [entryAt(1, 1)] }));
    expect(bench.sent).toEqual([]);
  });
});
