/**
 * A leader whose own version has a majority need not hear the other version. So in a rolling upgrade, lockstep has a
 * server of each version lead while that version is a minority.
 */
import { poll } from '../io/waits.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import type { Disturbances } from './disturbances.js';
import { groupsOf, type ReplicaGroup } from './replica-groups.js';
import type { TestedStream } from './stream.js';
import { NEW_LEADER, OLD_LEADER } from './untested.js';

/** A leader may hand over to another server of its version. Only those since 2.11 could be told a successor. */
const STEP_DOWNS = { withinMs: 20_000, everyMs: 1_000 };

type Version = 'old' | 'new';

const TOPICS: Readonly<Record<Version, string>> = { new: NEW_LEADER, old: OLD_LEADER };

interface Group extends ReplicaGroup {
  /** It had one replica at each look, and so no mix of versions. */
  isAlone: boolean;
  /** The versions that have yet to lead it as a minority. */
  readonly open: Set<Version>;
}

/** A rolling upgrade between two of its steps. */
interface Stage {
  /** A step-down could end the stall of any other stream before it counts. */
  readonly working: readonly TestedStream[];
  readonly upgraded: readonly string[];
  /** Only one upgrade is left. */
  readonly isLast: boolean;
}

/** How many servers of a group run each version, and which one its leader runs. */
interface Members extends Readonly<Record<Version, number>> {
  readonly leader: Version;
}

export class MixedLeaders {
  readonly #streams: readonly TestedStream[];
  readonly #admin: JetStreamAdmin;
  readonly #disturbances: Disturbances;
  /** Null: no upgrade has waited for another. */
  #groups: Group[] | null = null;

  constructor(streams: readonly TestedStream[], admin: JetStreamAdmin, disturbances: Disturbances) {
    this.#streams = streams;
    this.#admin = admin;
    this.#disturbances = disturbances;
  }

  /** Call it at the end of a wait between two upgrades. */
  async look(upgraded: readonly string[]): Promise<void> {
    this.#groups ??= this.#allGroups();
    await Promise.all(
      this.#groups.map(async (group) => {
        const members = await membersOf(group, upgraded);
        group.isAlone &&= members !== null && members.old + members.new === 1;
        if (members !== null && isMinority(members.leader, members))
          group.open.delete(members.leader);
      }),
    );
  }

  /** Moves the leaders to a version whose last chance that is. True: one was asked, so the work has to be awaited again. */
  async move(
    { working, upgraded, isLast }: Stage,
    signal: AbortSignal,
    times = STEP_DOWNS,
  ): Promise<boolean> {
    let wasAsked = false;
    const isSettled = async (group: Group): Promise<boolean> => {
      const { name } = group.stream;
      // Beside another fault, a step-down could be to blame for what that one is meant to show.
      if (signal.aborted || this.#disturbances.isInEffect) return true;
      const members = await membersOf(group, upgraded);
      if (members === null) return false;
      const due = [...group.open].filter((version) => isLastChance(version, members, isLast));
      if (due.length === 0 || due.includes(members.leader)) return true;
      wasAsked = true;
      const fromMs = Date.now();
      this.#disturbances.upset(`mixed leader ${name} ${fromMs}`, fromMs, false, {
        streams: [name],
      });
      // The next look shows whether it has worked.
      await group.stepDown().catch(() => undefined);
      this.#disturbances.attempt({ fromMs, untilMs: Date.now() });
      return false;
    };
    const groups = (this.#groups ?? []).filter(
      ({ stream, open }) => open.size > 0 && working.includes(stream),
    );
    await Promise.all(groups.map((group) => poll(times, () => isSettled(group))));
    return wasAsked;
  }

  /** Call it after the last upgrade. A single one has no wait, and so no look. */
  noteUnmet(): void {
    const mixed = this.#groups?.filter(({ isAlone }) => !isAlone) ?? this.#allGroups();
    for (const { stream, open } of mixed)
      for (const version of open) stream.untested.push(TOPICS[version]);
  }

  #allGroups(): Group[] {
    return groupsOf(this.#streams, this.#admin).map((group) => ({
      ...group,
      isAlone: true,
      open: new Set(['new', 'old']),
    }));
  }
}

/** Whether a leader of this version needs a server of the other one to commit. */
function isMinority(version: Version, members: Members): boolean {
  return members[version] > 0 && 2 * members[version] <= members.old + members.new;
}

/** Whether the next upgrade can end the time in which this version is a minority. */
function isLastChance(version: Version, members: Members, isLast: boolean): boolean {
  const next = { ...members, old: members.old - 1, new: members.new + 1 };
  return isMinority(version, members) && (isLast || !isMinority(version, next));
}

/** Null: it has no leader, or gives no answer. */
async function membersOf(group: Group, upgraded: readonly string[]): Promise<Members | null> {
  const { leader, followers } = await group.placement();
  if (leader === null) return null;
  const servers = [leader, ...followers.map(({ server }) => server)];
  const old = servers.filter((server) => !upgraded.includes(server)).length;
  return { leader: upgraded.includes(leader) ? 'new' : 'old', old, new: servers.length - old };
}
