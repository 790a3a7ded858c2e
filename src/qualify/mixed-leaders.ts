/** An upgraded server returns as a follower, so lockstep has it lead while others still run the old version. */
import { poll } from '../io/waits.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import type { Disturbances } from './disturbances.js';
import { groupsOf, type ReplicaGroup } from './replica-groups.js';
import type { TestedStream } from './stream.js';
import { MIXED_LEADER } from './untested.js';

/** A leader may hand over to another old server. Only those since 2.11 could be told a successor. */
const STEP_DOWNS = { withinMs: 20_000, everyMs: 1_000 };

interface Group extends ReplicaGroup {
  /** It had one replica at each look, and so no mix of versions. */
  isAlone: boolean;
}

/** A rolling upgrade between two of its steps. */
interface Stage {
  /** A step-down could end the stall of any other stream before it counts. */
  readonly working: readonly TestedStream[];
  readonly upgraded: readonly string[];
  /** Only one upgrade is left. */
  readonly isLast: boolean;
}

/** The servers of a group that has a leader. */
interface Members {
  readonly isLeaderNew: boolean;
  /** How many run each version. */
  readonly old: number;
  readonly fresh: number;
}

export class MixedLeaders {
  readonly #streams: readonly TestedStream[];
  readonly #admin: JetStreamAdmin;
  readonly #disturbances: Disturbances;
  /** Those in which no upgraded server was seen to lead an old one; null: no upgrade has waited for another. */
  #open: Group[] | null = null;

  constructor(streams: readonly TestedStream[], admin: JetStreamAdmin, disturbances: Disturbances) {
    this.#streams = streams;
    this.#admin = admin;
    this.#disturbances = disturbances;
  }

  /** Call it at the end of a wait between two upgrades. */
  async look(upgraded: readonly string[]): Promise<void> {
    const open = this.#open ?? this.#groups();
    const isMet = await Promise.all(
      open.map(async (group) => {
        const members = await membersOf(group, upgraded);
        group.isAlone &&= members !== null && members.old + members.fresh === 1;
        return members !== null && members.isLeaderNew && members.old > 0;
      }),
    );
    this.#open = open.filter((_, at) => !isMet[at]);
  }

  /** Makes the old leaders step down whose last chance that is. True: one was asked, so the work has to be awaited again. */
  async move(
    { working, upgraded, isLast }: Stage,
    signal: AbortSignal,
    times = STEP_DOWNS,
  ): Promise<boolean> {
    let wasAsked = false;
    const isDue = (members: Members): boolean =>
      !members.isLeaderNew && members.fresh > 0 && (isLast || members.old === 1);
    const isSettled = async (group: Group): Promise<boolean> => {
      const { name } = group.stream;
      // Beside another fault, a step-down could be to blame for what that one is meant to show.
      if (signal.aborted || this.#disturbances.isInEffect) return true;
      const members = await membersOf(group, upgraded);
      if (members === null) return false;
      if (!isDue(members)) return true;
      wasAsked = true;
      const fromMs = Date.now();
      this.#disturbances.upset(`${MIXED_LEADER} ${name} ${fromMs}`, fromMs, false, {
        streams: [name],
      });
      // The next look shows whether it has worked.
      await group.stepDown().catch(() => undefined);
      this.#disturbances.attempt({ fromMs, untilMs: Date.now() });
      return false;
    };
    const groups = (this.#open ?? []).filter(({ stream }) => working.includes(stream));
    await Promise.all(groups.map((group) => poll(times, () => isSettled(group))));
    return wasAsked;
  }

  /** Call it after the last upgrade. A single one has no wait, and so no look. */
  noteUnmet(): void {
    const unmet = this.#open?.filter(({ isAlone }) => !isAlone) ?? this.#groups();
    for (const { stream } of unmet) stream.untested.push(MIXED_LEADER);
  }

  #groups(): Group[] {
    return groupsOf(this.#streams, this.#admin).map((group) => ({ ...group, isAlone: true }));
  }
}

/** Null: it has no leader, or gives no answer. */
async function membersOf(group: Group, upgraded: readonly string[]): Promise<Members | null> {
  const { leader, followers } = await group.placement();
  if (leader === null) return null;
  const servers = [leader, ...followers.map(({ server }) => server)];
  const old = servers.filter((server) => !upgraded.includes(server)).length;
  return { isLeaderNew: upgraded.includes(leader), old, fresh: servers.length - old };
}
