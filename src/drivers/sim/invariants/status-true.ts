/**
 * The status of a replica agrees with its events, its disk and the messages that it read. The
 * election coordinator, the triggers of faults and every report rely on it. After a failed write a
 * replica says so, and sends its peers nothing more.
 */
import type { Member } from '../../../base/member.js';
import type { Role } from '../../../core/raft/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife, type Life } from './invariant.js';

/** A whole status is costly, so it is read after one turn in this many. */
const EVERY_TURNS = 16;

type Same = <T>(what: string, stated: T, seen: T) => void;

interface Seen {
  readonly commit: number;
  readonly heardAt: ReadonlyMap<Member, number>;
}

export const statusTrue = ofLife('status true', (life, say) => {
  const { node, run } = life;
  let replica: Replica;
  let told: { role: Role; term: number; leader: Member | null } | null = null;
  let [commit, appliedTerm, turns] = [0, 0, 0];
  const heardAt = new Map<Member, number>();
  const same: Same = (what, stated, seen) => {
    if (stated !== seen)
      say(`${node.member} states ${what} as ${String(stated)}, not ${String(seen)}`);
  };
  return {
    started(started) {
      replica = started;
      commit = started.log.commit;
    },
    role: (event) => (told = event),
    commit: ({ index }) => (commit = index),
    apply: ({ term }) => (appliedTerm = term),
    reads: ({ from }) => heardAt.set(from, node.ticks),
    sent(message) {
      const { failed, log } = replica;
      if (failed !== null) say(`${node.member} sends ${message.type} after a write failed`);
      // The log of a candidate does not change while its requests wait for the disk.
      if (message.type !== 'vote' || message.pre || log.role !== 'candidate') return;
      if (message.term !== log.term) return;
      same('its last index', message.lastIndex, log.lastIndex);
      same('its last term', message.lastTerm, log.status().lastTerm);
    },
    turned({ failed, log }) {
      if (failed !== null) same('its role after a failed write', log.role, 'follower');
    },
    worked({ log, applied, serving }) {
      if (told === null) return;
      same('its role', log.role, told.role);
      same('its term', log.term, told.term);
      same('its leader', log.leader, told.leader);
      if (log.role !== 'follower')
        same('its leader', log.leader, life.leads === null ? null : node.member);
      same('its applied index', applied, Math.min(log.commit, log.durableIndex));
      same('serving', serving, life.leads !== null && (!run.hasRaft || appliedTerm === log.term));
      if (node.disk.isIdle) same('its durable index', log.durableIndex, log.lastIndex);
      if (++turns % EVERY_TURNS === 0) readStatus(life, replica, { commit, heardAt }, same);
    },
  };
});

function readStatus(life: Life, replica: Replica, seen: Seen, same: Same): void {
  const { node, run } = life;
  const { commit, heardAt } = seen;
  const { raft, applied } = replica.status();
  const { written } = node.disk;
  same('its last index', raft.lastIndex, written.lastIndex);
  same('its commit index', raft.commit, commit);
  same('its applied index', applied, replica.applied);
  same('its successor', raft.transferringTo, life.transfer?.to ?? null);
  if (!run.hasRaft) return;
  same('its last term', raft.lastTerm, written.termAt(written.lastIndex) ?? 0);
  for (const { member } of run.votersOf(node)) {
    const silent = member === node.member ? 0 : node.ticks - (heardAt.get(member) ?? -Infinity);
    same(`hearing ${member}`, raft.hears.includes(member), silent < run.limits.electionTicksMax);
  }
}
