/** Asks every server for its own count of a stream until the answers allow a conclusion. */
import type { Settings } from '../../nats/connect/settings.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import { interrupted, passes } from '../../io/waits.js';
import { ServerCopies } from '../server-copies.js';
import { ServerReplicas } from './access.js';
import { concludeCounts, isCounted, type CountSample, type CountsReport } from './counts.js';

const POLL_MS = 1_000;

/**
 * Errors: usage, if no server answers; timeout, originRefused; interrupted.
 *
 * @param settings  a user of the system account
 */
export async function countReplicas(
  access: JetStreamAccess,
  stream: string,
  settings: Settings,
  signal: AbortSignal,
): Promise<CountsReport> {
  await using copies = await ServerCopies.open(settings, signal);
  const account = await access.account();
  const replicas = new ServerReplicas({ access, stream, bytesPerSecond: null });
  const placed = await replicas.settled();
  const looks: CountSample[] = [];
  for (;;) {
    const counted = await copies.of(placed.facts, account);
    const states = new Map(counted.map(({ server, state }) => [server, state]));
    looks.push({ atMs: performance.now(), states });
    if (isCounted(placed, looks)) return concludeCounts(placed, looks);
    if (!(await passes(POLL_MS, signal))) throw interrupted();
  }
}
