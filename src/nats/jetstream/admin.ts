/**
 * JetStream requests that change something: what a driver does to its own streams, and what it asks
 * of their leaders. Code that only reads uses api.ts.
 */
import { LockstepError, toErrorData } from '../../base/errors.js';
import { numberOf, objectOf, type Json } from '../../base/json.js';
import { API_ERROR } from '../assumptions.js';
import { JetStreamApi } from './api.js';
import type { NatsConnection } from 'nats';
import { openConnection } from '../connect/connection.js';
import type { Settings } from '../connect/settings.js';
import { apiErrorOf, unlessApiError } from './requests.js';
import { adviceOn } from './config-advice.js';
import { untilListed } from './listed.js';
import { placementOf, type Placement } from './descriptions.js';

const MISCONFIGURED: readonly (number | null)[] = [API_ERROR.invalidJson, API_ERROR.invalidConfig];

/** What a store says of a sequence that it lacks. Upstream: store.go and filestore.go. */
const NOT_STORED = /no message found|stream store EOF|deleted message/;

export class JetStreamAdmin extends JetStreamApi implements AsyncDisposable {
  /** Also for publishing. */
  declare readonly connection: NatsConnection;

  /** Opens a connection of its own. Errors: those of openConnection. */
  static async open(settings: Settings, signal?: AbortSignal): Promise<JetStreamAdmin> {
    return new JetStreamAdmin(await openConnection(settings, signal), settings);
  }

  /**
   * @param config  a stream configuration in the server's own format, including the name
   * @param waits  false: returns with the answer, when other requests may not find the stream yet
   */
  async createStream(config: Json & { readonly name: string }, waits = true): Promise<Json> {
    const answer = await this.#configure('CREATE', config);
    if (waits) await untilListed(config.name, () => this.streamNames());
    return answer;
  }

  /** @param config  the whole new configuration */
  updateStream(config: Json & { readonly name: string }): Promise<Json> {
    return this.#configure('UPDATE', config);
  }

  async #configure(verb: string, config: Json & { readonly name: string }): Promise<Json> {
    try {
      return await this.request(`STREAM.${verb}.${config.name}`, config);
    } catch (error) {
      const advice = MISCONFIGURED.includes(apiErrorOf(error)) ? adviceOn(config) : null;
      if (advice === null) throw error;
      const { code, message, detail } = toErrorData(error);
      throw new LockstepError(code, `${message}; ${advice}`, detail);
    }
  }

  /** A stream that is already gone counts as deleted. */
  async deleteStream(name: string): Promise<void> {
    await unlessApiError(this.request(`STREAM.DELETE.${name}`), API_ERROR.streamNotFound);
  }

  /** Deletes a stream, or one of its consumers. Errors: also if there is none. */
  async deleteExisting(stream: string, consumer: string | null): Promise<void> {
    await this.request(
      consumer === null ? `STREAM.DELETE.${stream}` : `CONSUMER.DELETE.${stream}.${consumer}`,
    );
  }

  async placement(name: string): Promise<Placement> {
    return placementOf(await this.streamInfo(name));
  }

  /** The stream's state, with the number of its messages on one subject. */
  async stateWith(stream: string, subject: string): Promise<Json> {
    const info = await this.request(`STREAM.INFO.${stream}`, { subjects_filter: subject });
    return objectOf(info['state']);
  }

  /** False: it was not found. */
  async deleteMessage(stream: string, seq: number, overwrites = false): Promise<boolean> {
    const asked = this.request(`STREAM.MSG.DELETE.${stream}`, { seq, no_erase: !overwrites });
    const { deleteFailed, sequenceNotFound } = API_ERROR;
    return await asked.then(
      () => true,
      (error: unknown) => {
        // Any error of the store has that number, also that of a replica which is closing while the others delete.
        const isGone =
          apiErrorOf(error) === deleteFailed && NOT_STORED.test(toErrorData(error).message);
        if (isGone || apiErrorOf(error) === sequenceNotFound) return false;
        throw error;
      },
    );
  }

  /**
   * Purges what a filter selects, what lies below a sequence, or both. `keep` spares the last ones. Returns how many were removed.
   */
  async purge(
    stream: string,
    what:
      | { readonly filter: string; readonly keep?: number }
      | { readonly seq: number; readonly filter?: string },
  ): Promise<number> {
    const { purged } = await this.request(`STREAM.PURGE.${stream}`, what);
    return numberOf(purged);
  }

  /** @param preferred  the server that should lead next; null: the current leader chooses */
  async stepDown(stream: string, preferred: string | null): Promise<void> {
    const wish = preferred === null ? {} : { placement: { preferred } };
    await this.request(`STREAM.LEADER.STEPDOWN.${stream}`, wish);
  }

  /** @param isUpdate  servers since 2.10 then refuse to create it */
  async createDurable(
    stream: string,
    config: Json & { readonly durable_name: string },
    isUpdate = false,
  ): Promise<Json> {
    const subject = `CONSUMER.DURABLE.CREATE.${stream}.${config.durable_name}`;
    return await this.request(subject, {
      stream_name: stream,
      config,
      ...(isUpdate && { action: 'update' }),
    });
  }

  async stepDownConsumer(stream: string, consumer: string): Promise<void> {
    await this.request(`CONSUMER.LEADER.STEPDOWN.${stream}.${consumer}`);
  }

  /** Names of consumers, including those without a leader. */
  async consumerNames(stream: string): Promise<string[]> {
    return (await this.list(`CONSUMER.NAMES.${stream}`, 'consumers')).map(String);
  }

  /** Makes JetStream's meta leader step down. The connection must belong to the system account. */
  async stepDownMeta(): Promise<void> {
    await this.request('META.LEADER.STEPDOWN');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.connection.close();
  }
}
