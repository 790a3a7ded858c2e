/**
 * Three threads that the main thread feeds directly: replicas, or bare threads for comparison. It
 * plays what a scenario cannot ask for: deliveries of a fixed size, and one commit after the other.
 */
import { on, once } from 'node:events';
import { join } from 'node:path';
import { MessageChannel, Worker } from 'node:worker_threads';
import { meshOf } from '../../src/drivers/threads/mesh.js';
import { Scratch } from '../scratch.js';
import { bareFeed, mirrorFeed, recordsOf, type Feed } from './feed.js';
import { MEMBERS, type Applied, type TrioStart } from './protocol.js';

export const DEADLINE_MS = 120_000;

export interface TrioWork {
  readonly threads: 'replica' | 'bare';
  readonly messages: number;
  /** Messages of one delivery. */
  readonly delivery: number;
  /** Messages that may be delivered and not applied yet. */
  readonly window: number;
  readonly isSynced: boolean;
  readonly mimics?: boolean;
  readonly clones?: boolean;
}

export interface TrioTimes {
  /** Until all three threads held everything. */
  readonly allMs: number;
  /** With a window of one, for each commit: since its proposal, and since its delivery. */
  readonly inLeaderMs: readonly number[];
  readonly fromMainMs: readonly number[];
}

export async function playTrio(work: TrioWork, asked: AbortSignal): Promise<TrioTimes> {
  const signal = AbortSignal.any([asked, AbortSignal.timeout(DEADLINE_MS)]);
  using scratch = new Scratch();
  const memory = recordsOf(work.messages);
  const origins = MEMBERS.map(() => new MessageChannel());
  const workers = meshOf(MEMBERS).map((peers, at) => {
    const [member, origin] = [MEMBERS[at]!, origins[at]!.port2];
    const folder = work.isSynced ? join(scratch.path, member) : null;
    return new Worker(new URL(`${work.threads}-thread.js`, import.meta.url), {
      workerData: {
        member,
        peers,
        origin,
        memory,
        folder,
        last: work.messages,
        mimics: work.mimics ?? false,
        clones: work.clones ?? false,
      } satisfies TrioStart,
      transferList: [origin, ...peers.map(({ port }) => port)],
    });
  });
  const reported = (worker: Worker): Promise<unknown> => once(worker, 'message', { signal });
  try {
    await Promise.all(workers.map(reported));
    const port = origins[0]!.port1;
    const feed = work.threads === 'bare' ? bareFeed(port) : await mirrorFeed(port, memory, signal);
    const [leader, ...followers] = workers;
    const beganMs = performance.now();
    const fed = feedAll(leader!, feed, work, signal);
    const [commits] = await Promise.all([fed, ...followers.map(reported)]);
    return { ...commits, allMs: performance.now() - beganMs };
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

async function feedAll(
  leader: Worker,
  feed: Feed,
  { messages, delivery, window }: TrioWork,
  signal: AbortSignal,
): Promise<Omit<TrioTimes, 'allMs'>> {
  const inLeaderMs: number[] = [];
  const fromMainMs: number[] = [];
  let [sent, sentMs] = [0, 0];
  const fillWindow = (applied: number): void => {
    sentMs = performance.now();
    for (; sent < Math.min(messages, applied + window); sent += delivery) {
      feed(sent, Math.min(messages, sent + delivery));
    }
  };
  const reports = on(leader, 'message', { signal }) as AsyncIterable<[Applied]>;
  fillWindow(0);
  for await (const [[last, commitMs]] of reports) {
    fromMainMs.push(performance.now() - sentMs);
    inLeaderMs.push(commitMs);
    if (last === messages) break;
    fillWindow(last);
  }
  return { inLeaderMs, fromMainMs };
}
