/**
 * A PostgreSQL for each trial that runs at the same time. A database each would not do: Watermill's
 * forwarder waits for the older transactions of the whole server.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { getOrInsert } from '../../../src/base/collections.js';
import { LockstepError } from '../../../src/base/errors.js';

interface Server {
  readonly url: Promise<string>;
  readonly stop: () => Promise<unknown>;
}

const servers = new Map<number, Server>();

/** The URL of the server for `nats.index`, which starts at its first use. Errors: harness. */
export function postgresFor(index: number): Promise<string> {
  return getOrInsert(servers, index, start).url;
}

export async function stopPostgres(): Promise<void> {
  await Promise.all(Array.from(servers.values(), ({ stop }) => stop()));
}

/** The script removes its server when its input ends, so also if this process dies. */
function start(): Server {
  const script = spawn('scripts/with-postgres.sh', ['sh', '-c', 'echo "$DATABASE_URL"; cat'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(script, 'exit');
  const url = Promise.race([
    once(createInterface(script.stdout), 'line').then(([line]) => String(line)),
    ended.then(() => Promise.reject(new LockstepError('harness', 'PostgreSQL did not start'))),
  ]);
  const stop = (): Promise<unknown> => {
    script.stdin.destroy();
    return ended;
  };
  return { url, stop };
}
