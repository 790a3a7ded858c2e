/** Entry point of the origin's thread. */
import { parentPort } from 'node:worker_threads';
import * as Comlink from 'comlink/dist/esm/comlink.mjs';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { invariant } from '../src/base/errors.js';
import { loadHasher } from '../src/base/hasher.js';
import { OriginWorker } from '../src/drivers/threads/origin-worker.js';
import type { OpenLive } from '../src/drivers/threads/protocol.js';

invariant(parentPort !== null, 'this file runs as a worker');
const openLive: OpenLive = async (plan, tools) => {
  // Imported on demand: a made origin needs no network.
  const { openLiveOrigin } = await import('../src/drivers/live-origin/open.js');
  return openLiveOrigin(plan, tools);
};
Comlink.expose(new OriginWorker(await loadHasher(), openLive), nodeEndpoint(parentPort));
