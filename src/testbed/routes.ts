/**
 * Waits until each server is connected to every other one. JetStream is ready earlier, as soon as
 * its leader reaches all servers. But an answer to a client then finds no way if it has to go
 * between two others, and the client waits for it in vain.
 */
import { LockstepError } from '../base/errors.js';
import { poll } from '../io/waits.js';
import type { NatsServer } from '../nats/servers/server.js';

const WITHIN_MS = 20_000;
const LOOK_EVERY_MS = 20;
/** If two servers dial each other at once, each may close another of the two new connections. */
const STABLE_AFTER_MS = 500;

type Monitored = Pick<NatsServer, 'name' | 'monitor'>;

interface Routes {
  readonly routes?: readonly { readonly remote_id?: string; readonly start?: string }[];
}

/** Errors: harness, with the server that lacks a connection. */
export async function untilRouted(
  servers: readonly Monitored[],
  withinMs = WITHIN_MS,
): Promise<void> {
  const others = servers.length - 1;
  const lacks = (byServer: readonly number[]): boolean => byServer.length !== others;
  const counts = await poll(
    { withinMs, everyMs: LOOK_EVERY_MS },
    () => Promise.all(servers.map(routesOf)),
    // Two servers have several connections, and accounts share them out.
    (seen) => !seen.some(lacks) && new Set(seen.flat()).size <= 1,
  );
  const lacking = counts.findIndex(lacks);
  if (lacking === -1) return;
  const reached = `${counts[lacking]!.length} of ${others} servers`;
  throw new LockstepError('harness', `${servers[lacking]!.name} is connected to ${reached}`);
}

/** The number of connections to each server, unless one of them is new. */
async function routesOf(server: Monitored): Promise<number[]> {
  const askedMs = Date.now();
  const { routes = [] } = await server.monitor<Routes>('routez').catch((): Routes => ({}));
  const counts = new Map<string, number>();
  for (const { remote_id: id = '' } of routes) counts.set(id, (counts.get(id) ?? 0) + 1);
  for (const { remote_id: id = '', start = '' } of routes) {
    if (askedMs - Date.parse(start) < STABLE_AFTER_MS) counts.delete(id);
  }
  return [...counts.values()];
}
