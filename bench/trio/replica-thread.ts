/**
 * A replica with the host loop, links and journal of the product. It has no faults, and its leader
 * reports every commit: the threads driver reports progress only every 2 ms.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { loadHasher } from '../../src/base/hasher.js';
import { TICK_MS } from '../../src/base/limits.js';
import { FileJournal } from '../../src/core/journal/file-journal.js';
import { FolderDisk } from '../../src/drivers/threads/folder-disk.js';
import { MemoryJournal } from '../../src/core/journal/memory-journal.js';
import type { Completed } from '../../src/core/journal/types.js';
import { ReplicaHost, type Inbox } from '../../src/core/replica/host.js';
import { Link } from '../../src/drivers/threads/links.js';
import { SegmentTable } from '../../src/drivers/threads/segments.js';
import { optionsOf } from './options.js';
import { MEMBERS, type Applied, type TrioStart } from './protocol.js';

const { member, folder, ...start } = workerData as TrioStart;
const leads = member === MEMBERS[0];
const hasher = await loadHasher();
const table = new SegmentTable();
const origin = new Link(start.origin, table, turn);
const peers = new Map(start.peers.map((peer) => [peer.member, new Link(peer.port, table, turn)]));
let proposedMs = 0;
let again: NodeJS.Immediate | null = null;

const completed: Completed = (ticket, error) => {
  if (error !== null) throw new Error(error.message);
  host.completed(ticket);
  if (folder !== null) turnSoon();
};
const journal =
  folder === null
    ? new MemoryJournal(completed)
    : new FileJournal({ disk: new FolderDisk(folder), sync: 'always', hasher, completed });

const host: ReplicaHost = new ReplicaHost(optionsOf(member, hasher), {
  now: () => performance.now(),
  persist: (write) => journal.write(write),
  send: (message) => peers.get(message.to)!.sendMessage(message),
  origin: (command) => origin.sendCommand(command),
  recover: () => journal.recover(),
  beforeAdvance: () => undefined,
  report: (event) => {
    if (event.kind === 'propose') proposedMs = performance.now();
    if (event.kind !== 'apply' || event.stored === 0) return;
    const applied: Applied = [event.last, performance.now() - proposedMs];
    if (leads || event.last === start.last) parentPort!.postMessage(applied);
  },
});

const inbox: Inbox = {
  order: () => undefined,
  peer: () => {
    for (const link of peers.values()) {
      const received = link.take();
      if (received?.kind === 'message') return received.message;
    }
    return undefined;
  },
  frame: () => {
    const received = origin.take();
    return received?.kind === 'frame' ? received.frame : undefined;
  },
  peersWait: () => [...peers.values()].some((link) => link.waits()),
};

function turn(): void {
  const more = host.turn(inbox);
  journal.flush();
  if (more) turnSoon();
}

function turnSoon(): void {
  again ??= setImmediate(() => {
    again = null;
    turn();
  });
}

setInterval(turn, TICK_MS);
parentPort!.postMessage([0, 0] satisfies Applied);
