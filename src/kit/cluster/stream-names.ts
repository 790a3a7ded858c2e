/** The names of a test cluster's streams on its servers. */
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import type { StreamNames } from '../../run/driver.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';

/** Errors: usage. */
export function checkStreams(streams: StreamNames): void {
  checkKeys('streams', streams, ['origin', 'mirror']);
  for (const [which, name] of Object.entries(streams) as [string, unknown][]) {
    if (typeof name === 'string' && isStreamName(name)) continue;
    throw refusal(`streams.${which}`, name, 'the name of a stream, such as ORDERS');
  }
  const { origin = 'ORIGIN', mirror = 'MIRROR' } = streams;
  if (origin !== mirror) return;
  throw new LockstepError('usage', `streams: two streams cannot both be called ${plain(origin)}`);
}
