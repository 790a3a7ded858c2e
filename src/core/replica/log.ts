/**
 * The log that orders a replica's commands. Raft is one; with a single replica the journal alone is
 * the other (direct.ts). Both have the same interface, so Replica has one path.
 */
import type { Member } from '../../base/member.js';
import type { Membership } from '../../base/membership.js';
import type {
  Batch,
  ChangeOrder,
  Chunk,
  Cut,
  Entry,
  Message,
  ProposeResult,
  RaftReady,
  RaftStatus,
  Role,
} from '../raft/types.js';

export interface CommandLog {
  readonly role: Role;
  readonly term: number;
  readonly vote: Member | null;
  readonly leader: Member | null;
  readonly commit: number;
  readonly lastIndex: number;
  readonly durableIndex: number;
  readonly membership: Membership;
  readonly isSendingChunks: boolean;
  step(message: Message): void;
  tick(unreadPeers: boolean): void;
  propose(term: number, batch: Batch): ProposeResult;
  uncommittedRoom(): number;
  persisted(ticket: number): void;
  persistFailed(ticket: number): void;
  campaign(order: { readonly term: number; readonly deadLeader: Member | null }): boolean;
  /** Makes every peer answer. */
  probe(): void;
  /** @param cause  the reported cause when no successor is named; default: stepDown */
  stepDown(to: Member | 'best' | null, cause?: 'stepDown' | 'overrun'): boolean;
  change(order: ChangeOrder): boolean;
  /** Whether some batch of this leader is durable on exactly this many members, itself counted. */
  appendedOn(members: number): boolean;
  entry(index: number): Entry | undefined;
  /** The chunk of a leader's store to apply next, before any entry; null: none. */
  readonly chunk: Chunk | null;
  appliedTo(index: number): void;
  /** The replica applied the log up to a cut that its journal should record. */
  cut(cut: Cut): void;
  ready(): RaftReady;
  hasReady(): boolean;
  status(): RaftStatus;
}
