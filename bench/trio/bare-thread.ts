/**
 * The least that a replica has to do: pass the position of a batch over a port, hash its bytes and
 * acknowledge it, after a write and a sync if there is a disk. No raft, no checks, no store.
 *
 * A mimic also posts the other messages of a commit, each as null: the credit for the origin, and a
 * heartbeat that carries the commit, with its reply. It takes one batch at a time.
 */
import {
  parentPort,
  receiveMessageOnPort,
  workerData,
  type MessagePort,
} from 'node:worker_threads';
import { loadHasher } from '../../src/base/hasher.js';
import { BATCH_BYTES_MAX } from '../../src/base/limits.js';
import { BareFile } from '../bare-file.js';
import { MEMBERS, type Applied, type BareBatch, type TrioStart } from './protocol.js';

const start = workerData as TrioStart;
const hasher = await loadHasher();
const file = start.folder === null ? null : new BareFile(start.folder);
const bytes = new Uint8Array(start.memory);

/** Joins the batches that wait at a port into one. */
function onBatch(port: MessagePort, take: (batch: BareBatch) => void): void {
  port.on('message', (batch: BareBatch | null) => {
    if (batch === null) return port.postMessage(null);
    const [from] = batch;
    let [, to, last] = batch;
    while (!start.mimics && !start.clones && to - from < BATCH_BYTES_MAX) {
      const next = receiveMessageOnPort(port);
      if (next === undefined) break;
      [, to, last] = next.message as BareBatch;
    }
    take([from, to, last]);
  });
}

function keep([from, to]: BareBatch, kept: () => void): void {
  const batch = bytes.subarray(from, to);
  hasher.hash64(batch);
  file?.append(batch);
  if (file !== null && start.mimics) return file.syncInPool(kept);
  file?.sync();
  kept();
}

function report(applied: Applied): void {
  parentPort!.postMessage(applied);
}

function lead(): void {
  let [own, acknowledged, committed, proposedMs] = [0, 0, 0, 0];
  const commit = (): void => {
    if (Math.min(own, acknowledged) <= committed) return;
    committed = Math.min(own, acknowledged);
    report([committed, performance.now() - proposedMs]);
  };
  onBatch(start.origin, (batch) => {
    proposedMs = performance.now();
    const posted = start.clones ? [...batch, bytes.slice(batch[0], batch[1])] : batch;
    for (const { port } of start.peers) port.postMessage(posted);
    if (start.mimics) start.origin.postMessage(null);
    keep(batch, () => {
      own = Math.max(own, batch[2]);
      commit();
    });
  });
  for (const { port } of start.peers) {
    port.on('message', (last: number | null) => {
      if (last === null) return;
      acknowledged = Math.max(acknowledged, last);
      commit();
      if (start.mimics) port.postMessage(null);
    });
  }
}

function follow(leader: MessagePort): void {
  onBatch(leader, (batch) => {
    const [, , last] = batch;
    keep(batch, () => {
      leader.postMessage(last);
      if (last === start.last) report([last, 0]);
    });
  });
}

if (start.member === MEMBERS[0]) lead();
else follow(start.peers[0]!.port);
report([0, 0]);
