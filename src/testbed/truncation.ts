/** Finds and cuts the block files of streams in a server's store. Upstream: filestore.go. */
import { statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { namesIn } from '../io/directory.js';
import { streamOn } from '../nats/servers/monitor.js';
import type { NatsServer } from '../nats/servers/server.js';

/**
 * Asks the running server for the Raft groups of the streams. Returns a function that lists the
 * blocks to cut, also once the server is down.
 */
export async function blocksOf(
  server: NatsServer,
  account: string,
  streams: readonly string[],
  part: 'head' | 'tail',
): Promise<() => string[]> {
  const root = join(server.storeDir, 'jetstream');
  const folders = streams.map((name) => folderOf(server, account, name));
  for (const name of part === 'tail' ? streams : []) {
    const seen = await streamOn(server, account, name);
    const group = seen === 'missing' ? null : (seen?.group ?? null);
    if (group !== null) folders.push(join(root, 'SYS', '_js_', group, 'msgs'));
  }
  return () => folders.flatMap((folder) => blocksIn(folder).at(part === 'head' ? 0 : -1) ?? []);
}

/** The blocks of a server's copy before the one that it writes to. */
export function fullBlocksOf(server: NatsServer, account: string, stream: string): number {
  return Math.max(0, blocksIn(folderOf(server, account, stream)).length - 1);
}

export function halve(file: string): void {
  truncateSync(file, Math.floor(sizeOf(file) / 2));
}

function folderOf({ storeDir }: NatsServer, account: string, stream: string): string {
  return join(storeDir, 'jetstream', account, 'streams', stream, 'msgs');
}

/** The blocks that hold anything, oldest first. */
function blocksIn(folder: string): string[] {
  return namesIn(folder)
    .filter((name) => /^\d+\.blk$/.test(name))
    .sort((one, other) => Number.parseInt(one, 10) - Number.parseInt(other, 10))
    .map((name) => join(folder, name))
    .filter((file) => sizeOf(file) > 0);
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}
