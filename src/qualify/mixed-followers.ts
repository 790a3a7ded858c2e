/**
 * Between two upgrades a majority can do all the work, and the next upgrade repairs a follower that has done none.
 * So each follower has to show on its own monitoring port that it keeps up, and its leader has to hear of that.
 */
import { defined } from '../base/collections.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import { duration, listed } from '../base/text.js';
import { passes } from '../io/waits.js';
import { POLL_MS } from '../testbed/monitor.js';
import type { Disturbances } from './disturbances.js';
import type { Inventory } from './inventory.js';
import type { ReplicaGroup } from './replica-groups.js';
import { stallLimitOf, type StallLimits } from './stall-limits.js';
import type { Obstacle } from './symptoms.js';
import { MIXED_WORK } from './untested.js';
import { stateOf } from './workloads/consumer-replicas.js';

/** A leader that has not moved for this long may have nothing to send. */
const AT_REST_MS = 5_000;
/** Fewer messages show no trend, because their acknowledgements may be on their way to a follower. */
const TREND_MIN = 20;

interface Setting {
  readonly inventory: Pick<Inventory, 'infosOf' | 'hasFollowerStates'>;
  readonly limits: StallLimits;
  readonly disturbances: Pick<Disturbances, 'isStruck'>;
  /** The time between two looks. */
  readonly everyMs?: number;
}

interface Replica {
  /** The last sequence of a stream, or the number of a consumer's last delivery. */
  readonly position: number;
  readonly unacknowledged: number;
}

interface Follower extends Replica {
  /** Both are what its leader says. */
  readonly isCurrent: boolean;
  readonly lag: number;
}

interface Look {
  readonly atMs: number;
  readonly leader: Replica;
  /** By server. */
  readonly followers: ReadonlyMap<string, Follower>;
}

/** A follower and its leader at one look. */
type Pair = readonly [Follower, Replica];

interface Duty {
  /** @param mayDrop  the leader can forget pending messages without telling its followers */
  readonly isMet: (now: Pair, first: Pair, mayDrop: boolean) => boolean;
  /** After the time of a stall: false, if slowness or a lack of work can explain it. */
  readonly isFailed: (now: Pair, first: Pair) => boolean;
  readonly failure: string;
}

const DUTIES: readonly Duty[] = [
  {
    isMet: ([now], [, leader]) => now.position >= leader.position,
    isFailed: ([now], [first]) => now.position === first.position,
    failure: 'stood still',
  },
  {
    // Else it is no part of a majority.
    isMet: ([now], [first]) => now.isCurrent || now.lag < first.lag,
    isFailed: ([now], [first]) => now.position > first.position,
    failure: 'was not heard',
  },
  {
    isMet: (now, [first], mayDrop) => surplusOf(now) <= 0 || (mayDrop && takesMost(now[0], first)),
    isFailed: (now, first) => surplusOf(now) - surplusOf(first) >= TREND_MIN,
    failure: 'missed acknowledgements',
  },
];

function surplusOf([follower, leader]: Pair): number {
  return follower.unacknowledged - leader.unacknowledged;
}

function takesMost(now: Replica, first: Replica): boolean {
  const delivered = now.position - first.position;
  return delivered >= TREND_MIN && 2 * (now.unacknowledged - first.unacknowledged) <= delivered;
}

/** A follower that fails a duty while its leader goes on is recorded as a stall, and any other lag as not tested. */
export async function untilFollowing(
  groups: readonly ReplicaGroup[],
  setting: Setting,
  signal: AbortSignal,
): Promise<void> {
  const reporting = groups.filter(
    ({ consumer }) => consumer === null || setting.inventory.hasFollowerStates,
  );
  await Promise.all(
    reporting.map(async (group) => {
      const outcome = await follow(group, setting, signal);
      if (outcome === 'unknown') group.stream.untested.push(MIXED_WORK);
      else if (outcome !== 'followed') group.stream.mixedStalls.push(outcome);
    }),
  );
}

async function follow(
  group: ReplicaGroup,
  { inventory, limits, disturbances, everyMs = POLL_MS }: Setting,
  signal: AbortSignal,
): Promise<Obstacle | 'followed' | 'unknown'> {
  const first = await lookAt(group, inventory);
  if (first === null) return 'unknown';
  let open = DUTIES.flatMap((duty) =>
    Array.from(first.followers, ([server, follower]) => ({
      duty,
      server,
      start: [follower, first.leader] as const,
    })),
  );
  let [latest, movedMs] = [first, first.atMs];
  for (;;) {
    const { atMs, leader, followers } = latest;
    if (open.some(({ server }) => !followers.has(server))) return 'unknown';
    const pairOf = (server: string): Pair => [followers.get(server)!, leader];
    const mayDrop = group.mayDrop();
    open = open.filter(({ duty, server, start }) => !duty.isMet(pairOf(server), start, mayDrop));
    if (open.length === 0) return 'followed';
    if (disturbances.isStruck(first.atMs, atMs) || atMs - movedMs > AT_REST_MS) return 'unknown';
    if (movedMs - first.atMs > stallLimitOf(group.stream, limits)) {
      const failed = open.filter(({ duty, server, start }) => duty.isFailed(pairOf(server), start));
      return stallOf(group, failed, movedMs - first.atMs) ?? 'unknown';
    }
    const next = (await passes(everyMs, signal)) ? await lookAt(group, inventory) : null;
    if (next === null) return 'unknown';
    if (next.leader.position > leader.position) movedMs = next.atMs;
    latest = next;
  }
}

/** Null: it has no leader, or a server gives no answer. */
async function lookAt(
  { stream, consumer, placement }: ReplicaGroup,
  inventory: Setting['inventory'],
): Promise<Look | null> {
  const { leader, followers } = await placement();
  const infos = await inventory.infosOf(stream.name, consumer).catch(() => null);
  if (leader === null || infos === null) return null;
  const replicaOn = (server: string): Replica => {
    const info: Json = infos.get(server) ?? {};
    const { lastDeliverySeq, unacknowledged } = stateOf(info);
    const lastSeq = numberOf(objectOf(info['state'])['last_seq']);
    return { position: consumer === null ? lastSeq : lastDeliverySeq, unacknowledged };
  };
  return {
    atMs: Date.now(),
    leader: replicaOn(leader),
    followers: new Map(
      followers.map((each) => [each.server, { ...each, ...replicaOn(each.server) }]),
    ),
  };
}

/** It tells of the first duty that has failed. Null: none has. */
function stallOf(
  { consumer }: ReplicaGroup,
  failed: readonly { readonly duty: Duty; readonly server: string }[],
  ms: number,
): Obstacle | null {
  const first = failed[0]?.duty;
  if (first === undefined) return null;
  const servers = failed.flatMap(({ duty, server }) => (duty === first ? server : []));
  const what = consumer === null ? 'its follower' : `the follower of its consumer ${consumer}`;
  return {
    symptom: 'behind',
    amount: servers.length,
    parts: ['followers'],
    isFinal: true,
    ...defined({ consumer: consumer ?? undefined }),
    text: `for ${duration(ms)} between two upgrades ${what} on ${listed(servers)} ${first.failure}, while the leader went on`,
  };
}
