/**
 * Empties queues for the first kill or stop of one of their servers. An empty stream has no message
 * from which to recover its last sequence, and a queue under load is hardly ever empty.
 */
import { poll } from '../io/waits.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import { isQueue } from './config.js';
import type { StreamFaultPlan } from './plan.js';
import type { TestedStream } from './stream.js';
import { EMPTY_RESTART } from './untested.js';

/** The fault waits for this. */
const FOR_THE_ACKS = { withinMs: 500, everyMs: 20 };
/** The load goes on when the server has ended, or after this time. */
const PAUSE_MAX_MS = 3_000;
/** The servers that one fault kills end within this time of each other. */
const NEXT_EXIT_WITHIN_MS = 250;

type Queue = Pick<TestedStream, 'name' | 'config' | 'backlog' | 'untested'> & {
  readonly ledger: Pick<TestedStream['ledger'], 'messages'>;
  readonly publisher: Pick<TestedStream['publisher'], 'pausedUntilMs'>;
  readonly consumers: readonly Pick<TestedStream['consumers'][number], 'isCareful'>[];
};

type Monitor = Pick<ClusterMonitor, 'refresh' | 'copiesOf' | 'holdersOf'>;

export class Drains {
  readonly #monitor: Monitor;
  /** The queues that have lost no server yet, each with the servers that have reported it as empty in its pause. */
  readonly #open = new Map<Queue, readonly string[]>();

  constructor(streams: readonly Queue[], faults: readonly StreamFaultPlan[], monitor: Monitor) {
    this.#monitor = monitor;
    for (const queue of streams.filter(({ config }) => isQueue(config))) {
      queue.untested.push(EMPTY_RESTART);
      if (queue.backlog !== null || !faults.some(endsAtOnce)) continue;
      this.#open.set(queue, []);
      for (const consumer of queue.consumers) consumer.isCareful = true;
    }
  }

  async before(fault: StreamFaultPlan): Promise<void> {
    const queues = endsAtOnce(fault) ? [...this.#open.keys()] : [];
    if (queues.length === 0) return;
    for (const queue of queues) {
      queue.publisher.pausedUntilMs = Date.now() + PAUSE_MAX_MS;
      this.#open.set(queue, []);
    }
    await poll(FOR_THE_ACKS, async () => {
      await this.#monitor.refresh();
      const open = queues.filter((queue) => this.#open.has(queue));
      for (const queue of open) this.#open.set(queue, this.#emptyOn(queue));
      return open.every(
        (queue) => this.#open.get(queue)!.length === this.#monitor.copiesOf(queue.name).size,
      );
    });
  }

  noteExit(server: string): void {
    for (const [queue, emptyOn] of this.#open) {
      const { name, publisher, untested, consumers } = queue;
      if (emptyOn.includes(server) && Date.now() < publisher.pausedUntilMs)
        untested.splice(untested.indexOf(EMPTY_RESTART), 1);
      const isHolder = this.#monitor.holdersOf(name).includes(server);
      const leftMs = isHolder ? 0 : NEXT_EXIT_WITHIN_MS;
      publisher.pausedUntilMs = Math.min(publisher.pausedUntilMs, Date.now() + leftMs);
      if (!isHolder) continue;
      for (const consumer of consumers) consumer.isCareful = false;
      this.#open.delete(queue);
    }
  }

  #emptyOn({ name, ledger }: Queue): string[] {
    const newest = ledger.messages.at(-1)?.seq ?? Infinity;
    return [...this.#monitor.copiesOf(name)].flatMap(([server, { messages, last }]) =>
      messages === 0 && last >= newest ? server : [],
    );
  }
}

function endsAtOnce({ action }: StreamFaultPlan): boolean {
  return action.kind === 'stop' ? !action.isLameDuck : ['kill', 'killAll'].includes(action.kind);
}
