/**
 * The least that a replica has to do: pass the position of a batch over a port, hash its bytes and
 * acknowledge it, after a write and a sync if there is a disk. No raft, no checks, no store.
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
  port.on('message', ([from, to, last]: BareBatch) => {
    while (to - from < BATCH_BYTES_MAX) {
      const next = receiveMessageOnPort(port);
      if (next === undefined) break;
      [, to, last] = next.message as BareBatch;
    }
    take([from, to, last]);
  });
}

function keep([from, to]: BareBatch): void {
  const batch = bytes.subarray(from, to);
  hasher.hash64(batch);
  file?.append(batch);
}

function report(applied: Applied): void {
  parentPort!.postMessage(applied);
}

function lead(): void {
  let [committed, proposedMs] = [0, 0];
  onBatch(start.origin, (batch) => {
    proposedMs = performance.now();
    for (const { port } of start.peers) port.postMessage(batch);
    keep(batch);
  });
  for (const { port } of start.peers) {
    port.on('message', (last: number) => {
      if (last <= committed) return;
      committed = last;
      report([last, performance.now() - proposedMs]);
    });
  }
}

function follow(leader: MessagePort): void {
  onBatch(leader, (batch) => {
    const [, , last] = batch;
    keep(batch);
    leader.postMessage(last);
    if (last === start.last) report([last, 0]);
  });
}

if (start.member === MEMBERS[0]) lead();
else follow(start.peers[0]!.port);
report([0, 0]);
