/**
 * The messages that the workers of a queue leave unacknowledged, through the faults or through a
 * reading. An empty queue has nothing to lose, and refutes no count and no read.
 */
import { maxOf, sumOf } from '../base/collections.js';
import type { Json } from '../base/json.js';
import { counted } from '../base/text.js';
import type { Checked } from './check.js';
import { isQueue, mayRefuse } from './config.js';
import type { Ledger, Published } from './ledger.js';
import { RECORD_BYTES_MAX } from './limits.js';
import type { ReportedCopy } from './misreports.js';
import type { StreamPlan } from './plan.js';
import type { Obstacle } from './symptoms.js';
import { WAIT_NS_MAX } from './workloads/consumer-config.js';
import type { TestedConsumer } from './workloads/consumer.js';

/** For each worker. Those of the sample and of the later messages are together too few for a stall. */
const WITHHELD = 3;
/** For each worker: the messages for which a queue needs room, so that its backlog does not block the load. */
const ROOM_MIN = 25;

/** Longer than an ack wait and the next report. */
const STILL_MS = WAIT_NS_MAX / 1e6 + 1_000;
/** A minute. */
const STILL_ROUNDS_MAX = 20;

export const STARTED_EMPTY = 'started empty, and lacks';

interface Queue {
  readonly ledger: Pick<Ledger, 'messages'>;
  readonly consumers: readonly {
    readonly confirmed: number;
    readonly settings: Pick<TestedConsumer['settings'], 'selects'>;
    readonly worker: Pick<TestedConsumer['worker'], 'withhold'>;
  }[];
}

interface Share {
  readonly consumer: Queue['consumers'][number];
  readonly ofSample: Published[];
  readonly later: Published[];
}

/**
 * Whether a stream gets a backlog through the faults. Other bugs need a queue that drains, so the
 * seeds take turns.
 *
 * @param updates  the changes that the faults make
 */
export function keepsBacklog(
  { config, load, consumers, isCopied }: StreamPlan,
  updates: readonly Json[],
  seed: number,
): boolean {
  if (!isQueue(config) || load === null || isCopied || seed % 2 === 0) return false;
  const messages = ROOM_MIN * consumers.length;
  const ofMessage = maxOf(load.sizes) + RECORD_BYTES_MAX;
  const usage = { messages, bytes: messages * ofMessage, ofSubject: messages, ofMessage };
  const configs: Json[] = [config];
  for (const changes of updates) configs.push({ ...configs.at(-1), ...changes });
  return !configs.some((each) => mayRefuse(each, usage));
}

export class Backlog {
  readonly #ledger: Queue['ledger'];
  readonly #shares: readonly Share[];
  /** In the ledger: where the sample begins and ends, and the next message to deal out. */
  readonly #from: number;
  #to = Infinity;
  #next: number;
  /** The messages that the workers had finished when they stood still; null: that was not awaited. */
  #finishedAtRest: number | null = null;

  /** Begins with a sample, of which the workers keep different messages. */
  constructor({ ledger, consumers }: Queue) {
    this.#ledger = ledger;
    this.#from = ledger.messages.length;
    this.#next = this.#from;
    this.#shares = consumers.map((consumer) => ({ consumer, ofSample: [], later: [] }));
    for (const [nth, consumer] of consumers.entries())
      consumer.worker.withhold(() => messagesOf(this.#dealt()[nth]!));
  }

  /** Only a message that no other worker keeps shows a replica that ignores a consumer. */
  #dealt(): readonly Share[] {
    for (const message of this.#ledger.messages.slice(this.#next)) {
      const isOfSample = this.#next++ < this.#to;
      const open = this.#shares
        .filter(({ consumer }) => consumer.settings.selects(message))
        .map(({ ofSample, later }) => (isOfSample ? ofSample : later))
        .filter(({ length }) => length < WITHHELD)
        .sort((one, other) => one.length - other.length);
      for (const list of isOfSample ? open.slice(0, 1) : open) list.push(message);
    }
    return this.#shares;
  }

  /** A limit may push the sample out, so they also keep some of the messages that follow. */
  endSample(): void {
    this.#to = this.#ledger.messages.length;
  }

  release(): void {
    for (const { consumer } of this.#shares) consumer.worker.withhold(() => []);
  }

  /**
   * In the count of a follower, other messages can stand in for a lost one. Workers that outlast this
   * wait leave the followers untested.
   */
  async untilStill(passes: (ms: number, seen: string) => Promise<boolean>): Promise<void> {
    for (let round = 0; round < STILL_ROUNDS_MAX; round++) {
      this.#finishedAtRest = this.#finished;
      const seen = `its workers have finished ${counted(this.#finished, 'message')}, and may have more`;
      if (!(await passes(STILL_MS, seen)) || this.#isStill) return;
    }
  }

  get #finished(): number {
    return sumOf(this.#shares, ({ consumer }) => consumer.confirmed);
  }

  get #isStill(): boolean {
    return this.#finishedAtRest === null || this.#finishedAtRest === this.#finished;
  }

  /** Whether a message of its sample has had to stay all the time. */
  wasTested(removedMs: Checked['removedMs']): boolean {
    return this.#dealt().some(({ ofSample }) => dueOf(ofSample, removedMs).length > 0);
  }

  /** Whether a follower's count can include other messages, so that it proves nothing. */
  isHiddenOn({ before }: Pick<ReportedCopy, 'before'>, removedMs: Checked['removedMs']): boolean {
    return !this.#isStill || before.messages > dueOf(this.#ledger.messages, removedMs).length;
  }

  /** What a follower lacks by its report, since it cannot be read. */
  missingOn(
    { server, before }: Pick<ReportedCopy, 'server' | 'before'>,
    removedMs: Checked['removedMs'],
    wasErased = false,
  ): Obstacle[] {
    const due = dueOf(this.#ledger.messages.slice(this.#from), removedMs).filter(
      (seq) => seq <= before.last,
    );
    const kept = Math.min(before.messages, due.filter((seq) => seq >= before.first).length);
    const amount = due.length - kept;
    const lacks = wasErased ? STARTED_EMPTY : 'lacks';
    const text = `${server} ${lacks} ${counted(amount, 'message')} that a consumer has yet to finish`;
    return amount === 0 ? [] : [{ symptom: 'lost', amount, parts: ['backlog'], text }];
  }
}

function messagesOf({ ofSample, later }: Share): Published[] {
  return [...ofSample, ...later];
}

/** The sequences of those that have to stay. */
function dueOf(messages: readonly Published[], removedMs: Checked['removedMs']): number[] {
  return messages.flatMap(({ seq }) => (seq !== null && removedMs(seq) === Infinity ? seq : []));
}
