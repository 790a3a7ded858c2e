/** The flags that choose the binaries and the configuration of the servers that a command starts. */
import { ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { listing } from '../../io/input-file.js';
import { isSameFile } from '../../io/output-file.js';
import { sealFile } from '../../nats/config/seal.js';
import { binaryOf, binaryWord, defaultBinary } from '../../nats/servers/binary.js';
import type { ServerSetup } from '../../testbed/testbed.js';
import type { GivenFlags } from '../flag-rules.js';
import { warn } from '../warn.js';

export interface ServerFlags {
  readonly natsServer?: string;
  readonly upgradeTo?: string;
  readonly config?: string;
}

export function givenServerFlags({ natsServer, upgradeTo, config }: ServerFlags): GivenFlags {
  return { '--nats-server': natsServer, '--upgrade-to': upgradeTo, '--config': config };
}

/** Without the fault `upgrade`, a pass says nothing about the second version. */
export function warnOfUnusedUpgrade(
  { upgradeTo }: ServerFlags,
  faults: readonly { readonly action: { readonly kind: string } }[],
): void {
  if (upgradeTo === undefined || faults.some(({ action }) => action.kind === 'upgrade')) return;
  const remedy = 'list a fault such as { upgrade: r1, at: 5s }, or use lockstep nats compare';
  warn(`--upgrade-to: no fault is an upgrade, so ${plain(upgradeTo)} is not tested; ${remedy}`);
}

/** The flags with which a replay gets the same versions. */
export function replayFlags(
  { config }: ServerFlags,
  setup: ServerSetup,
  { version, upgradeTo }: Omit<ServerSummary, 'config'>,
): ServerFlags {
  return {
    natsServer: binaryWord(setup.binary, version),
    ...(upgradeTo !== null && { upgradeTo: binaryWord(setup.upgradeTo!, upgradeTo) }),
    ...(config !== undefined && { config }),
  };
}

/**
 * @param reads  gets the files of the configuration, so that no output replaces one
 * Errors: usage.
 */
export async function serverSetupOf(flags: ServerFlags, reads: string[]): Promise<ServerSetup> {
  const { natsServer, upgradeTo, config } = flags;
  const binaries = {
    binary: await (natsServer === undefined
      ? defaultBinary()
      : binaryOf('--nats-server', natsServer)),
    upgradeTo: upgradeTo === undefined ? undefined : await binaryOf('--upgrade-to', upgradeTo),
  };
  if (binaries.upgradeTo !== undefined && isSameFile(binaries.binary, binaries.upgradeTo))
    throw ruleError(plain(upgradeTo!), 'both versions are this program; name two different ones');
  if (config === undefined) return binaries;
  const options = { option: '--config', accounts: 'own', readFile: listing(reads) } as const;
  return { ...binaries, sealed: sealFile(config, options) };
}
