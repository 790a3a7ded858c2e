/** A consumer of a stream, for the waits of a test: its progress, and the server that leads it. */
import { checkWord, LockstepError } from '../../base/errors.js';
import { numberOf, objectOf, type Json } from '../../base/json.js';
import { counted, grouped } from '../../base/text.js';
import { parseCount } from '../../base/units.js';
import { checkKeys } from '../../io/usage-errors.js';
import { leaderIn } from '../../nats/jetstream/descriptions.js';
import { filtersOf, type ListedConsumer } from '../../testbed/client.js';
import { MET, seenInError, type Look, type Within } from '../../testbed/until.js';
import { auditConsumer, countAcked } from './acknowledgements.js';
import type { TestParts } from './test-parts.js';

/** The progress of a consumer. */
export interface ConsumerState {
  readonly leader: string | null;
  /** Messages not delivered yet. */
  readonly waiting: number;
  /** Messages delivered but not acknowledged yet. */
  readonly pending: number;
  /** Acknowledged messages, up to the first pending one. A redelivered message counts once. */
  readonly acked: number;
  /** The stream sequence up to which no message is pending. */
  readonly floor: number;
}

/** The options for waiting until a consumer has no messages left. */
export interface DrainOptions extends Within {
  /**
   * Accepts messages that were never acknowledged: terminated ones, those that used up
   * `max_deliver`, and those that the stream removed before their delivery.
   */
  readonly unacknowledged?: 'allowed';
}

/** A finding is final if it stays the same for this long. Until then an ack may be on its way. */
const FINAL_AFTER_MS = 2_000;

/** A JetStream consumer that the test or a service creates. */
export class Consumer {
  readonly stream: string;
  readonly name: string;
  readonly #parts: TestParts;
  readonly #isPublishing: () => boolean;
  /** The leader that was last returned, and the number of faults until then. */
  #known: { readonly leader: string; readonly faults: number } | null = null;
  #finding = { text: '', sinceMs: 0 };

  /** @internal */
  constructor(stream: string, name: string, parts: TestParts, isPublishing: () => boolean) {
    this.stream = stream;
    this.name = name;
    this.#parts = parts;
    this.#isPublishing = isPublishing;
  }

  /**
   * Waits until the test has finished publishing, and every message for this consumer was delivered
   * and acknowledged.
   *
   * Errors: timeout; checkFailed, with the messages that were given up; undecided.
   */
  drained(options: DrainOptions = {}): Promise<void> {
    const wait = async (): Promise<void> => {
      checkKeys('drained', options, ['within', 'unacknowledged']);
      const { unacknowledged, ...within } = options;
      checkWord('drained: unacknowledged', unacknowledged, 'allowed');
      await this.#until('to be drained', within, async () => {
        if (this.#isPublishing()) return { seen: 'the test is still publishing' };
        return this.lookDrained(await this.#describe(), options);
      });
    };
    return this.#parts.waits.add('drained', wait());
  }

  /** Waits until at least this many messages were acknowledged. Errors: timeout. */
  acked(count: number, options: Within = {}): Promise<void> {
    return this.#parts.waits.add('acked', this.#untilCount('acked', count, options));
  }

  /** Waits until at least this many messages await their acknowledgement. Errors: timeout. */
  pending(count: number, options: Within = {}): Promise<void> {
    return this.#parts.waits.add('pending', this.#untilCount('pending', count, options));
  }

  /** Waits for a leader and returns the name of its server. Errors: timeout. */
  leader(options: Within = {}): Promise<string> {
    return this.#untilLeader('to have a leader', null, options);
  }

  /**
   * Waits until another server leads, and returns its name. The old leader is the one that
   * `leader()` returned before the latest fault, or else the present one. Errors: timeout.
   */
  newLeader(options: Within = {}): Promise<string> {
    const wait = async (): Promise<string> => {
      const known = this.#known;
      const isBeforeFault = known !== null && known.faults < this.#parts.faults.count;
      const old = isBeforeFault ? known.leader : await this.leader(options);
      return this.#untilLeader(`to have another leader than ${old}`, old, options);
    };
    return this.#parts.waits.add('newLeader', wait());
  }

  /** Errors: originRefused, if the consumer does not exist; timeout. */
  async state(): Promise<ConsumerState> {
    return this.#stateOf(await this.#describe());
  }

  /** @internal */
  async lookDrained(listed: ListedConsumer, { unacknowledged }: DrainOptions): Promise<Look<void>> {
    const state = await this.#stateOf(listed);
    if (state.waiting > 0 || state.pending > 0)
      return { seen: textOf(state) + readersText(listed.info) };
    // A new leader of the consumer may not have all messages yet. The stream's leader has.
    const next = await this.#undelivered(listed.info);
    if (next !== null) return { seen: `${textOf(state)}, though seq ${next} was not delivered` };
    if (unacknowledged === 'allowed') return MET;
    const { outcome, text } = await auditConsumer(listed, this.#parts);
    if (outcome === 'passed') return MET;
    if (text !== this.#finding.text) this.#finding = { text, sinceMs: Date.now() };
    // A client replaces an ordered consumer as soon as it notices a missing message.
    const mayBeReplaced = objectOf(listed.info['config'])['ack_policy'] === 'none';
    if (mayBeReplaced || Date.now() - this.#finding.sinceMs < FINAL_AFTER_MS) return { seen: text };
    const hint = "If that is intended, pass { unacknowledged: 'allowed' }";
    throw outcome === 'failed'
      ? new LockstepError('checkFailed', `${this.#title}: ${text}. ${hint}`)
      : new LockstepError('undecided', `${this.#title}: cannot decide: ${text}. ${hint}`);
  }

  get #title(): string {
    return `consumer ${this.name} of ${this.stream}`;
  }

  async #describe(): Promise<ListedConsumer> {
    const { stream, name } = this;
    const info = await this.#parts.client.ask((admin) => admin.consumerInfo(stream, name));
    return { stream, name, info };
  }

  async #stateOf(listed: ListedConsumer): Promise<ConsumerState> {
    const { info } = listed;
    return {
      leader: leaderIn(info, this.#parts.servers),
      waiting: numberOf(info['num_pending']),
      pending: numberOf(info['num_ack_pending']),
      acked: await countAcked(listed, this.#parts),
      floor: numberOf(objectOf(info['ack_floor'])['stream_seq']),
    };
  }

  /** The stream's next message for this consumer; null: there is none. */
  async #undelivered(info: Json): Promise<number | null> {
    const { client } = this.#parts;
    const from = numberOf(objectOf(info['delivered'])['stream_seq']) + 1;
    for (const filter of filtersOf(info)) {
      const next = await client.ask((admin) => admin.messageFrom(this.stream, from, filter));
      if (next !== null) return next.seq;
    }
    return null;
  }

  async #untilCount(field: 'acked' | 'pending', count: number, options: Within): Promise<void> {
    parseCount(field, count, { min: 0 });
    await this.#until(`to have ${counted(count, 'message')} ${field}`, options, async () => {
      const state = await this.state();
      return state[field] >= count ? MET : { seen: textOf(state) };
    });
  }

  #untilLeader(what: string, old: string | null, options: Within): Promise<string> {
    return this.#until(what, options, async () => {
      const state = await this.state();
      const { leader } = state;
      if (leader === null || leader === old) return { seen: textOf(state) };
      this.#known = { leader, faults: this.#parts.faults.count };
      return { value: leader };
    });
  }

  #until<T>(what: string, options: Within, look: () => Promise<Look<T>>): Promise<T> {
    const { patience, pausedMsOf } = this.#parts;
    return patience.until(`${this.#title} ${what}`, options, () => look().catch(seenInError), {
      pausedMs: pausedMsOf(options),
    });
  }
}

/** Tells a client that is slow to ask again from a server that does not deliver. */
function readersText(info: Json): string {
  if (objectOf(info['config'])['deliver_subject'] !== undefined)
    return info['push_bound'] === true ? '' : ', and no client is subscribed';
  const pulls = numberOf(info['num_waiting']);
  return `, and ${pulls === 0 ? 'no pull request' : counted(pulls, 'pull request')} waiting`;
}

function textOf({ waiting, pending, acked, leader }: ConsumerState): string {
  const lead = leader === null ? 'no leader' : `leader ${leader}`;
  const counts = `${grouped(acked)} acknowledged, ${grouped(pending)} pending`;
  return `${counts}, ${grouped(waiting)} not delivered, ${lead}`;
}
