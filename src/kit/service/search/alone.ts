/** Leaves the later work to the instance that was hit, or to the others, because each would hide that another is dead. */
import { listed } from '../../../base/text.js';
import { poll } from '../../../io/waits.js';
import type { Service } from '../service.js';
import { awaitWork, lookForWork } from './await-work.js';
import { siblingsOf, type Injection } from './injection.js';
import { setAside } from './set-aside.js';

const FOR_IDLE_SIBLINGS = { withinMs: 10_000, everyMs: 10 };
const FOR_THE_REST = { withinMs: 3_000, everyMs: 50 };

/**
 * Lets all instances take what a process has left, because that may fail only on another instance.
 * The test's later messages stay held. Returns whether the one that was hit has worked again.
 *
 * @internal
 */
export async function shareTheRest(on: Injection, isMet: () => boolean): Promise<boolean> {
  const isDone = (): Promise<boolean> =>
    lookForWork([on.service], on).then(
      (waiting) => waiting === null,
      () => false,
    );
  await poll(FOR_THE_REST, isDone, (done) => done || isMet() || on.parts.signal.aborted);
  return isMet();
}

/**
 * Sets its siblings aside, or with `othersAlone` itself, once they have nothing in hand. Returns a wait
 * for the work of the rest, at the end of which they may work again; null: it has no siblings.
 *
 * @param isMet  whether the rest has worked again
 * @param hasTheRest  whether what it had left has come again, which is awaited for a short time
 * @internal
 */
export async function leaveAlone(
  on: Injection,
  isMet: () => boolean,
  hasTheRest: () => boolean,
): Promise<(() => Promise<void>) | null> {
  const { service, services, parts, point } = on;
  const siblings = service.proxies.observer.canShareWork
    ? siblingsOf(service, services)
    : workingInstancesOf(service, services);
  if (siblings.length === 0) return null;
  const [away, left] = point.othersAlone === true ? [[service], siblings] : [siblings, [service]];
  const names = listed(left.map(({ name }) => name));
  const areIdle = (): boolean =>
    away.every(({ proxies }) => !proxies.observer.process.inHand.isBusy);
  await poll(FOR_IDLE_SIBLINGS, () => parts.signal.aborted || areIdle());
  const end = await setAside(away, left, parts);
  return async () => {
    const what = `${names} to work again without ${point.othersAlone === true ? service.name : 'the other instances'}`;
    // Before any work, only the other instances may show what it will read.
    const alike = siblings.filter(({ group }) => point.at === 'ready' && group === service.group);
    try {
      await awaitWork({ what, services: [...left, ...alike], isMet }, on);
      await poll(FOR_THE_REST, () => hasTheRest() || parts.signal.aborted);
    } finally {
      end();
    }
  };
}

/** They stand for its siblings until its first pull. */
function workingInstancesOf(service: Service, all: readonly Service[]): Service[] {
  return all.filter(
    ({ group, proxies }) => group === service.group && proxies.observer.canShareWork,
  );
}
