/** A simulated disk whose journal throws when it breaks a promise. */
import { loadHasher } from '../../../src/base/hasher.js';
import { createPrng } from '../../../src/base/prng.js';
import { SimDisk } from '../../../src/drivers/sim/disk.js';
import type { EventQueue } from '../../../src/drivers/sim/event-queue.js';

const hasher = await loadHasher();

export function createDisk(eventQueue: EventQueue, seed = 1): SimDisk {
  return new SimDisk(
    eventQueue,
    { writeMinUs: 10, writeMaxUs: 100 },
    {
      prng: createPrng(seed),
      hasher,
      termOf: () => 0,
      violated: (text) => {
        throw new Error(`the journal ${text}`);
      },
    },
  );
}
