/** `lockstep nats scenario`: prints a scenario with the streams and consumers of a live cluster. */
import { stringify } from 'yaml';
import { ruleError, toErrorData, usageError } from '../../base/errors.js';
import { printable } from '../../base/text.js';
import { resolveSettings } from '../../nats/connect/settings.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { givenUp, isTransient } from '../../nats/jetstream/requests.js';
import { describeLive } from '../../qualify/live.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { connectionOf } from '../connection-options.js';
import { warn } from '../warn.js';

/** Errors: usage; timeout. */
export async function natsScenario(
  names: readonly string[],
  flags: ConnectionFlags,
): Promise<string> {
  const wrong = names.find((name) => !isStreamName(name));
  if (wrong !== undefined) throw usageError('streams', wrong, 'the name of a stream');
  const settings = resolveSettings(connectionOf(flags, process.env), process.env);
  await using access = await JetStreamAccess.open(settings);
  const { scenario, leftOut } = await describeLive(access.api, names).catch((error: unknown) => {
    const { code, message } = toErrorData(error);
    throw code === 'originRefused' && !isTransient(error)
      ? ruleError('streams', message)
      : givenUp(error);
  });
  const lines = leftOut.map((text) => printable(`left out: ${text}`));
  for (const line of lines) warn(line);
  if (scenario.streams.length === 0)
    throw ruleError('streams', 'this account has none that lockstep can test');
  return `${lines.map((line) => `# ${line}\n`).join('')}${stringify(scenario)}`;
}
