/**
 * Checks every invariant while a simulation runs: at each event that a replica reports, each
 * message that it sends, each write, each frame of the origin, and after each turn. Only the first
 * finding of a property is reported, because later ones would only follow from it.
 */
import type { Hasher } from '../../base/hasher.js';
import type { Member, Slot } from '../../base/member.js';
import type { MirrorEvent, MirrorGate, OriginCommand, OriginFrame } from '../../mirror/types.js';
import type { Message, Persist } from '../../raft/types.js';
import type { Replica } from '../../replica/replica.js';
import type { Input, ReplicaEvent } from '../../replica/types.js';
import { expectedOf, viewOf } from '../../stream/layout.js';
import type { MemoryDisk } from '../disk.js';
import { ElectionWatch } from './election-watch.js';
import { AcknowledgedMatches } from './acknowledged-matches.js';
import { AppliedInPlace } from './applied-in-place.js';
import { AppliedIsDurable } from './applied-is-durable.js';
import { CommittedImmutable } from './committed-immutable.js';
import { CommittedOnQuorum } from './committed-on-quorum.js';
import { DurableAnswers } from './durable-answers.js';
import { ElectedByQuorum } from './elected-by-quorum.js';
import { ElectionSafety } from './election-safety.js';
import { LaterTermFollowed } from './later-term-followed.js';
import { LeaderAppendOnly } from './leader-append-only.js';
import { LeaderCompleteness } from './leader-completeness.js';
import { LoggedAsAccepted } from './logged-as-accepted.js';
import { LogMatching } from './log-matching.js';
import { Monotonic } from './monotonic.js';
import { NewerLogVoted, type LogEnd } from './newer-log-voted.js';
import { OwnTermCommits } from './own-term-commits.js';
import { StateMachineSafety } from './state-machine-safety.js';
import { TermFence } from './term-fence.js';
import { TransferFence } from './transfer-fence.js';
import type { Finding, JournalView } from './types.js';
import { MirrorWatch } from './mirror-watch.js';

/** A member as the watch sees it. */
export interface Watched {
  readonly slot: Slot;
  readonly member: Member;
  readonly life: number;
  readonly isAlive: boolean;
  readonly disk: MemoryDisk;
  /** Milliseconds of the member's own clock. */
  readonly clockMs: number;
  /** Ticks of the present life, as the replica counts them. */
  readonly ticks: number;
  readonly quietTicks: number;
  /** Whether messages from peers wait unread. */
  readonly peersWait: boolean;
}

export interface Violation {
  readonly property: string;
  readonly slot: Slot | null;
  readonly text: string;
}

type Accepted = Extract<MirrorEvent, { readonly kind: 'propose' }>;

interface Terms {
  readonly entryTerm: number;
  /** The term of the member that committed the entry. */
  readonly inTerm: number;
}

export class Watch {
  readonly #hasher: Hasher;
  readonly #disks: readonly MemoryDisk[];
  readonly #diskOf: ReadonlyMap<Member, MemoryDisk>;
  readonly #tell: (violation: Violation) => void;
  readonly #told = new Set<string>();
  /** The last index up to which commits were checked, for each slot's present life. */
  readonly #checked = new Map<Slot, number>();
  readonly #electionSafety = new ElectionSafety();
  readonly #electedByQuorum = new ElectedByQuorum();
  readonly #newerLogVoted = new NewerLogVoted();
  readonly #laterTermFollowed = new LaterTermFollowed();
  readonly #leaderAppendOnly = new LeaderAppendOnly();
  readonly #ownTermCommits = new OwnTermCommits();
  readonly #termFence = new TermFence();
  readonly #transferFence: TransferFence;
  readonly #loggedAsAccepted = new LoggedAsAccepted();
  readonly #logMatching = new LogMatching();
  readonly #leaderCompleteness = new LeaderCompleteness();
  readonly #stateMachineSafety = new StateMachineSafety();
  readonly #committedImmutable = new CommittedImmutable();
  readonly #committedOnQuorum = new CommittedOnQuorum();
  readonly #monotonic = new Monotonic();
  readonly #durableAnswers = new DurableAnswers();
  readonly #acknowledgedMatches = new AcknowledgedMatches();
  readonly #appliedIsDurable = new AppliedIsDurable();
  readonly #appliedInPlace = new AppliedInPlace();
  /** Terms of applied entries, by index. */
  readonly #applied: number[] = [];
  readonly #elections: ElectionWatch;
  readonly #mirrors: MirrorWatch;

  constructor(options: {
    readonly hasher: Hasher;
    readonly timeScale: number;
    readonly gateOf: MirrorGate;
    /**
     * Election time-outs in ticks: the longest for members that have one, the longest for a leader
     * that hands over, and the shortest.
     */
    readonly timeoutTicks: number;
    readonly transferTicks: number;
    readonly leaseTicks: number;
    readonly checkQuorum: boolean;
    /** All members. */
    readonly nodes: readonly Pick<Watched, 'member' | 'disk'>[];
    readonly tell: (violation: Violation) => void;
  }) {
    this.#hasher = options.hasher;
    this.#disks = options.nodes.map(({ disk }) => disk);
    this.#diskOf = new Map(options.nodes.map(({ member, disk }) => [member, disk]));
    this.#tell = options.tell;
    const say = this.#say.bind(this);
    const newerLogVoted = this.#newerLogVoted;
    this.#elections = new ElectionWatch({ ...options, newerLogVoted, say });
    this.#mirrors = new MirrorWatch({ ...options, members: options.nodes.length, say });
    this.#transferFence = new TransferFence(options.transferTicks);
  }

  /** The term of an entry that any member applied. */
  termOf(index: number): number {
    return this.#applied[index] ?? 0;
  }

  /** A member started from what its disk holds. */
  started({ slot, member, disk }: Watched): void {
    this.#checked.set(slot, 0);
    this.#role(slot, member, null);
    this.#mirrors.started(member);
    this.#elections.started(slot);
    this.#laterTermFollowed.started(slot);
    const { term, vote } = disk;
    this.#newerLogVoted.started(slot, member, { term, vote });
    this.#monotonic.restarted(slot, { term, vote });
  }

  event(node: Watched, event: ReplicaEvent): void {
    const { slot, member } = node;
    switch (event.kind) {
      case 'role':
        this.#role(slot, member, event.role === 'leader' ? event.term : null);
        this.#elections.role(node, event);
        if (event.role === 'leader') this.#elected(node, event.term);
        return;
      case 'transfer':
        this.#transferFence.transfer(member, event, node.quietTicks);
        return;
      case 'commit': {
        const { term, index } = event;
        const entryTerm = node.disk.written.termAt(index) ?? 0;
        const counted = this.#ownTermCommits.committed(member, term, index, entryTerm);
        this.#say(OwnTermCommits.property, slot, counted);
        return;
      }
      case 'apply': {
        const { index, term, hash, mismatched } = event;
        this.#applied[index] = term;
        this.#mirrors.applied(member, term);
        const early = this.#appliedIsDurable.applied(member, index, term, node.disk);
        this.#say(AppliedIsDurable.property, slot, early);
        const unsafe = this.#stateMachineSafety.applied(member, index, hash);
        this.#say(StateMachineSafety.property, slot, unsafe);
        const beyond = this.#appliedInPlace.applied(member, index, mismatched);
        this.#say(AppliedInPlace.property, slot, beyond);
        return;
      }
      default:
        if (event.kind === 'propose' && event.refused === null) this.#accepted(node, event);
        this.#mirrors.event(node, event);
    }
  }

  /** A member's mirror is about to do one unit of work. */
  advances(node: Watched, replica: Replica): void {
    this.#mirrors.advances(node, replica);
  }

  /** A member sends a command to the origin. */
  commanded(node: Watched, command: OriginCommand): void {
    this.#mirrors.commanded(node, command);
  }

  sent({ slot, disk }: Watched, message: Message): void {
    if (message.type === 'vote' && !message.pre) {
      const { from, term, lastIndex, lastTerm } = message;
      this.#newerLogVoted.asked(from, term, { index: lastIndex, term: lastTerm });
    } else if (message.type === 'voteReply' && message.granted && !message.pre) {
      this.#electedByQuorum.voted(message.from, message.term, message.to);
    } else if (message.type === 'timeoutNow') {
      const target = this.#diskOf.get(message.to)!;
      const early = this.#transferFence.ordered(message, disk.written, target);
      this.#say(TransferFence.property, slot, early);
    }
    if (message.type === 'voteReply' && message.granted) this.#elections.granted(slot, message);
    this.#say(DurableAnswers.property, slot, this.#durableAnswers.sent(message, disk));
    const unlike = this.#acknowledgedMatches.sent(message, disk);
    this.#say(AcknowledgedMatches.property, slot, unlike);
  }

  /** A message reached a member. The member reads it before its time-out may expire. */
  received(node: Watched, message: Message, replica: Replica): void {
    this.#laterTermFollowed.received(node.slot, message);
    this.#elections.received(node, message, replica);
  }

  /** A member reads a message. */
  reads(node: Watched, message: Message, replica: Replica): void {
    this.#elections.reads(node, message, replica);
  }

  /** A member reads an order. */
  ordered(node: Watched, order: Input, replica: Replica): void {
    this.#elections.ordered(node, order, replica);
    this.#mirrors.ordered(node.member, order);
  }

  /** A member reads a frame of the origin. */
  takesIn({ member }: Watched, frame: OriginFrame): void {
    this.#mirrors.takesIn(member, frame);
  }

  /** A write is about to be handed to the disk. */
  written(node: Watched, write: Persist): void {
    const { slot, member, disk } = node;
    const { entries } = write;
    const log = this.#cutBy(write) ?? disk.written;
    if (this.#voted(slot, member, log, write)) this.#elections.voted(node);
    if (entries.length > 0) {
      const first = entries[0]!.index;
      const over = this.#leaderAppendOnly.written(slot, first, log.lastIndex);
      this.#say(LeaderAppendOnly.property, slot, over);
    }
    let termBefore = log.termAt((entries[0]?.index ?? 1) - 1) ?? 0;
    for (const { index, term, kind, count, bytes } of entries) {
      const hash = this.#hasher.hash64(bytes, BigInt(count * 4 + kind.length));
      const unlike = this.#logMatching.written(index, { term, termBefore, hash });
      this.#say(LogMatching.property, slot, unlike);
      if (kind === 'batch') this.#logged(slot, member, term, { count, bytes });
      const replaced = this.#committedImmutable.written(slot, index, term);
      this.#say(CommittedImmutable.property, slot, replaced);
      termBefore = term;
    }
  }

  /** The log that a chunk in this write leaves, before the entries of the write; null: no chunk. */
  #cutBy({ cuts = [] }: Persist): JournalView | null {
    const cut = cuts.findLast(({ commands }) => commands !== null);
    if (cut === undefined) return null;
    const { index: lastIndex, term } = cut;
    return {
      lastIndex,
      termAt: (index) => {
        if (index >= lastIndex) return index === lastIndex ? term : undefined;
        return this.termOf(index);
      },
    };
  }

  /** A turn is over, and all its output was handed out. */
  turned(node: Watched, replica: Replica): void {
    const { slot, member, life, disk, peersWait } = node;
    const { applied, failed, log } = replica;
    const { term, vote, commit, lastIndex } = log;
    const standing = { life, term, vote, commit, applied, lastIndex };
    this.#say(Monotonic.property, slot, this.#monotonic.stands(slot, standing));
    // A member whose write failed no longer takes part, so its view of the log does not count.
    if (failed !== null) return;
    const { quietTicks } = replica;
    this.#elections.turned(node, term);
    this.#say(TransferFence.property, slot, this.#transferFence.stands(member, quietTicks));
    this.#mirrors.turned(node, replica, this.#transferFence.handsOver(member));
    const behind = peersWait ? null : this.#laterTermFollowed.stands(slot, term);
    this.#say(LaterTermFollowed.property, slot, behind);
    for (let index = (this.#checked.get(slot) ?? 0) + 1; index <= commit; index++) {
      const entryTerm = disk.written.termAt(index) ?? 0;
      this.#committed(slot, index, { entryTerm, inTerm: term });
    }
    this.#checked.set(slot, commit);
  }

  /** The origin sent a frame. */
  frame({ opening }: OriginFrame): void {
    this.#mirrors.served(opening);
  }

  #accepted({ slot, member }: Watched, { what, term, first, count }: Accepted): void {
    // For an identity, `first` already is the sequence that it follows.
    const follows = what === 'identity' ? first : first - 1;
    this.#loggedAsAccepted.accepted(member, { count, follows });
    this.#say(TermFence.property, slot, this.#termFence.accepted(member, term));
    this.#say(TransferFence.property, slot, this.#transferFence.accepted(member));
  }

  /** @param term  the term that the member leads from now on; null if it does not lead */
  #role(slot: Slot, member: Member, term: number | null): void {
    this.#leaderAppendOnly.role(slot, term !== null);
    this.#transferFence.over(member);
    this.#mirrors.role(member);
    this.#acknowledgedMatches.over(member);
    this.#termFence.role(member, term);
    this.#loggedAsAccepted.role(member, term);
  }

  /** A batch is handed to the disk. */
  #logged(
    slot: Slot,
    member: Member,
    term: number,
    { count, bytes }: { readonly count: number; readonly bytes: Uint8Array },
  ): void {
    const batch = { count, follows: expectedOf(viewOf(bytes), 0) };
    const found = this.#loggedAsAccepted.written(member, term, batch);
    this.#say(LoggedAsAccepted.property, slot, found);
  }

  /** Checks a vote for another member. Returns true if this is the first write that contains it. */
  #voted(slot: Slot, voter: Member, log: JournalView, { term, vote, entries }: Persist): boolean {
    if (vote === null || vote === voter || this.#newerLogVoted.isJudged(voter, term)) return false;
    const before = endBelow(term, log.lastIndex, (index) => log.termAt(index)!);
    const start = entries[0]?.index ?? log.lastIndex + 1;
    const termAt = (index: number): number =>
      index < start ? log.termAt(index)! : entries[index - start]!.term;
    const after = endBelow(term, start - 1 + entries.length, termAt);
    const found = this.#newerLogVoted.voted(voter, term, vote, [before, after]);
    this.#say(NewerLogVoted.property, slot, found);
    return true;
  }

  #elected(node: Watched, term: number): void {
    const { slot, member, disk } = node;
    const of = {
      ownVote: disk.term === term && disk.vote === member,
      members: this.#disks.length,
    };
    this.#say(ElectedByQuorum.property, slot, this.#electedByQuorum.elected(member, term, of));
    this.#ownTermCommits.elected(member, term);
    this.#acknowledgedMatches.elected(node, term);
    this.#say(ElectionSafety.property, slot, this.#electionSafety.elected(member, term));
    const lacks = this.#leaderCompleteness.elected(term, disk.written);
    this.#say(LeaderCompleteness.property, slot, lacks);
  }

  #committed(slot: Slot, index: number, { entryTerm, inTerm }: Terms): void {
    const changed = this.#committedImmutable.committed(slot, index, entryTerm);
    this.#say(CommittedImmutable.property, slot, changed);
    const few = this.#committedOnQuorum.committed(index, entryTerm, this.#disks);
    this.#say(CommittedOnQuorum.property, slot, few);
    this.#leaderCompleteness.committed(index, entryTerm, inTerm);
  }

  #say(property: string, slot: Slot | null, text: Finding): void {
    if (text === null || this.#told.has(property)) return;
    this.#told.add(property);
    this.#tell({ property, slot, text });
  }
}

/** The end of a log, ignoring its entries of `term` and later. */
function endBelow(term: number, last: number, termAt: (index: number) => number): LogEnd {
  for (let index = last; index > 0; index--) {
    const found = termAt(index);
    if (found < term) return { index, term: found };
  }
  return { index: 0, term: 0 };
}
