/**
 * The data of a member in any role: the state of the paper's figure 2, and the changes of
 * role and term, each reported as an event. State that only a candidate or a leader has hangs here
 * as its ballot or its leadership, so that losing the role loses all of it at once.
 */
import { invariant } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import { founding, type Membership } from '../../base/membership.js';
import type { Ballot } from './ballot.js';
import { Durability } from './durability.js';
import type { Leadership } from './leadership.js';
import { Log } from './log.js';
import { limitsOf, type RaftLimits, type RaftOptions } from './options.js';
import { Outbox } from './outbox.js';
import { ElectionTimer } from './timer.js';
import type { Chunk, Cut, Role, RoleCause, StateMachine } from './types.js';

/** Longer ago than any time-out. */
const NEVER = Number.NEGATIVE_INFINITY;

export class MemberState {
  readonly member: Member;
  readonly checkQuorum: boolean;
  readonly beatsCommits: boolean;
  readonly limits: RaftLimits;
  readonly log: Log;
  readonly durability: Durability;
  readonly outbox: Outbox;
  readonly timer: ElectionTimer;
  readonly machine: StateMachine;

  term: number;
  vote: Member | null;
  role: Role = 'follower';
  leader: Member | null = null;
  ballot: Ballot | null = null;
  leadership: Leadership | null = null;
  /** A leader's chunk that this member has not applied yet: its write is under way. */
  installing: Chunk | null = null;
  /** The round of the last install request of the present leader. Replies echo it. */
  installRound = 0;
  #commit: number;
  #applied: number;
  #released = 0;
  #ticks = 0;
  readonly #heardAt: Map<Member, number>;
  readonly #founding: Membership;

  constructor(options: RaftOptions) {
    const { member, members, journal } = options;
    this.member = member;
    this.#founding = founding(members);
    this.checkQuorum = options.checkQuorum ?? true;
    this.beatsCommits = options.beatsCommits ?? false;
    this.limits = limitsOf(options);
    const membership = journal?.applied?.at(-1)?.membership ?? this.#founding;
    this.log = new Log(journal?.baseIndex ?? 0, journal?.baseTerm ?? 0, membership);
    for (const entry of journal?.entries ?? []) this.log.append(entry);
    this.term = journal?.term ?? 0;
    this.vote = journal?.vote ?? null;
    invariant(this.log.lastTerm <= this.term, 'the journal holds no entry of a later term');
    this.durability = new Durability(this.log.lastIndex, this.term, this.vote);
    this.outbox = new Outbox(member);
    this.machine = options.machine;
    this.timer = new ElectionTimer(options.prng, this.limits);
    this.#commit = this.log.baseIndex;
    this.#applied = this.#commit;
    this.#heardAt = new Map(this.peers.map((peer) => [peer, NEVER]));
    this.tell('start');
  }

  get commit(): number {
    return this.#commit;
  }

  get membership(): Membership {
    return this.log.config.membership;
  }

  /** The other voters. */
  get peers(): Member[] {
    return this.membership.voters.filter((voter) => voter !== this.member);
  }

  isVoter(member: Member): boolean {
    return this.membership.voters.includes(member);
  }

  tick(): void {
    this.#ticks++;
    this.timer.tick();
  }

  /** Notes that another member lives. */
  heard(from: Member): void {
    this.#heardAt.set(from, this.#ticks);
  }

  /** Everyone who was heard within the longest election time-out, known as a member or not. */
  allHeard(): Member[] {
    return [...this.#heardAt.keys()].filter((other) => this.hears(other));
  }

  /** Whether the peer was heard within the longest election time-out. */
  hears(peer: Member): boolean {
    const heardAt = this.#heardAt.get(peer) ?? NEVER;
    return this.#ticks - heardAt < this.limits.electionTicksMax;
  }

  /** Follows a leader, or nobody yet, in this term or a later one. A later term clears the vote. */
  follow(term: number, leader: Member | null, cause: RoleCause): void {
    invariant(term >= this.term, 'terms never go back');
    // A later term alone does not restart the time-out: a candidate that is refused again and
    // again would keep all others from standing (nats-server:
    // TestNRGUnsuccessfulVoteRequestDoesntResetElectionTimer).
    if (this.leadership !== null || cause !== 'higherTerm') this.timer.restart();
    if (term > this.term) {
      this.term = term;
      this.vote = null;
    }
    this.installRound = 0;
    this.outbox.forgetAcknowledgement();
    this.ballot = null;
    this.leadership = null;
    this.role = 'follower';
    this.leader = leader;
    this.tell(cause);
  }

  tell(cause: RoleCause): void {
    const { role, term, leader } = this;
    this.outbox.event({ kind: 'role', role, term, leader, cause });
  }

  commitTo(index: number): void {
    if (index <= this.#commit) return;
    invariant(index <= this.log.lastIndex, `committed entry ${index} is in the log`);
    this.#commit = index;
  }

  /** Every member holds the log up to here: nobody asks for these entries again. */
  releaseUpTo(index: number): void {
    this.#released = Math.max(this.#released, index);
    this.#release();
  }

  get applied(): number {
    return this.#applied;
  }

  appliedTo(index: number): void {
    invariant(index <= this.#commit, `applied entry ${index} is committed`);
    this.#applied = Math.max(this.#applied, index);
    this.#release();
  }

  /** The state machine reached a cut: the next write reports it to the journal. */
  cut({ index, term, hash, membership }: Cut): void {
    this.durability.cut({ index, term, hash, membership, from: index, commands: null });
  }

  /**
   * Replaces the log with a leader's chunk. The chunk is applied once its write is durable. Until
   * then the state machine stays as it is, on disk as in memory.
   */
  install(chunk: Chunk): void {
    const { index, term, hash, membership, commands } = chunk;
    this.installing = chunk;
    this.log.restart(index, term, membership ?? this.#founding);
    this.durability.install({ index, term, hash, membership, from: this.#applied, commands });
    this.commitTo(index);
  }

  /**
   * Drops entries that this member applied: those that every member holds, and the oldest of the
   * others when there are too many. A member that needs them later gets a chunk.
   */
  #release(): void {
    const { log, limits, durability } = this;
    const applied = Math.min(this.#commit, this.#applied, durability.index);
    log.releaseTo(Math.min(this.#released, applied));
    const { keptEntriesMax, keptBytesMax } = limits;
    if (log.size <= keptEntriesMax && log.bytes <= keptBytesMax) return;
    log.keep(applied, keptEntriesMax, keptBytesMax);
  }
}
