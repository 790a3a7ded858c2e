/** Selects the drivers for `lockstep run` from --on, --cluster and related flags. */
import { LockstepError, usageError } from '../../base/errors.js';
import { driverOf } from '../../drivers/drivers.js';
import { natsDriverOn, natsDriverWith } from '../../drivers/nats/driver.js';
import type { ExternalClusterOptions } from '../../drivers/nats/external-cluster.js';
import { parseServerUrl, withLogin, type ConnectionGiven } from '../../nats/connect/options.js';
import type { Driver } from '../../run/driver.js';
import type { ServerSetup } from '../../testbed/testbed.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { connectionOf } from '../connection-options.js';
import { refuseGiven, wordsOf } from '../flag-rules.js';
import { givenServerFlags, serverSetupOf, type ServerFlags } from '../qualify/servers.js';

export interface DriverFlags extends ConnectionFlags, ServerFlags {
  /** Names of drivers, separated by commas. */
  readonly on: string;
  /** An existing cluster: its URL, or true to use the connection flags. */
  readonly cluster?: string | true;
  readonly allowFaults?: boolean;
  readonly clusterName?: string;
}

/** Null: no flag chooses the servers. Errors: usage. */
export async function setupOf(flags: DriverFlags, reads: string[]): Promise<ServerSetup | null> {
  const given = givenServerFlags(flags);
  if (!namesOf(flags).includes('nats')) refuseGiven(given, ' belongs to --on nats');
  if (flags.cluster !== undefined) refuseGiven(given, ': with --cluster no server is started');
  return wordsOf(given).length === 0 ? null : await serverSetupOf(flags, reads);
}

/** Returns the drivers in the given order. Errors: usage. */
export function driversOf(flags: DriverFlags, setup: ServerSetup | null = null): Driver[] {
  const names = namesOf(flags);
  const drivers = names.map((name) =>
    name === 'nats' && setup !== null ? natsDriverWith(setup) : driverOf('--on', name),
  );
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw usageError('--on', flags.on, 'a list of different drivers');
  if (flags.cluster === undefined) {
    const stray = flags.allowFaults === true ? '--allow-faults' : '--cluster-name';
    if (flags.allowFaults !== true && flags.clusterName === undefined) return drivers;
    throw new LockstepError('usage', `${stray} belongs to --cluster`);
  }
  if (!names.includes('nats')) throw new LockstepError('usage', '--cluster belongs to --on nats');
  return drivers.map((driver) =>
    driver.name === 'nats' ? natsDriverOn(theirCluster(flags)) : driver,
  );
}

/** Reads --cluster and its related flags. Errors: usage. */
export function theirCluster(flags: DriverFlags): ExternalClusterOptions {
  const given = connectionOf(flags, process.env);
  return {
    connection: typeof flags.cluster === 'string' ? served(flags.cluster, given) : given,
    allowFaults: flags.allowFaults === true,
    name: flags.clusterName ?? null,
  };
}

function namesOf({ on }: DriverFlags): string[] {
  return on.split(',').map((name) => name.trim());
}

function served(url: string, given: ConnectionGiven): ConnectionGiven {
  const { path, servers, ...login } = parseServerUrl('--cluster', url);
  if (path === null) return { ...withLogin(given, login), servers };
  throw usageError('--cluster', `/${path}`, 'left out: a run makes its own streams');
}
