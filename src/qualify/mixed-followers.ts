/**
 * Between two upgrades a majority can do all the work, and the next upgrade repairs a follower that has done none.
 * So each follower has to show on its own monitoring port that it gets as far as its leader was.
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

interface Setting {
  readonly inventory: Pick<Inventory, 'infosOf' | 'hasFollowerStates'>;
  readonly limits: StallLimits;
  readonly disturbances: Pick<Disturbances, 'isStruck'>;
  /** The time between two looks. */
  readonly everyMs?: number;
}

interface Look {
  readonly atMs: number;
  readonly ofLeader: number;
  /** By server. */
  readonly ofFollowers: ReadonlyMap<string, number>;
}

/** A follower that stands still while its leader goes on is recorded as a stall, and any other lag as not tested. */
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
  const limitMs = stallLimitOf(group.stream, limits);
  const first = await lookAt(group, inventory);
  if (first === null) return 'unknown';
  let [latest, movedMs] = [first, first.atMs];
  for (;;) {
    const { atMs, ofLeader, ofFollowers } = latest;
    const behind = [...ofFollowers].filter(([, position]) => position < first.ofLeader);
    if (behind.length === 0) return 'followed';
    if (disturbances.isStruck(first.atMs, atMs) || atMs - movedMs > AT_REST_MS) return 'unknown';
    if (movedMs - first.atMs > limitMs) {
      const still = behind.flatMap(([server, position]) =>
        position === first.ofFollowers.get(server) ? server : [],
      );
      return still.length === 0 ? 'unknown' : stallOf(group, still, movedMs - first.atMs);
    }
    const next = (await passes(everyMs, signal)) ? await lookAt(group, inventory) : null;
    if (next === null) return 'unknown';
    if (next.ofLeader > ofLeader) movedMs = next.atMs;
    latest = next;
  }
}

/** Null: it has no leader, or a server gives no answer. */
async function lookAt(
  { stream, consumer, servers }: ReplicaGroup,
  inventory: Setting['inventory'],
): Promise<Look | null> {
  const [leader, ...followers] = await servers();
  const infos = await inventory.infosOf(stream.name, consumer).catch(() => null);
  if (leader === undefined || infos === null) return null;
  const positionOf = (server: string): number => {
    const info: Json = infos.get(server) ?? {};
    return consumer === null
      ? numberOf(objectOf(info['state'])['last_seq'])
      : stateOf(info).lastDeliverySeq;
  };
  return {
    atMs: Date.now(),
    ofLeader: positionOf(leader),
    ofFollowers: new Map(followers.map((server) => [server, positionOf(server)])),
  };
}

function stallOf({ consumer }: ReplicaGroup, servers: readonly string[], ms: number): Obstacle {
  const what = consumer === null ? 'it' : `its consumer ${consumer}`;
  return {
    symptom: 'behind',
    amount: servers.length,
    parts: ['followers'],
    isFinal: true,
    ...defined({ consumer: consumer ?? undefined }),
    text: `for ${duration(ms)} between two upgrades ${what} stood still on ${listed(servers)}, while its leader went on`,
  };
}
