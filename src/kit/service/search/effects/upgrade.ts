/** What a rolling restart adds if the servers come back as another version. */
import { groupBy } from '../../../../base/collections.js';
import { counted } from '../../../../base/text.js';
import { awaitWork } from '../await-work.js';
import type { Injection, Situations } from '../injection.js';

export const ON_THE_NEW_VERSION =
  'a start and the other faults on the new version (search again with it as natsServer)';

export interface MixedWork {
  readonly situation: string;
  /** False: the test had no work for that service, or it cannot be seen. */
  readonly hasWorked: boolean;
}

/**
 * Requires work of each service while all servers run. Errors: timeout.
 *
 * @param upgraded  how many of them have the new version
 * @internal
 */
export async function workOnMixedVersions(upgraded: number, on: Injection): Promise<MixedWork[]> {
  const sinceMs = Date.now();
  const when = `with ${counted(upgraded, 'server')} upgraded`;
  const running = on.services.filter(({ isUp }) => isUp);
  const all: MixedWork[] = [];
  for (const [group, services] of groupBy(running, (each) => each.group)) {
    const names = services.map(({ name }) => name);
    const isMet = (): boolean => on.recovery.hasWorked(names, sinceMs);
    const demand = { what: `${group} to work ${when}`, services, isMet };
    const hasWorked = !on.parts.traffic.isOpaque && (isMet() || (await awaitWork(demand, on)));
    all.push({ situation: `work of ${group} ${when}`, hasWorked });
  }
  return all;
}

/** @internal */
export function situationsOfUpgrade(mixed: readonly MixedWork[], on: Injection): Situations {
  const where = (hasWorked: boolean): string[] =>
    mixed.flatMap((each) => (each.hasWorked === hasWorked ? each.situation : []));
  const always = on.servers.upgrades ? [ON_THE_NEW_VERSION] : [];
  return { tested: where(true), notTested: [...where(false), ...always] };
}
