/** `lockstep nats up`: starts a temporary cluster of nats-servers for experiments. */
import { changeLines } from '../base/config-changes.js';
import { toErrorData, usageError } from '../base/errors.js';
import { jsonLine, listed, printable } from '../base/text.js';
import { parsePositiveDuration } from '../base/units.js';
import { settlesWithin, unlessAborted } from '../io/waits.js';
import { sealFile, type SealedConfig } from '../nats/config/seal.js';
import { binaryOf, defaultBinary } from '../nats/servers/binary.js';
import { CLUSTER_SIZES, NatsCluster, type ClusterSize } from '../nats/servers/cluster.js';
import type { NatsServer } from '../nats/servers/server.js';
import { EXIT } from '../run/types.js';
import { Signals } from './signals.js';

export interface UpFlags {
  readonly servers: string;
  readonly for?: string;
  readonly config?: string;
  readonly natsServer?: string;
  readonly json?: boolean;
}

interface UpRequest {
  readonly servers: ClusterSize;
  /** Null: until a signal arrives. */
  readonly forMs: number | null;
  readonly sealed: SealedConfig | undefined;
  readonly binary: string;
}

/** Returns the exit code: that of the signal, if it came before the servers were ready. */
export async function natsUp(flags: UpFlags): Promise<number> {
  const request = await requestOf(flags);
  using signals = new Signals();
  try {
    await using cluster = await NatsCluster.start({ ...request, signal: signals.asked });
    const changes = request.sealed?.changes;
    if (changes !== undefined)
      process.stderr.write(`lockstep: ${printable(changeLines(changes).join('; '))}\n`);
    const places = { ...placesOf(cluster), config: changes ?? null };
    process.stdout.write(flags.json === true ? jsonLine(places) : textOf(cluster, request));
    return await stand(cluster, request.forMs, signals.asked);
  } catch (error) {
    if (toErrorData(error).code === 'interrupted') return signals.exitCode;
    throw error;
  }
}

/**
 * Waits for a signal or the time limit and returns 0. If no server is left before that, it returns
 * an error code. The death of a server is reported at once, and the other servers continue.
 */
async function stand(
  { servers }: NatsCluster,
  forMs: number | null,
  asked: AbortSignal,
): Promise<number> {
  const deaths = servers.map(async (server) => {
    await server.untilDied;
    printDeath(server, servers);
  });
  const lost = Promise.all(deaths).then(() => EXIT.harness);
  const ended = unlessAborted(lost, asked).catch(() => 0);
  return forMs === null || (await settlesWithin(forMs, ended)) ? await ended : 0;
}

function printDeath(server: NatsServer, servers: readonly NatsServer[]): void {
  const left = servers.filter(({ died }) => died === null).map(({ name }) => name);
  const rest =
    left.length === 0
      ? 'no server is left'
      : `${listed(left)} ${left.length === 1 ? 'goes' : 'go'} on`;
  process.stderr.write(`lockstep: ${printable(`${server.name} ${server.died ?? ''}; ${rest}`)}\n`);
}

/** Errors: usage. */
async function requestOf(flags: UpFlags): Promise<UpRequest> {
  const servers = CLUSTER_SIZES.find((size) => String(size) === flags.servers);
  if (servers === undefined) throw usageError('--servers', flags.servers, '1, 3 or 5');
  const forMs = flags.for === undefined ? null : parsePositiveDuration('--for', flags.for);
  const { natsServer } = flags;
  const binary = await (natsServer === undefined
    ? defaultBinary()
    : binaryOf('--nats-server', natsServer));
  const sealed =
    flags.config === undefined
      ? undefined
      : sealFile(flags.config, { option: '--config', accounts: 'file' });
  return { servers, forMs, sealed, binary };
}

function placesOf({ version, urls, servers }: NatsCluster): object {
  return {
    schema: 1,
    version,
    url: listOf(urls),
    servers: servers.map(({ name, url, monitorUrl, pid, dir }) => {
      return { name, url, monitor: monitorUrl, pid, dir };
    }),
  };
}

/** Only the first URL keeps its scheme, because every client can parse that form. */
function listOf([first, ...more]: readonly string[]): string {
  return [first, ...more.map((url) => url.replace('nats://', ''))].join(',');
}

function textOf({ version, urls, servers }: NatsCluster, { forMs }: UpRequest): string {
  const rows = servers.map(
    ({ name, url, monitorUrl }) => `  ${name}  ${url}  monitor ${monitorUrl}`,
  );
  return [
    `nats-server ${version}, JetStream is ready`,
    ...rows,
    '',
    `export NATS_URL=${listOf(urls)}`,
    `Ctrl-C ends ${forMs === null ? 'it' : 'it early'} and removes everything.`,
    '',
  ].join('\n');
}
