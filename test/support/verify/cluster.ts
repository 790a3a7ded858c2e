/** Three real servers, and damage to the files of one. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { NatsCluster } from '../../../src/nats/servers/cluster.js';
import { streamsOn } from '../../../src/nats/servers/monitor.js';
import type { NatsServer } from '../../../src/nats/servers/server.js';
import { findServer } from '../../../src/nats/servers/binary.js';

export function startCluster(): Promise<NatsCluster> {
  return NatsCluster.start({ servers: 3, binary: findServer(process.env)! });
}

/** A quorum is enough for an acknowledgement, so the third replica may still be empty after it. */
export async function reachedEverywhere(
  { servers }: NatsCluster,
  stream: string,
  last: number,
): Promise<void> {
  const lastOn = async (server: NatsServer): Promise<number | undefined> =>
    (await streamsOn(server, null))?.get(stream)?.state.last;
  await vi.waitFor(
    async () => expect(await Promise.all(servers.map(lastOn))).toEqual(servers.map(() => last)),
    { timeout: 60_000 },
  );
}

/** Flips one bit of a message in the file that this server keeps it in. No other message may begin like `text`. */
export function flipBit(server: NatsServer, stream: string, text: string): void {
  for (const entry of readdirSync(server.storeDir, { recursive: true, withFileTypes: true })) {
    if (!entry.name.endsWith('.blk') || !entry.parentPath.endsWith(join(stream, 'msgs'))) continue;
    const path = join(entry.parentPath, entry.name);
    const bytes = readFileSync(path);
    const at = bytes.indexOf(text);
    if (at < 0) continue;
    bytes[at] = bytes[at]! ^ 1;
    writeFileSync(path, bytes);
    return;
  }
  throw new Error(`${server.name} keeps no message "${text}"`);
}
