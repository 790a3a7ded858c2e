/** The command that executes a run again, without credentials. */
import { commandLine } from '../../io/program.js';
import { variable } from '../../kit/environment.js';
import { withoutCredentials } from '../../nats/connect/options.js';
import { defaultBinary, versionOf } from '../../nats/servers/binary.js';
import type { ServerSetup } from '../../testbed/testbed.js';
import { shownConnection } from '../connection-options.js';
import { wordsOf } from '../flag-rules.js';
import { givenServerFlags, replayFlags } from '../qualify/servers.js';
import type { RunFlags } from './plan.js';

export function replayCommand(scenario: string | undefined, flags: RunFlags, seed: number): string {
  const { on, origin, cluster } = flags;
  // If LOCKSTEP_ON is set, the command needs --on even for the default driver.
  const isDefault = on === 'threads' && variable(process.env, 'ON') === undefined;
  const words = wordsOf({
    '--on': !isDefault && on,
    '--origin': origin !== undefined && withoutCredentials(origin),
    '--cluster': typeof cluster === 'string' ? withoutCredentials(cluster) : cluster,
    ...shownConnection(flags),
    ...(on.includes('nats') && givenServerFlags(flags)),
    '--allow-faults': flags.allowFaults,
    '--cluster-name': flags.clusterName,
    '--replicas': flags.replicas,
    '--skip': flags.skip,
    '--fault': flags.fault,
    '--election': flags.election,
    '--time-scale': flags.timeScale,
    '--timing': on.includes('sim') && flags.timing,
    '--time-limit': flags.timeLimit,
    '--beyond-quorum': flags.beyondQuorum,
    '--seed': String(seed),
  });
  return commandLine(['run', ...(scenario === undefined ? [] : [scenario]), ...words]);
}

/** The flags of a run on one driver. On servers that lockstep starts, they name the versions. */
export async function flagsOn(
  on: string,
  flags: RunFlags,
  given: ServerSetup | null,
): Promise<RunFlags> {
  if (on !== 'nats' || flags.cluster !== undefined) return { ...flags, on };
  const setup = given ?? { binary: await defaultBinary() };
  const version = await versionOf(setup.binary);
  const upgradeTo = setup.upgradeTo === undefined ? null : await versionOf(setup.upgradeTo);
  return { ...flags, on, ...replayFlags(flags, setup, { version, upgradeTo }) };
}
