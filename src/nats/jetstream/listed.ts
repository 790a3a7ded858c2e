/**
 * A stream's own server confirms its creation, and the meta leader may apply it later. Until then
 * the meta leader answers "stream not found", to a request for its state and to a delete alike.
 * Upstream: jetstream_api.go, jsStreamInfoRequest.
 */
import { poll } from '../../io/waits.js';
import { isTransient } from './requests.js';
import { RETRY_MS } from './retry.js';

const LOOKS = { withinMs: 10_000, everyMs: RETRY_MS };

/**
 * Waits until the meta leader knows a stream that was just created. It ends at once for a user who may
 * not ask for the list, and never fails: the stream exists, and the next request says what is wrong.
 *
 * @param names  asks for `STREAM.NAMES`, which only the meta leader answers
 */
export async function untilListed(stream: string, names: () => Promise<unknown>): Promise<void> {
  await poll(LOOKS, () =>
    names().then(
      (listed) => Array.isArray(listed) && listed.includes(stream),
      (error: unknown) => !isTransient(error),
    ),
  );
}
