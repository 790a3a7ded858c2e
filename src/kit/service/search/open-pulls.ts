/** A service may pause after a message. It is idle only when it waits for the next one. */
import { numberOf } from '../../../base/json.js';
import { poll } from '../../../io/waits.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { Step } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import type { TestParts } from '../test-parts.js';

/** One that polls without waiting never has an open pull request. */
const FOR_A_PULL = { withinMs: 3_000, everyMs: 50 };

/**
 * Waits until one of their pull consumers reports a request of each instance that reads it.
 *
 * @internal
 */
export async function untilPulling(
  instances: readonly Service[],
  { client, traffic, signal }: TestParts,
): Promise<void> {
  const readersOf = ({ stream, consumer }: Step): number =>
    instances.filter(({ proxies }) => proxies.observer.hasPulled(stream!, consumer!)).length;
  const deliveries = traffic.steps.filter(({ kind }) => kind === 'delivery');
  const latest = new Map(deliveries.map((step) => [sourceKey(step), step]));
  const pulled = [...latest.values()].filter((step) => readersOf(step) > 0);
  const isAwaited = (step: Step): Promise<boolean> =>
    client
      .ask((admin) => admin.consumerInfo(step.stream!, step.consumer!))
      .then(
        (info) => numberOf(info['num_waiting']) >= readersOf(step),
        // The service may have deleted it.
        () => false,
      );
  const look = async (): Promise<boolean> =>
    signal.aborted || (await Promise.all(pulled.map(isAwaited))).includes(true);
  if (pulled.length > 0) await poll(FOR_A_PULL, look);
}
