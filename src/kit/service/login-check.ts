/** Tries `natsOptions.login`, and explains a refusal in the words of that option. */
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { SettingNames, Settings } from '../../nats/connect/settings.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { CONNECT_WITHIN_MS } from '../../nats/jetstream/placement.js';

const KEYS: SettingNames = {
  authority: 'tlsCa',
  certificate: 'tlsCert and tlsKey',
  credentials: 'creds, or user and password',
};

/** Errors: usage; harness, if no server answers. */
export async function checkLogin(settings: Settings): Promise<void> {
  try {
    const admin = await JetStreamAdmin.open({
      ...settings,
      names: KEYS,
      timeoutMs: CONNECT_WITHIN_MS,
    });
    await admin[Symbol.asyncDispose]();
  } catch (error) {
    const { code, message } = toErrorData(error);
    if (code === 'usage') throw new LockstepError(code, `natsOptions.login: ${message}`);
    // With TLS 1.3, a server that refuses a certificate disconnects after a successful handshake.
    const hint =
      settings.tlsCert === null ? '' : '; the ca_file of the servers may not trust tlsCert';
    throw new LockstepError('harness', `natsOptions.login: ${message}${hint}`);
  }
}
