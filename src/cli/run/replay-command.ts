/** The command that executes a run again, without credentials. */
import { quoted } from '../../base/text.js';
import { variable } from '../../kit/environment.js';
import { commandLine } from '../../io/program.js';
import { withoutCredentials } from '../../nats/connect/options.js';
import { shownConnection } from '../connection-options.js';
import { wordsOf } from '../flag-rules.js';
import { givenServerFlags } from '../qualify/servers.js';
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

/** Names the server's binary before a command, if the user chose one for this run. */
export function serverVariable({ on, cluster, natsServer }: RunFlags): string {
  const binary = process.env['LOCKSTEP_NATS_SERVER'] ?? '';
  const isUsed = on === 'nats' && (cluster ?? natsServer) === undefined && binary !== '';
  return isUsed ? `LOCKSTEP_NATS_SERVER=${quoted(binary)} ` : '';
}
