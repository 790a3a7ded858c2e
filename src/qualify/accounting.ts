/** A server that counts more storage than its streams take refuses messages or streams in the end, long after a run. */
import { sumOf } from '../base/collections.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import { passes } from '../io/waits.js';
import { streamsIn } from '../nats/servers/monitor.js';
import { POLL_MS } from '../testbed/monitor.js';
import { isInMemory } from './config.js';
import type { Inventory } from './inventory.js';

/** A report is not made at one moment, so a message that comes or goes meanwhile makes a difference too. */
const LOOKS = 3;

/** The servers whose counts of used or reserved bytes are wrong at each look, in the same direction and by no less. */
export async function miscounting(
  inventory: Pick<Inventory, 'pages'>,
  signal: AbortSignal,
  everyMs = 2 * POLL_MS,
): Promise<string[]> {
  let suspects = await errorsIn(inventory);
  for (let look = 1; look < LOOKS && suspects.length > 0; look++) {
    const again = (await passes(everyMs, signal)) ? await errorsIn(inventory) : [];
    suspects = again.filter(({ key, bytes }) =>
      suspects.some((each) => each.key === key && each.bytes <= bytes),
    );
  }
  return [...new Set(suspects.map(({ server }) => server))];
}

/** A server that gives no report makes the run inconclusive anyway. */
async function errorsIn(
  inventory: Pick<Inventory, 'pages'>,
): Promise<{ readonly server: string; readonly key: string; readonly bytes: number }[]> {
  const pages = await inventory.pages().catch(() => []);
  return pages.flatMap(([server, page]) =>
    Object.entries(countsOf(streamsIn(page))).flatMap(([field, bytes]) => {
      const error = numberOf(page[field]) - bytes;
      return error === 0
        ? []
        : { server, key: `${server} ${field} ${Math.sign(error)}`, bytes: Math.abs(error) };
    }),
  );
}

/** By the field of `/jsz` that has to say the same. Upstream: jetstream.go, usageStats. */
function countsOf(streams: readonly Json[]): Record<string, number> {
  const inMemory = streams.filter(({ config }) => isInMemory(objectOf(config)));
  const inFiles = streams.filter((stream) => !inMemory.includes(stream));
  const used = ({ state }: Json): number => numberOf(objectOf(state)['bytes']);
  const reserved = ({ config }: Json): number =>
    Math.max(0, numberOf(objectOf(config)['max_bytes']));
  return {
    storage: sumOf(inFiles, used),
    memory: sumOf(inMemory, used),
    reserved_storage: sumOf(inFiles, reserved),
    reserved_memory: sumOf(inMemory, reserved),
  };
}
