/**
 * Starts the threads of replicas: all of them at first, and later the members that join or come
 * back from their journals. A later one gets new ports to all others, which keep running.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { foundersOf, type Member } from '../../base/member.js';
import type { Arm } from '../../run/faults/state-triggers.js';
import type { Plan } from '../../scenario/types.js';
import type { ControlledWorker } from './control.js';
import type { Journals } from './journals.js';
import type { PeerPort } from './mesh.js';
import type { OriginControl, ReplicaControl, ReplicaReport, ReplicaStart } from './protocol.js';
import type { ReplicaHandle } from './replica-handle.js';
import { AppliedEntries } from '../../run/check/applied-entries.js';
import { DurabilityRecord } from '../../run/check/durability.js';
import { getOrInsert } from '../../base/collections.js';

/** For a thread that still has to load. A busy machine takes long to load all of them. */
const START_DEADLINE_MS = 60_000;

export interface StarterOptions {
  readonly plan: Plan;
  readonly replicas: readonly ReplicaHandle[];
  readonly origin: ControlledWorker<OriginControl>;
  /** Null: journals are in memory, and no member comes back. */
  readonly journals: Journals | null;

  readonly shared: Pick<ReplicaStart, 'budget' | 'grows' | 'conditions'>;
  readonly arms: () => readonly Arm[];
  readonly onReport: (replica: ReplicaHandle, report: ReplicaReport) => void;
}

export class Starter implements Disposable {
  readonly #options: StarterOptions;
  readonly #durability = new Map<Member, SharedArrayBuffer>();
  readonly #applied = AppliedEntries.allocate();
  readonly #reportPorts: MessagePort[] = [];

  constructor(options: StarterOptions) {
    this.#options = options;
  }

  async start(
    replica: ReplicaHandle,
    peers: readonly PeerPort[],
    origin: MessagePort,
    holdsTimer = false,
  ): Promise<{ readonly threadId: number; readonly file: string }> {
    const { plan, journals, shared, arms, onReport } = this.#options;
    const { slot, member, worker } = replica;
    const { port1, port2 } = new MessageChannel();
    this.#reportPorts.push(port1);
    port1.on('message', (report: ReplicaReport) => {
      onReport(replica, report);
    });
    const { seed, skip, timeScale, election, beyondQuorum } = plan;
    const start: ReplicaStart = {
      slot,
      member,
      seed,
      skip,
      timeScale,
      beyondQuorum,
      peers,
      origin,
      ...shared,
      members: foundersOf(plan.replicas),
      limits: plan.log ?? {},
      timers: election !== 'conductor',
      holdsTimer,
      arms: arms(),
      reports: port2,
      journal: journals?.placeOf(member) ?? null,
      durability: getOrInsert(this.#durability, member, () => DurabilityRecord.allocate()),
      applied: this.#applied,
      ordinal: this.#reportPorts.length - 1,
    };
    const transfer = [port2, origin, ...peers.map(({ port }) => port)];
    return worker.call('start', [start], { deadlineMs: START_DEADLINE_MS, transfer });
  }

  [Symbol.dispose](): void {
    for (const port of this.#reportPorts) port.close();
  }

  /** Starts a member beside those that run. Calls must not overlap, or two would not be linked. */
  async startLater(replica: ReplicaHandle): Promise<void> {
    const { replicas, origin } = this.#options;
    const { member } = replica;

    const toOrigin = new MessageChannel();
    const living = replicas.filter((other) => other !== replica && other.alive);
    const links = living.map((peer) => ({ peer, channel: new MessageChannel() }));
    const peers = links.map(({ peer, channel }) => ({ member: peer.member, port: channel.port1 }));
    await this.start(replica, peers, toOrigin.port1);
    await connect(origin, { member, port: toOrigin.port2 });
    // Not awaited: a frozen peer answers when it wakes, and a peer that ends never answers.
    for (const { peer, channel } of links) {
      connect(peer.worker, { member, port: channel.port2 }).catch(() => undefined);
    }
  }
}

async function connect(
  to: ControlledWorker<OriginControl> | ControlledWorker<ReplicaControl>,
  peer: PeerPort,
): Promise<void> {
  const options = { deadlineMs: START_DEADLINE_MS, transfer: [peer.port] };
  await (to as ControlledWorker<Pick<ReplicaControl, 'connect'>>).call('connect', [peer], options);
}
