/**
 * The messages that the workers of a queue leave unacknowledged through a reading. An empty queue
 * refutes no count and no read.
 */
import { counted } from '../base/text.js';
import type { Checked } from './check.js';
import type { Ledger, Published } from './ledger.js';
import type { ReportedCopy } from './misreports.js';
import type { Obstacle } from './symptoms.js';
import type { TestedConsumer } from './workloads/consumer.js';

/** For each worker. Those of the sample and of the last messages are together too few for a stall. */
const WITHHELD = 3;

interface Queue {
  readonly ledger: Pick<Ledger, 'messages'>;
  readonly consumers: readonly Pick<TestedConsumer, 'selects' | 'withhold'>[];
}

export class Backlog {
  readonly #queue: Queue;
  /** Where the sample begins and ends in the ledger. */
  readonly #from: number;
  #to = Infinity;

  /** Begins with a sample of the load, of which the workers keep different messages. */
  constructor(queue: Queue) {
    const { ledger, consumers } = queue;
    this.#queue = queue;
    this.#from = ledger.messages.length;
    for (const [nth, consumer] of consumers.entries()) {
      const later = (): Published[] =>
        ledger.messages.slice(this.#to).filter((each) => consumer.selects(each));
      consumer.withhold(() => [...this.#shares()[nth]!, ...later().slice(0, WITHHELD)]);
    }
  }

  /** Deals the sample out. Only a message that no other worker keeps shows a replica that ignores a consumer. */
  #shares(): Published[][] {
    const { ledger, consumers } = this.#queue;
    const shares = consumers.map((): Published[] => []);
    for (const message of ledger.messages.slice(this.#from, this.#to)) {
      const open = shares.filter(
        ({ length }, nth) => length < WITHHELD && consumers[nth]!.selects(message),
      );
      open.sort((one, other) => one.length - other.length)[0]?.push(message);
    }
    return shares;
  }

  /** A limit may push the sample out, so they also keep some of the messages that follow. */
  endSample(): void {
    this.#to = this.#queue.ledger.messages.length;
  }

  release(): void {
    for (const consumer of this.#queue.consumers) consumer.withhold(() => []);
  }

  /** What a follower lacks by its report, since it cannot be read. */
  missingOn(
    { server, before }: Pick<ReportedCopy, 'server' | 'before'>,
    removedMs: Checked['removedMs'],
  ): Obstacle[] {
    const due = this.#queue.ledger.messages
      .slice(this.#from)
      .flatMap(({ seq }) =>
        seq !== null && seq <= before.last && removedMs(seq) === Infinity ? seq : [],
      );
    const kept = Math.min(before.messages, due.filter((seq) => seq >= before.first).length);
    const amount = due.length - kept;
    const text = `${server} lacks ${counted(amount, 'message')} that a consumer has yet to finish`;
    return amount === 0 ? [] : [{ symptom: 'lost', amount, parts: ['backlog'], text }];
  }
}
