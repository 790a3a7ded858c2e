/** Keeps instances from the work that they share with others. */
import { LockstepError } from '../../../base/errors.js';
import { listed } from '../../../base/text.js';
import { passes, poll } from '../../../io/waits.js';
import { listConsumers } from '../../../testbed/client.js';
import { SharedWork } from '../proxy/shared-work.js';
import type { Service } from '../service.js';
import type { TestParts } from '../test-parts.js';

const FOR_A_CONNECTION = { withinMs: 30_000, everyMs: 10 };
/** An instance may be ready before it asks for work, and only that shows which work it shares. */
const FOR_A_FIRST_PULL = { withinMs: 10_000, everyMs: 10 };
const FOR_THE_CONSUMERS = { withinMs: 30_000, everyMs: 100 };
/** A subscription, or its end, has to reach the other servers. */
export const SPREADS_WITHIN_MS = 200;

/**
 * Disconnects them. One that the test may need for its requests connects again at once, but cannot
 * ask for shared work. Returns a function that ends all this. Errors: harness.
 *
 * @internal
 */
export async function setAside(
  away: readonly Service[],
  left: readonly Service[],
  parts: TestParts,
): Promise<() => void> {
  const publishesUnasked = [...away, ...left].some(
    ({ proxies }) => proxies.observer.publishesUnasked,
  );
  const detail = ` (to leave the work to ${listed(left.map(({ name }) => name))})`;
  const admits = new Map(
    away.map((instance) => {
      const { process } = instance.proxies.observer;
      if (!publishesUnasked && process.inHand.isEmpty) process.onHarmlessBreak();
      parts.faults.add({ fault: 'disconnect', on: instance.name, detail }, parts.traffic.lastAcked);
      return [instance, instance.proxies.reject()];
    }),
  );
  const takers = left.map(({ proxies }) => proxies.observer);
  const haveAsked = (): boolean => takers.some(({ canShareWork }) => canShareWork);
  await poll(FOR_A_FIRST_PULL, () => parts.signal.aborted || haveAsked());
  const work = new SharedWork(takers);
  const needed = away.filter(
    (each) => each.isUp && (each.hasPort || each.proxies.observer.listensBeside(work)),
  );
  const ends = [...admits.values(), ...needed.map(({ proxies }) => proxies.observer.leave(work))];
  const end = (): void => {
    for (const each of ends) each();
  };
  if (needed.length === 0) return end;
  if (!(await dropPullRequests(parts))) {
    end();
    throw new LockstepError('harness', 'it could not be injected: the consumers gave no state');
  }
  for (const instance of needed) admits.get(instance)!();
  await untilConnected(needed, parts.signal);
  return end;
}

/** @internal */
export async function untilConnected(all: readonly Service[], signal: AbortSignal): Promise<void> {
  await poll(FOR_A_CONNECTION, () => signal.aborted || all.every((each) => each.server() !== null));
}

/**
 * A client subscribes to the same inbox again, which would revive its old pull request. A consumer drops
 * those without a subscriber when it reports its state. False: one did not. Upstream: consumer.go, processWaiting.
 */
async function dropPullRequests({ client, signal }: TestParts): Promise<boolean> {
  await passes(SPREADS_WITHIN_MS, signal);
  const haveReported = (): Promise<boolean> =>
    client.ask(listConsumers).then(
      () => true,
      () => signal.aborted,
    );
  return poll(FOR_THE_CONSUMERS, haveReported);
}
