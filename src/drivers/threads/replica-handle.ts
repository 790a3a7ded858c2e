/** The main thread's record of a replica's thread, and calls to threads that may not answer. */
import type { WorkerOptions } from 'node:worker_threads';
import { maxOf } from '../../base/collections.js';
import { toErrorData } from '../../base/errors.js';
import { slotOf, type Member, type Slot } from '../../base/member.js';
import { workerFile } from '../../io/workers.js';
import { KINDS } from '../../scenario/faults/catalog.js';
import { ControlledWorker } from './control.js';
import { Lateness } from './lateness.js';
import type { ReplicaControl } from './protocol.js';

export interface ReplicaHandle {
  readonly slot: Slot;
  readonly member: Member;
  /** The worker of its current life. */
  worker: ControlledWorker<ReplicaControl>;
  /** It was removed or replaced, and never comes back. */
  isRetired: boolean;
  alive: boolean;
  serving: boolean;
  /** The last term that it reported. */
  term: number;
  /** How many faults currently stop its host, and how many slow it. */
  frozen: number;
  slowed: number;
  /** When the last of these faults ended. */
  thawedMs: number;
  /** Lateness that no fault explains. */
  readonly lateness: Lateness;
  /** The last sequence that it reported. */
  last: number;
  /** The fault that ends or ended the member; null: none. */
  ending: Ending | null;
  /** The fault that will end the member at its next write; null: none. */
  endingAtWrite: Ending | null;
}

/** A fault of the scenario that ends a member. */
export interface Ending {
  readonly by: string | undefined;
  readonly reason: string;
  /** The member comes back this long after its end; null: it stays down. */
  readonly restartMs: number | null;
  /** Its journal is lost, so a new member comes back in its place. */
  readonly isWiped?: boolean;
}

/**
 * Returns the fault that ended a thread, or null. A thread that threw an error crashed by itself,
 * even if a fault was about to end it. The exception is a fault that fills its heap.
 */
export function endingOf(
  { ending, endingAtWrite }: Pick<ReplicaHandle, 'ending' | 'endingAtWrite'>,
  error: string | null,
): Ending | null {
  const by = ending ?? endingAtWrite;
  return error === null || by?.reason === KINDS.outOfMemory.ends ? by : null;
}

/**
 * The serving member. If two serve, the one with the later term leads: the other has not heard of
 * that term yet.
 */
export function leaderOf(replicas: readonly ReplicaHandle[]): ReplicaHandle | null {
  const serving = replicas.filter((replica) => replica.alive && replica.serving);
  const latest = maxOf(serving.map(({ term }) => term));
  return serving.find(({ term }) => term === latest) ?? null;
}

const HALT_DEADLINE_MS = 10_000;
/** Short, because the answer is not worth a longer wait. */
const SEEN_DEADLINE_MS = 1_000;

/** The state of a member whose thread has not reported yet. */
const UNSEEN = { serving: false, term: 0, last: 0, ending: null, endingAtWrite: null } as const;

/** A thread for a new member. It counts as alive once it is started. */
export function startHandle(member: Member, options: WorkerOptions): ReplicaHandle {
  const slot = slotOf(member);
  return {
    ...UNSEEN,
    slot,
    member,
    worker: threadOf(slot, options),
    isRetired: false,
    alive: false,
    frozen: 0,
    slowed: 0,
    thawedMs: Number.NEGATIVE_INFINITY,
    lateness: new Lateness(),
  };
}

/** Makes a new thread for a member that ended. It counts as alive once started from its journal. */
export function revive(replica: ReplicaHandle, options: WorkerOptions): void {
  const worker = threadOf(replica.slot, options);
  Object.assign(replica, { ...UNSEEN, worker });
}

function threadOf(slot: Slot, options: WorkerOptions): ControlledWorker<ReplicaControl> {
  return new ControlledWorker<ReplicaControl>(slot, workerFile('replica'), options);
}

/** Halts a member. If it ends first, that is not an error: its exit is reported separately. */
export async function haltReplica(replica: ReplicaHandle): Promise<void> {
  const { worker } = replica;
  try {
    await worker.call('halt', [], { deadlineMs: HALT_DEADLINE_MS });
  } catch (error) {
    if (toErrorData(error).code === 'workerExited') return;
    if (replica.ending === null && replica.endingAtWrite === null) throw error;
    await worker.terminate();
  }
}

/**
 * Returns how close it saw each fault's state come. Returns nothing if the member has ended, is
 * frozen or answers too slowly.
 */
export async function lastSeenBy({
  alive,
  frozen,
  worker,
}: ReplicaHandle): Promise<readonly (readonly [fault: string, progress: number])[]> {
  if (!alive || frozen > 0) return [];
  try {
    return await worker.call('lastSeen', [], { deadlineMs: SEEN_DEADLINE_MS });
  } catch {
    return [];
  }
}

/** Whether a fault explains why the host is this late. */
export function isLatenessExplained(
  { frozen, slowed, thawedMs }: ReplicaHandle,
  nowMs: number,
  byMs: number,
): boolean {
  return frozen > 0 || slowed > 0 || nowMs - byMs <= thawedMs;
}
