/** The watches and consumers that delivered nothing. They leave no step, so no point or proof knows them. */
import type { ListedConsumer } from '../../../testbed/client.js';
import type { Traffic } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import { actsAsDurable, identityIn } from './consumers.js';
import type { Source } from './sites.js';

/**
 * A consumer that is not durable counts only while the service is subscribed, unlike one look at a bucket.
 *
 * @internal
 */
export function silentSourcesOf(
  instances: readonly Service[],
  consumers: readonly ListedConsumer[],
  traffic: Traffic,
): Source[] {
  const keyOf = ({ stream = '', consumer = '' }: Source): string =>
    `${stream} ${identityIn(traffic, { stream, consumer })}`;
  const names = instances.map(({ name }) => name);
  const heard = new Set(
    traffic.steps
      .filter(({ kind, service }) => kind === 'delivery' && names.includes(service))
      .map(keyOf),
  );
  const durables = consumers
    .filter((each) => actsAsDurable(each, traffic.earlierConsumers))
    .map(({ stream, name }) => ({ stream, consumer: name }));
  return instances
    .flatMap(({ proxies: { observer } }) => [
      ...observer.consuming,
      ...durables.filter(({ stream, consumer }) => observer.reads(stream, consumer)),
    ])
    .filter((feed) => !heard.has(keyOf(feed)))
    .map(({ stream, consumer }) =>
      durables.some((each) => each.stream === stream && each.consumer === consumer)
        ? { stream, consumer }
        : { stream },
    );
}
