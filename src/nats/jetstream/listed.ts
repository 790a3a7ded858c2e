/**
 * A stream's own server confirms its creation, and the meta leader may apply it later. Until then
 * the meta leader answers "stream not found", to a request for its state and to a delete alike.
 * Upstream: jetstream_api.go, jsStreamInfoRequest.
 */
import { LockstepError } from '../../base/errors.js';
import { poll } from '../../io/waits.js';
import { PATIENCE_MS } from './retry.js';

const LOOKS = { withinMs: PATIENCE_MS, everyMs: 20 };

/**
 * Waits until the meta leader knows a stream that was just created. If no list can be had, as for a
 * user who may not ask for it, the wait ends: the stream exists all the same.
 *
 * Errors: timeout.
 *
 * @param names  asks for `STREAM.NAMES`, which only the meta leader answers
 */
export async function untilListed(stream: string, names: () => Promise<unknown>): Promise<void> {
  const isListed = (): Promise<boolean> =>
    names().then(
      (listed) => Array.isArray(listed) && listed.includes(stream),
      () => true,
    );
  if (await poll(LOOKS, isListed)) return;
  throw new LockstepError('timeout', `stream ${stream} was created, but is not among the streams`);
}
