/** Scenarios on real servers. Without a nats-server their suites skip, with the reason. */
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { natsDriver } from '../../../src/drivers/nats/driver.js';
import { lacksServer } from '../../../src/nats/servers/binary.js';
import type { ClusterEvent } from '../../../src/run/driver.js';
import { planScenario } from '../../../src/scenario/parse.js';
import { play, type PlayResult } from '../../../src/run/play.js';

const lack = lacksServer(process.env);

/** A suite on servers of its own. */
export function onServers(title: string, suite: () => void): void {
  if (lack === null || process.env['LOCKSTEP_REQUIRE_NATS'] === '1') describe(title, suite);
  else {
    describe(title, () => {
      it.skip(lack, () => undefined);
    });
  }
}

export interface Played extends PlayResult {
  readonly events: readonly ClusterEvent[];
}

/** Plays a scenario as a file would hold it. @param told  of each event as it comes */
export async function played(
  raw: Readonly<Record<string, unknown>>,
  told?: (event: ClusterEvent) => void,
): Promise<Played> {
  const plan = planScenario({ version: 1, name: 'a test', ...raw }, 'test', () => '');
  const events: ClusterEvent[] = [];
  const options = { driver: natsDriver, hasher: await loadHasher(), replay: '' };
  const result = await play(plan, {
    ...options,
    onEvent: (event) => {
      events.push(event);
      told?.(event);
    },
  });
  return { ...result, events };
}

/** Every replica of three ended with exactly this. */
export function expectState(
  { summary }: PlayResult,
  state: { first: number; last: number; messages: number; deleted: number },
  ids: readonly string[] = ['r1', 'r2', 'r3'],
): void {
  const [digest] = summary.replicas.map((replica) => replica.digest);
  expect(summary.replicas).toEqual(ids.map((id) => ({ id, ...state, digest })));
}
