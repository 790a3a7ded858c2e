/** Three replicas in one thread, with arrays for ports: the work of raft, mirror and store. */
import { parentPort, workerData } from 'node:worker_threads';
import { invariant } from '../../src/base/errors.js';
import { loadHasher, type Hasher } from '../../src/base/hasher.js';
import { TICK_MS } from '../../src/base/limits.js';
import type { OriginCommand, OriginFrame } from '../../src/core/mirror/types.js';
import type { Message } from '../../src/core/raft/types.js';
import { ReplicaHost, type Inbox } from '../../src/core/replica/host.js';
import { openedFeed, recordsOf } from './feed.js';
import { optionsOf } from './options.js';
import { MEMBERS } from './protocol.js';

/** Virtual time for the election and the mirror's first request. */
const OPENED_WITHIN_MS = 5_000;

/** For each message: the time from its proposal until the leader applied it. */
function commitsMs(messages: number, hasher: Hasher): number[] {
  const queues = MEMBERS.map((): Message[] => []);
  const frames: OriginFrame[] = [];
  const commands: OriginCommand[] = [];
  const times: number[] = [];
  let [nowMs, proposedMs] = [0, 0];
  const nodes = MEMBERS.map((member, at) => {
    const host: ReplicaHost = new ReplicaHost(optionsOf(member, hasher), {
      now: () => nowMs,
      persist: ({ ticket }) => host.completed(ticket),
      send: (message) => queues[MEMBERS.indexOf(message.to)]!.push(message),
      origin: (command) => command.type === 'open' && commands.push(command),
      recover: () => null,
      beforeAdvance: () => undefined,
      report: (event) => {
        if (event.kind === 'propose') proposedMs = performance.now();
        if (at === 0 && event.kind === 'apply' && event.stored > 0)
          times.push(performance.now() - proposedMs);
      },
    });
    const inbox: Inbox = {
      order: () => undefined,
      peer: () => queues[at]!.shift(),
      frame: () => (at === 0 ? frames.shift() : undefined),
      peersWait: () => queues[at]!.length > 0,
    };
    return { host, inbox };
  });
  const settle = (): void => {
    for (let next = nodes[0]; next; next = nodes.find(({ inbox }) => inbox.peersWait())) {
      next.host.turn(next.inbox);
    }
  };
  for (; commands.length === 0; nowMs += TICK_MS) {
    invariant(nowMs < OPENED_WITHIN_MS, 'the leader opens its mirror');
    settle();
  }
  const feed = openedFeed(commands[0]!.opening, recordsOf(messages), (frame) => frames.push(frame));
  for (let after = 0; after < messages; after++) {
    feed(after, after + 1);
    settle();
  }
  const isWhole = nodes.every(({ host }) => host.replica.stored === messages);
  invariant(isWhole, 'every replica stored every message');
  return times;
}

parentPort!.postMessage(commitsMs(workerData as number, await loadHasher()));
