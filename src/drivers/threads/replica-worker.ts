/**
 * A replica's thread: wires ports to the host loop and answers the control plane. It knows neither
 * the scenario nor the verdict. It reports to the main thread once a turn.
 */
import { threadId, type MessagePort } from 'node:worker_threads';
import { LockstepError, type Reply } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotOf, type Member } from '../../base/member.js';
import { createPrng } from '../../base/prng.js';
import type { OriginFrame } from '../../core/mirror/types.js';
import type { ChangeOrder, Message, RaftJournal } from '../../core/raft/types.js';
import { ReplicaHost, type Inbox } from '../../core/replica/host.js';
import type { HostIo, Input } from '../../core/replica/types.js';
import type { Arm } from '../../run/faults/state-triggers.js';
import { copyReport } from '../../run/check/copy.js';
import { SharedConditions } from './conditions.js';
import { Edge } from './link-faults.js';
import { HostClock } from './host-clock.js';
import { HostFaults } from './host-faults.js';
import { Link } from './links.js';
import { MemberJournal } from './member-journal.js';
import type { PeerPort } from './mesh.js';
import type { FaultOrder, ReplicaControl, ReplicaStart } from './protocol.js';
import { answer } from './reply.js';
import { Reporter } from './reporter.js';
import { SegmentTable } from './segments.js';
import { AppliedEntries } from '../../run/check/applied-entries.js';
import { DurabilityRecord } from '../../run/check/durability.js';
import { MirrorRules } from '../../run/check/mirror-rules.js';

export class ReplicaWorker implements ReplicaControl {
  readonly #hasher: Hasher;
  readonly #file: string;
  #running: RunningReplica | null = null;

  /** @param file  the compiled file that this worker was started from */
  constructor(hasher: Hasher, file: string) {
    this.#hasher = hasher;
    this.#file = file;
  }

  start(start: ReplicaStart): Reply<{ threadId: number; file: string }> {
    return answer(() => {
      this.#running = new RunningReplica(start, this.#hasher);
      return { threadId, file: this.#file };
    });
  }

  probe(): Reply<null> {
    return answer(() => this.#replica.probe());
  }

  campaign(order: { term: number; deadLeader: Member | null }): Reply<null> {
    return answer(() => this.#replica.order({ type: 'campaign', ...order }));
  }

  releaseTimer(): Reply<null> {
    return answer(() => this.#replica.releaseTimer());
  }

  change(order: ChangeOrder): Reply<null> {
    return answer(() => this.#replica.order({ type: 'change', ...order }));
  }

  connect(peer: PeerPort): Reply<null> {
    return answer(() => this.#replica.connect(peer));
  }

  arm(arm: Arm): Reply<null> {
    return answer(() => {
      this.#replica.faults.arms.add(arm);
      return null;
    });
  }

  inject(order: FaultOrder): Reply<null> {
    return answer(() => this.#replica.faults.inject(order));
  }

  status(): ReturnType<ReplicaControl['status']> {
    return answer(() => this.#replica.host.replica.status());
  }

  report(): ReturnType<ReplicaControl['report']> {
    return answer(() => copyReport(this.#replica.host.replica.store));
  }

  records(range: { first: number; last: number }): ReturnType<ReplicaControl['records']> {
    return answer(() => this.#replica.host.replica.store.partDigests(range));
  }

  lastSeen(): ReturnType<ReplicaControl['lastSeen']> {
    return answer(() => [...this.#replica.faults.arms.lastSeen()]);
  }

  halt(): Reply<null> {
    return answer(() => this.#replica.halt());
  }

  get #replica(): RunningReplica {
    if (this.#running !== null) return this.#running;
    throw new LockstepError('harness', 'the replica was not started');
  }
}

/** More segments than the journal of one life can have. */
const SEGMENTS_MAX = 1_000_000;

/** A link out of this thread, and the edge that applies its faults. */
interface Exit {
  readonly link: Link;
  readonly edge: Edge;
}

class RunningReplica {
  readonly host: ReplicaHost;
  readonly faults: HostFaults;
  readonly #reporter: Reporter;
  readonly #peers = new Map<Member, Exit>();
  readonly #origin: Exit;
  readonly #edgeTo: (to: number) => Edge;
  readonly #inbox: PortInbox;
  readonly #journal: MemberJournal;
  readonly #table = new SegmentTable();
  readonly #durability: DurabilityRecord;
  /** Null after a difference: every later entry would differ too. */
  #applied: AppliedEntries | null;
  readonly #rules: MirrorRules;
  readonly #start: ReplicaStart;
  readonly #clock: HostClock;
  #ticker: NodeJS.Timeout;
  #again: NodeJS.Immediate | null = null;

  constructor(start: ReplicaStart, hasher: Hasher) {
    const { members, member } = start;
    const conditions = new SharedConditions(REPLICAS_MAX, start.conditions);
    this.#start = start;
    this.#durability = new DurabilityRecord(start.durability);
    this.#applied = new AppliedEntries(start.applied, start.slot);
    const prng = createPrng(start.seed).fork(start.slot);
    const from = positionOf(start.slot);
    this.#clock = new HostClock(conditions, from);
    this.#edgeTo = (to) => new Edge(conditions, { from, to }, prng.fork(`edge ${to}`));
    this.#origin = { link: this.#linkOf(start.origin), edge: this.#edgeTo(REPLICAS_MAX) };
    this.#inbox = new PortInbox(this.#origin.link);
    this.#inbox.holdsTimer = start.holdsTimer;
    for (const peer of start.peers) this.connect(peer);
    this.#reporter = new Reporter(start.reports);
    this.#rules = new MirrorRules(
      (property, text) => this.#reporter.violation(property, `${start.slot} ${text}`),
      start.limits.batchCountMax,
    );
    this.faults = new HostFaults({
      start,
      conditions,
      reporter: this.#reporter,
      onInput: (input) => this.#rules.ordered(input),
      host: () => this.host,
      journal: () => this.#journal,
      injectAtOrigin: (at) => {
        this.#origin.link.sendFault(at);
      },
    });
    this.#journal = new MemberJournal({
      place: start.journal,
      hasher,
      slowMs: () => conditions.diskSlowMs(from),
      delayed: () => {
        conditions.diskHit(from);
      },
      completed: (ticket, error) => {
        this.host.completed(ticket, error);
      },
      diskFailed: ({ message }) => this.#reporter.diskFailed(message),
      wake: () => {
        this.#turnSoon();
      },
      exit: () => this.faults.exit(),
    });
    this.host = new ReplicaHost(
      {
        member,
        members,
        prng,
        hasher,
        grows: start.grows,
        limits: start.limits,
        skip: start.skip,
        timeScale: start.timeScale,
        timers: start.timers,
        allocate: (size) => new Uint8Array(size),
      },
      this.#io(),
    );
    const loss = this.#durability.lossIn(this.host.replica.log);
    if (loss !== null)
      this.#reporter.violation('durability', `${start.slot} restarted without ${loss}`);
    this.#ticker = this.#turnAtTick();
  }

  /** Links this member with a peer, in place of any earlier thread in the peer's slot. */
  connect({ member, port }: PeerPort): null {
    for (const [other, { link, edge }] of this.#peers) {
      if (slotOf(other) !== slotOf(member)) continue;
      edge.close();
      link.close();
      this.#peers.delete(other);
    }
    const link = this.#linkOf(port);
    const edge = this.#edgeTo(positionOf(slotOf(member)));
    this.#peers.set(member, { link, edge });
    this.#inbox.hear([...this.#peers.values()].map((peer) => peer.link));
    return null;
  }

  releaseTimer(): null {
    this.#inbox.holdsTimer = false;
    return null;
  }

  order(input: Input): null {
    this.#inbox.push(input);
    this.#turn();
    return null;
  }

  /** Sends a probe to all peers. Their answers show in the views that this member reports. */
  probe(): null {
    this.#reporter.watch();
    return this.order({ type: 'probe' });
  }

  halt(): null {
    clearTimeout(this.#ticker);
    if (this.#again !== null) clearImmediate(this.#again);
    for (const { link, edge } of [...this.#peers.values(), this.#origin]) {
      edge.close();
      link.close();
    }
    this.faults.close();
    this.#reportJournal();
    this.#journal.close();
    this.#reporter.close();
    return null;
  }

  #io(): HostIo {
    return {
      now: () => this.#clock.now(),
      persist: (write) => {
        this.#journal.write(write);
      },
      send: (message) => {
        this.#durability.sent(message);
        const exit = this.#peers.get(message.to);
        if (exit === undefined) return;
        const { link, edge } = exit;
        if (edge.isCalm) link.sendMessage(message);
        else edge.pass(() => link.sendMessage(message));
      },
      origin: (command) => {
        this.#rules.commanded(command);
        const { link, edge } = this.#origin;
        if (edge.isCalm) link.sendCommand(command);
        else edge.pass(() => link.sendCommand(command));
      },
      report: (event) => {
        if (event.kind === 'apply') this.#checkApplied(event.index, event.hash);
        this.#rules.reported(event);
        this.#reporter.event(event);
      },
      recover: () => this.#recover(),
      beforeAdvance: (replica) => {
        this.faults.fireDue(replica);
      },
    };
  }

  #checkApplied(index: number, hash: bigint): void {
    this.#durability.applied(index);
    const other = this.#applied?.add(index, hash) ?? null;
    if (other === null) return;
    this.#applied = null;
    const { slot } = this.#start;
    const first = other === slot ? `${slot} before its restart` : other;
    const text = `${first} and ${slot} differ in what they applied up to ${index}`;
    this.#reporter.violation('state machine safety', text);
  }

  #turn(): void {
    const more = this.host.turn(this.#inbox);
    // After a failed write the replica takes no input, so nothing is due.
    if (this.host.replica.failed === null) this.#rules.turnEnded();
    this.#journal.flush();
    this.#reporter.turnEnded(this.host);
    this.faults.turnEnded();
    if (more) this.#turnSoon();
  }

  #turnSoon(): void {
    this.#again ??= setImmediate(() => {
      this.#again = null;
      this.#turn();
    });
  }

  /** An interval would drift against the host's ticks, and notice each up to a whole tick late. */
  #turnAtTick(): NodeJS.Timeout {
    return setTimeout(() => {
      this.#turn();
      this.#reportJournal();
      this.#ticker = this.#turnAtTick();
    }, this.#clock.msUntil(this.host.tickDueAt));
  }

  /** Only journals that outlive the run have their position recorded. */
  #reportJournal(): void {
    if ((this.#start.journal?.sync ?? null) !== null)
      this.#reporter.journal(this.#journal.position);
  }

  #linkOf(port: MessagePort): Link {
    return new Link(port, this.#table, () => {
      this.#turn();
    });
  }

  /** Recovered entries lie in memory of their own. Peers receive that memory when they need it. */
  #recover(): RaftJournal | null {
    const journal = this.#journal.recover();
    const memories = new Set(journal?.entries.map(({ bytes }) => bytes.buffer));
    // The origin's segments count up from 0. These count down, and each is unique within the run.
    let segment = -1 - this.#start.ordinal * SEGMENTS_MAX;
    for (const memory of memories) this.#table.add(segment--, memory as SharedArrayBuffer);
    return journal;
  }
}

/** Pulls from the ports: first orders of the main thread, then peers in turn, then the origin. */
class PortInbox implements Inbox {
  /** Keeps the election time-out from expiring, as an unread message of a peer does. */
  holdsTimer = false;
  #peers: readonly Link[] = [];
  readonly #origin: Link;
  readonly #orders: Input[] = [];
  #next = 0;

  constructor(origin: Link) {
    this.#origin = origin;
  }

  hear(peers: readonly Link[]): void {
    this.#peers = peers;
  }

  push(order: Input): void {
    this.#orders.push(order);
  }

  order(): Input | undefined {
    return this.#orders.shift();
  }

  /** Peers take turns, so that a busy peer cannot delay the heartbeats of another. */
  peer(): Message | undefined {
    let tried = 0;
    while (tried++ < this.#peers.length) {
      const received = this.#peers[this.#next++ % this.#peers.length]!.take();
      if (received?.kind === 'message') return received.message;
    }
    return undefined;
  }

  frame(): OriginFrame | undefined {
    const received = this.#origin.take();
    return received?.kind === 'frame' ? received.frame : undefined;
  }

  peersWait(): boolean {
    return this.holdsTimer || this.#peers.some((peer) => peer.waits());
  }
}
