/**
 * Empties queues for the first kill, `killAll` and stop of their servers. An empty stream has no message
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
  readonly consumers: readonly { readonly worker: { isCareful: boolean } }[];
};

type Monitor = Pick<ClusterMonitor, 'refresh' | 'copiesOf' | 'holdersOf'>;

interface Drain {
  readonly queue: Queue;
  /** The kinds of fault that it is still to meet while it is empty. */
  readonly due: Set<string>;
  /** Those that have ended one of its servers, and whether that had reported it as empty. */
  readonly met: Map<string, boolean>;
  /** The servers that have reported it as empty in its latest pause. */
  emptyOn: readonly string[];
}

export class Drains {
  readonly #monitor: Monitor;
  readonly #drains: Drain[] = [];

  constructor(streams: readonly Queue[], faults: readonly StreamFaultPlan[], monitor: Monitor) {
    this.#monitor = monitor;
    const kinds = faults.filter(endsAtOnce).map(({ action }) => action.kind);
    for (const queue of streams.filter(({ config }) => isQueue(config))) {
      queue.untested.push(EMPTY_RESTART);
      if (queue.backlog !== null || kinds.length === 0) continue;
      this.#drains.push({ queue, due: new Set(kinds), met: new Map(), emptyOn: [] });
      for (const consumer of queue.consumers) consumer.worker.isCareful = true;
    }
  }

  async before(fault: StreamFaultPlan): Promise<void> {
    const drains = this.#dueAt(fault);
    if (drains.length === 0) return;
    for (const drain of drains) {
      drain.queue.publisher.pausedUntilMs = Date.now() + PAUSE_MAX_MS;
      drain.emptyOn = [];
    }
    await poll(FOR_THE_ACKS, async () => {
      await this.#monitor.refresh();
      for (const drain of drains) drain.emptyOn = this.#emptyOn(drain.queue);
      return drains.every(
        ({ queue, emptyOn }) => emptyOn.length === this.#monitor.copiesOf(queue.name).size,
      );
    });
  }

  noteExit(server: string, fault: StreamFaultPlan): void {
    const { kind } = fault.action;
    for (const { queue, due, met, emptyOn } of this.#dueAt(fault)) {
      const { name, publisher, untested, consumers } = queue;
      const wasEmpty = emptyOn.includes(server) && Date.now() < publisher.pausedUntilMs;
      const isHolder = this.#monitor.holdersOf(name).includes(server);
      const leftMs = isHolder ? 0 : NEXT_EXIT_WITHIN_MS;
      publisher.pausedUntilMs = Math.min(publisher.pausedUntilMs, Date.now() + leftMs);
      if (!isHolder) continue;
      met.set(kind, wasEmpty);
      due.delete(kind);
      if (untested.includes(EMPTY_RESTART)) untested.splice(untested.indexOf(EMPTY_RESTART), 1);
      if ([...met.values()].includes(false)) untested.push(EMPTY_RESTART);
      for (const consumer of consumers) consumer.worker.isCareful = due.size > 0;
    }
  }

  #dueAt(fault: StreamFaultPlan): Drain[] {
    return endsAtOnce(fault) ? this.#drains.filter(({ due }) => due.has(fault.action.kind)) : [];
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
