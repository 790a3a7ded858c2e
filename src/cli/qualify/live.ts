/** `lockstep nats scenario`: prints a scenario with the streams and consumers of a live cluster. */
import { stringify } from 'yaml';
import { ruleError, toErrorData, usageError } from '../../base/errors.js';
import { printable } from '../../base/text.js';
import { resolveSettings } from '../../nats/connect/settings.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { givenUp, isTransient } from '../../nats/jetstream/requests.js';
import { describeLive, type LiveScenario } from '../../qualify/live.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { connectionOf, shownConnection } from '../connection-options.js';
import { refuseGiven } from '../flag-rules.js';
import { warn } from '../warn.js';
import { descriptionsIn } from './folder.js';

export interface ScenarioFlags extends ConnectionFlags {
  readonly folder?: string;
}

/** Errors: usage; timeout. */
export async function natsScenario(
  names: readonly string[],
  flags: ScenarioFlags,
): Promise<string> {
  const wrong = names.find((name) => !isStreamName(name));
  if (wrong !== undefined) throw usageError('streams', wrong, 'the name of a stream');
  if (flags.folder !== undefined) refuseGiven(shownConnection(flags), ': not with --folder');
  const { scenario, leftOut } = await (flags.folder === undefined
    ? describeCluster(names, flags)
    : describeLive(descriptionsIn(flags.folder), names));
  const lines = leftOut.map((text) => printable(`left out: ${text}`));
  for (const line of lines) warn(line);
  if (scenario.streams.length === 0)
    throw ruleError('streams', 'there is none that lockstep can test');
  return `${lines.map((line) => `# ${line}\n`).join('')}${stringify(scenario)}`;
}

async function describeCluster(
  names: readonly string[],
  flags: ConnectionFlags,
): Promise<LiveScenario> {
  const settings = resolveSettings(connectionOf(flags, process.env), process.env);
  await using access = await JetStreamAccess.open(settings);
  return await describeLive(access.api, names).catch((error: unknown) => {
    const { code, message } = toErrorData(error);
    const isFinal = code === 'originRefused' && !isTransient(error);
    throw isFinal ? ruleError('streams', message) : givenUp(error);
  });
}
