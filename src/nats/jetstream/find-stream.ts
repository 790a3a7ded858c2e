/** Finds a stream that a user named. If that fails, the error explains why in the user's terms. */
import { LockstepError } from '../../base/errors.js';
import { nearest } from '../../io/usage-errors.js';
import { API_ERROR } from '../assumptions.js';
import { apiErrorOf, isNotEnabled } from './requests.js';
import type { JetStreamApi } from './api.js';

/**
 * Returns the result of `describe`. Errors: usage, if there is no JetStream or no such stream;
 * otherwise those of `describe`.
 */
export async function findStream<T>(
  api: JetStreamApi,
  stream: string,
  describe: () => Promise<T>,
): Promise<T> {
  try {
    return await describe();
  } catch (error) {
    if (isNotEnabled(error)) {
      throw new LockstepError('usage', absence(api.prefix));
    }
    if (apiErrorOf(error) !== API_ERROR.streamNotFound) throw error;
    const names = await api.streamNames().catch(() => []);
    throw new LockstepError('usage', `stream ${stream} not found${nearest(stream, names)}`);
  }
}

/** If nothing answers at a prefix, the prefix was probably mistyped. */
function absence(prefix: string): string {
  const text = 'JetStream is not enabled on this server, account or domain';
  const domain = /^\$JS\.([^.]+)\.API$/.exec(prefix)?.[1];
  if (prefix === '$JS.API') return text;
  const given = domain === undefined ? `--js-api-prefix ${prefix}` : `--js-domain ${domain}`;
  return `${text}: nobody answers at ${prefix} (${given}, or the context's)`;
}
