/** Sends orders to the threads of the members: the conductor's to elect, the roster's to change. */
import { toErrorData } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import {
  CONDUCT_EVERY_MS,
  Conductor,
  CONDUCTOR_TIMES,
  type ConductorOrder,
  type MemberView,
} from '../../core/election/conductor.js';
import type { Roster } from '../../run/faults/roster.js';
import { monotonicMs } from './clock.js';
import { CALL_DEADLINE_MS } from './control.js';
import { leaderOf, type ReplicaHandle } from './replica-handle.js';

const DEADLINE = { deadlineMs: CALL_DEADLINE_MS };

export interface ConductingOptions {
  readonly replicas: readonly ReplicaHandle[];
  readonly roster: Roster;
  /** False: members elect by their timers alone, or have no raft. */
  readonly elects: boolean;
  readonly onFailure: (reason: string) => void;
}

export class Conducting {
  readonly #options: ConductingOptions;
  readonly #conductor: Conductor;
  /** Leaders that have not answered an order to change yet. They get no second one. */
  readonly #asked = new Set<ReplicaHandle>();
  #ticking: NodeJS.Timeout | undefined;

  constructor(options: ConductingOptions) {
    this.#options = options;
    this.#conductor = new Conductor({
      members: options.roster.membership.voters,
      ...CONDUCTOR_TIMES,
    });
  }

  start(): void {
    this.#ticking = setInterval(() => {
      this.#change();
      if (!this.#options.elects) return;
      this.#conductor.follow(this.#options.roster.membership);
      for (const order of this.#conductor.tick(monotonicMs())) this.#order(order);
    }, CONDUCT_EVERY_MS);
  }

  stop(): void {
    clearInterval(this.#ticking);
  }

  view(view: MemberView): void {
    this.#conductor.view(view, monotonicMs());
  }

  exited(member: Member): void {
    this.#conductor.exited(member);
  }

  returned(member: Member): void {
    this.#conductor.returned(member);
  }

  #change(): void {
    const { order } = this.#options.roster;
    if (order === null) return;
    const leader = leaderOf(this.#options.replicas);
    if (leader === null || this.#asked.has(leader)) return;
    this.#asked.add(leader);
    void this.#sent(leader.worker.call('change', [order], DEADLINE)).then(() =>
      this.#asked.delete(leader),
    );
  }

  #order(order: ConductorOrder): void {
    const worker = this.#options.replicas.find(
      ({ member, alive }) => alive && member === order.to,
    )?.worker;
    if (worker === undefined) return;
    void this.#sent(
      order.type === 'probe'
        ? worker.call('probe', [], DEADLINE)
        : worker.call('campaign', [order], DEADLINE),
    );
  }

  /** An order is sent once. If it is lost, the next reports show that, and it is given again. */
  async #sent(call: Promise<null>): Promise<void> {
    try {
      await call;
    } catch (error) {
      const { code, message } = toErrorData(error);
      if (code === 'harness') this.#options.onFailure(message);
    }
  }
}
