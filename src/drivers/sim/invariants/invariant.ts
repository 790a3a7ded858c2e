/**
 * An invariant is a name and hooks for each life of a member. A life lasts from a start to
 * the next crash. A new invariant is one file that calls `ofLife` or `ofRun`, and an entry in
 * list.ts.
 */
import type { Hasher } from '../../../base/hasher.js';
import type { Member, Slot } from '../../../base/member.js';
import type {
  MirrorGate,
  OriginCommand,
  OriginFrame,
  SkipEncoding,
} from '../../../core/mirror/types.js';
import type { Message, Persist, VoteReply } from '../../../core/raft/types.js';
import type { Replica, ReplicaLimits } from '../../../core/replica/replica.js';
import type { Input, ReplicaEvent } from '../../../core/replica/types.js';
import type { SimDisk } from '../disk.js';
import type { JournalView } from '../storage/log-model.js';
import type { Followers } from './followers.js';
import type { Configs } from './configs.js';

/** A member as the watch sees it. */
export interface Watched {
  readonly slot: Slot;
  readonly member: Member;
  readonly isAlive: boolean;
  readonly replica: Replica | null;
  readonly disk: Readonly<SimDisk>;
  /** Milliseconds of the member's own clock. */
  readonly clockMs: number;
  /** The time of that clock when the member last read it. */
  readonly readMs: number;
  /** Ticks of the present life, as the replica counts them. */
  readonly ticks: number;
  /** Those ticks at which no message of a peer lay unread. */
  readonly quietTicks: number;
  /** Whether messages from peers wait unread. */
  readonly peersWait: boolean;
}

/** The settings and the members of a run. */
export interface Run {
  readonly hasher: Hasher;
  readonly timeScale: number;
  readonly gateOf: MirrorGate;
  /** The longest election time-out. Infinity if members have none. */
  readonly timeoutTicks: number;
  /** The longest that a leader may take to hand over. */
  readonly transferTicks: number;
  /** The shortest election time-out. A leader that was heard counts as alive for this long. */
  readonly leaseTicks: number;
  readonly checkQuorum: boolean;
  readonly preVote: boolean;
  readonly skip: SkipEncoding;
  readonly limits: ReplicaLimits;
  /** A single replica has no log of terms and no no-op. */
  readonly hasRaft: boolean;
  readonly nodeOf: (member: Member) => Watched;
  /** Rises when a message on this link is lost or overtaken. Null: there is no such link. */
  readonly linkFaults: (from: Member, to: Member) => number | null;
  readonly founders: readonly Member[];
  /** The voters by which this member goes now. members-of-log.ts checks that they are right. */
  votersOf(node: Watched): readonly Watched[];
}

/** The watch's record of one life. It is up to date when a hook is called. */
export interface Life {
  readonly run: Run;
  readonly configs: Configs;
  readonly node: Watched;
  /** The term that the member leads, or null. */
  readonly leads: number | null;
  /** The answers of its latest leadership. */
  readonly followers: Followers;
  /** The hand-over in progress, and the quiet tick at which it began. */
  readonly transfer: { readonly to: Member; readonly sinceTick: number } | null;
  /** Returns the member's leader if it was heard within the lease, otherwise null. */
  hears(leader: Member | null): Member | null;
}

/** Each event of a replica has a hook: that of a consumer by its state, any other by its kind. */
type EventHooks = {
  [E in ReplicaEvent as E extends { kind: 'opening' } ? E['state'] : E['kind']]: (event: E) => void;
};

export interface Hooks extends EventHooks {
  /** The replica has read its journal and has had no turn yet. */
  started(replica: Replica): void;
  /** A whole turn has just returned, and no write has failed. Prompt duties are due now. */
  worked(replica: Replica, isWorkLeft: boolean): void;
  /** Follows `role` if the member now leads. */
  elected(term: number): void;
  /** A message arrived. The member reads it before its time-out may expire. */
  received(message: Message, replica: Replica): void;
  /** The member reads a message and has not processed it yet. */
  reads(message: Message, replica: Replica): void;
  /** The member reads a message of its leader. */
  heard(): void;
  /** The member reads an order. */
  ordered(order: Input, replica: Replica): void;
  /** The origin sends a frame to the member. */
  served(frame: OriginFrame): void;
  /** The member reads a frame of the origin. */
  takesIn(frame: OriginFrame): void;
  /** The mirror is about to do one unit of work. */
  advances(replica: Replica): void;
  /** The member sends a vote or a pre-vote. */
  granted(reply: VoteReply): void;
  sent(message: Message): void;
  /** The member sends a command to the origin. */
  commanded(command: OriginCommand): void;
  /** A write is about to be handed to the disk. The next three hooks receive its parts. */
  written(write: Persist): void;
  /** The member's journal broke a promise. */
  journalViolated(text: string): void;
  /** The first write with a vote for another member, and the log before its entries. */
  voted(write: Persist, log: JournalView): void;
  /** Entries from `first` on are written to a log that ends at `last`. */
  appended(first: number, last: number): void;
  logged(entry: Persist['entries'][number], termBefore: number): void;
  /** A turn is over, and all its output was handed out. */
  turned(replica: Replica): void;
  /** Follows `turned`, unless a write failed: such a member no longer takes part. */
  stands(replica: Replica): void;
  /** Follows `stands` for each entry that the turn committed. `inTerm` is the member's term. */
  committed(entry: { readonly index: number; readonly term: number }, inTerm: number): void;
}

/** Reports what is wrong, in one line. It blames the watched member unless `slot` is null. */
export type Say = (text: string, slot?: Slot | null) => void;

type WatchLife = (life: Life, say: Say) => Partial<Hooks>;

export interface Invariant {
  readonly property: string;
  readonly watch: (run: Run) => WatchLife;
}

/** An invariant that looks at each life alone. A restart forgets the variables of `watch`. */
export function ofLife(property: string, watch: WatchLife): Invariant {
  return { property, watch: () => watch };
}

/** An invariant that compares members or lives. The variables of `watch` last for the run. */
export function ofRun(property: string, watch: Invariant['watch']): Invariant {
  return { property, watch };
}
