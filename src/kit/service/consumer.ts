/** A consumer of a stream, for the waits of a test: its progress, and the server that leads it. */
import { LockstepError } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { counted, grouped } from '../../base/text.js';
import { parseCount } from '../../base/units.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { apiErrorOf, isTransient } from '../../nats/jetstream/requests.js';
import type { JetStreamApi } from '../../nats/jetstream/api.js';
import { placementOf } from '../../nats/jetstream/descriptions.js';
import { until, type Look, type Within } from './until.js';

interface Filters {
  readonly filter_subject?: string;
  readonly filter_subjects?: readonly string[];
}

/** The report of the consumer's leader. */
export interface ConsumerState {
  readonly leader: string | null;
  /** Messages not delivered yet. */
  readonly waiting: number;
  /** Messages delivered but not acknowledged yet. */
  readonly pending: number;
  /** Acknowledged deliveries, counted from the first one up to the first gap. */
  readonly acked: number;
  /** The stream sequence up to which everything is acknowledged. */
  readonly floor: number;
}

export class Consumer {
  readonly stream: string;
  readonly name: string;
  readonly #api: JetStreamApi;

  /** @internal */
  constructor(stream: string, name: string, api: JetStreamApi) {
    this.stream = stream;
    this.name = name;
    this.#api = api;
  }

  /** Waits until every message of the stream was delivered and acknowledged. Errors: timeout. */
  drained(options: Within = {}): Promise<void> {
    return this.#whenever('to be drained', options, async () => {
      const info = await this.#api.consumerInfo(this.stream, this.name);
      const state = stateOf(info);
      if (state.waiting > 0 || state.pending > 0) return { seen: textOf(state) };
      // A new leader of the consumer may not have all messages yet. The stream's leader has.
      const next = await this.#undelivered(info);
      if (next === null) return { value: undefined };
      return { seen: `${textOf(state)}, though seq ${next} was not delivered` };
    });
  }

  /** Waits until at least this many deliveries were acknowledged. Errors: timeout. */
  async acked(count: number, options: Within = {}): Promise<void> {
    parseCount('acked', count, { min: 0 });
    const what = `to acknowledge ${counted(count, 'message')}`;
    return this.#until(what, options, ({ acked }) =>
      acked >= count ? { value: undefined } : null,
    );
  }

  /**
   * Waits until at least this many messages are delivered but not acknowledged. Errors: timeout.
   */
  async pending(count: number, options: Within = {}): Promise<void> {
    parseCount('pending', count, { min: 0 });
    const what = `to have ${counted(count, 'message')} in hand`;
    return this.#until(what, options, ({ pending }) =>
      pending >= count ? { value: undefined } : null,
    );
  }

  /** Waits for a leader and returns the name of its server. Errors: timeout. */
  leader(options: Within = {}): Promise<string> {
    return this.#until('to have a leader', options, ({ leader }) =>
      leader === null ? null : { value: leader },
    );
  }

  /** Waits until a different server leads than at the time of the call. Errors: timeout. */
  async newLeader(options: Within = {}): Promise<string> {
    const before = await this.leader(options);
    return this.#until(`to have another leader than ${before}`, options, ({ leader }) =>
      leader === null || leader === before ? null : { value: leader },
    );
  }

  /** Errors: originRefused, if the consumer does not exist; timeout. */
  async state(): Promise<ConsumerState> {
    return stateOf(await this.#api.consumerInfo(this.stream, this.name));
  }

  /** The stream's next message for this consumer; null: there is none. */
  async #undelivered({ config, delivered }: Json): Promise<number | null> {
    const { filter_subject: filter, filter_subjects: filters } = config as Filters;
    const after = Number((delivered as Json | undefined)?.['stream_seq'] ?? 0);
    for (const subject of filters ?? [filter ?? '']) {
      const all = subject === '' ? '>' : subject;
      const next = await this.#api.messageFrom(this.stream, after + 1, all);
      if (next !== null) return next.seq;
    }
    return null;
  }

  #until<T>(
    what: string,
    options: Within,
    isMet: (state: ConsumerState) => { readonly value: T } | null,
  ): Promise<T> {
    return this.#whenever(what, options, async () => {
      const state = await this.state();
      return isMet(state) ?? { seen: textOf(state) };
    });
  }

  #whenever<T>(what: string, options: Within, look: () => Promise<Look<T>>): Promise<T> {
    return until(`consumer ${this.name} of ${this.stream} ${what}`, options, () =>
      look().catch(seenOf),
    );
  }
}

/**
 * Errors that do not end the wait: the consumer does not exist yet, or the servers are electing a
 * leader.
 */
function seenOf(error: unknown): Look<never> {
  const number = apiErrorOf(error);
  if (number === API_ERROR.consumerNotFound) return { seen: 'there is no such consumer' };
  if (number === API_ERROR.streamNotFound) return { seen: 'there is no such stream' };
  if (error instanceof LockstepError && isTransient(error)) return { seen: error.message };
  throw error;
}

export function stateOf(info: Json): ConsumerState {
  const floor = objectOf(info['ack_floor']);
  return {
    leader: placementOf(info).leader,
    waiting: Number(info['num_pending'] ?? 0),
    pending: Number(info['num_ack_pending'] ?? 0),
    acked: Number(floor['consumer_seq'] ?? 0),
    floor: Number(floor['stream_seq'] ?? 0),
  };
}

function textOf({ waiting, pending, acked, leader }: ConsumerState): string {
  const lead = leader === null ? 'no leader' : `leader ${leader}`;
  const counts = `${grouped(acked)} acknowledged, ${grouped(pending)} in hand`;
  return `${counts}, ${grouped(waiting)} not delivered, ${lead}`;
}
