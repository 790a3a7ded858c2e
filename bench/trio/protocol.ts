/** The messages between the main thread, which acts as the origin, and the threads of a trio. */
import type { MessagePort } from 'node:worker_threads';
import type { Member } from '../../src/base/member.js';
import type { PeerPort } from '../../src/drivers/threads/mesh.js';

/** The first one leads. */
export const MEMBERS: readonly Member[] = ['r1.1', 'r2.1', 'r3.1'];

export interface TrioStart {
  readonly member: Member;
  readonly peers: readonly PeerPort[];
  readonly origin: MessagePort;
  /** All records that will be delivered. */
  readonly memory: SharedArrayBuffer;
  /** The last sequence. A follower reports only when it has reached it. */
  readonly last: number;
  /** Each write to this folder is synced before it is acknowledged; null: nothing is written. */
  readonly folder: string | null;
  /** Whether bare threads post as many messages as replicas do, and sync in the thread pool. */
  readonly mimics: boolean;
  /** Whether a bare leader posts a copy of the bytes, as a replica does with skips. */
  readonly clones: boolean;
}

/** The last applied sequence, and the time since the leader's latest proposal. */
export type Applied = readonly [last: number, commitMs: number];

/** Bytes of the memory, and the sequence of the last record in them. */
export type BareBatch = readonly [from: number, to: number, last: number];
