/**
 * Entry point of a replica's thread. Loads everything asynchronous first, then only answers calls.
 */
import { parentPort } from 'node:worker_threads';
import * as Comlink from 'comlink/dist/esm/comlink.mjs';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { invariant } from '../src/base/errors.js';
import { loadHasher } from '../src/base/hasher.js';
import { ReplicaWorker } from '../src/drivers/threads/replica-worker.js';

invariant(parentPort !== null, 'this file runs as a worker');
Comlink.expose(new ReplicaWorker(await loadHasher(), import.meta.url), nodeEndpoint(parentPort));
