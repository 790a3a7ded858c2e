/** Sends orders to the threads of the members: the conductor's to elect, the roster's to change. */
import { setTimeout as sleep } from 'node:timers/promises';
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
/** After this, the first election of a resumed run is left to the conductor and the timers. */
const FIRST_ELECTION_MS = 2_000;

export interface ElectionOrdersOptions {
  readonly replicas: readonly ReplicaHandle[];
  readonly roster: Roster;
  /** False: members elect by their timers alone, or have no raft. */
  readonly elects: boolean;
  readonly onFailure: (reason: string) => void;
}

export class ElectionOrders {
  readonly #options: ElectionOrdersOptions;
  readonly #conductor: Conductor;
  /** Leaders that have not answered an order to change yet. They get no second one. */
  readonly #asked = new Set<ReplicaHandle>();
  readonly #views = new Map<Member, MemberView>();
  #ticking: NodeJS.Timeout | undefined;

  constructor(options: ElectionOrdersOptions) {
    this.#options = options;
    this.#conductor = new Conductor({
      members: options.roster.membership.voters,
      ...CONDUCTOR_TIMES,
    });
  }

  /**
   * The first election of a resumed run, while all members hold their timers. The voter with the
   * newest log campaigns, so where the run continues does not depend on who recovered first.
   */
  async electNewest(): Promise<void> {
    const { replicas, roster } = this.#options;
    const deadlineMs = monotonicMs() + FIRST_ELECTION_MS;
    const waitUntil = async (isReached: () => boolean): Promise<void> => {
      while (!isReached() && monotonicMs() < deadlineMs) await sleep(CONDUCT_EVERY_MS);
    };
    await waitUntil(() => replicas.every(({ member }) => this.#views.has(member)));
    const [newest] = roster.membership.voters
      .flatMap((member) => this.#views.get(member) ?? [])
      .sort((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex || b.term - a.term);
    if (newest !== undefined) {
      this.#order({ type: 'campaign', to: newest.member, term: newest.term, deadLeader: null });
      await waitUntil(() => leaderOf(replicas) !== null);
    }
    for (const { worker } of replicas) void this.#sent(worker.call('releaseTimer', [], DEADLINE));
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
    this.#views.set(view.member, view);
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
