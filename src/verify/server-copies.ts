/**
 * Reads each server's own count of its copy of a stream, through the system account. Upstream:
 * monitor.go, JSzOptions.
 */
import { LockstepError } from '../base/errors.js';
import { listOf, objectOf, textOf, type Json } from '../base/json.js';
import type { Settings } from '../nats/connect/settings.js';
import { nanosecondsOf } from '../nats/jetstream/descriptions.js';
import { streamIn } from '../nats/servers/monitor.js';
import { SystemAccount, type ServerAnswer } from '../nats/system-account.js';
import { stateFacts, type StateFacts, type StreamFacts } from './stream-facts.js';

export interface ServerCopy {
  readonly server: string;
  readonly state: StateFacts;
  /** Consumers that no list shows, such as those of mirrors. */
  readonly hiddenConsumers: readonly Json[];
}

/** An answer contains at most this many accounts, whatever limit is requested. */
const ACCOUNTS_A_PAGE = 1_024;

export class ServerCopies implements AsyncDisposable {
  readonly #system: SystemAccount;
  /** Accounts that were found, by stream. */
  readonly #homes = new Map<string, string>();

  constructor(system: SystemAccount) {
    this.#system = system;
  }

  /** Errors: those of openConnection. */
  static async open(settings: Settings, signal?: AbortSignal): Promise<ServerCopies> {
    return new ServerCopies(await SystemAccount.open(settings, signal));
  }

  /**
   * Returns the copies with their server names. Errors: usage, if no server answers.
   *
   * @param account  the stream's account; null: unknown, so all accounts are searched
   */
  async of(stream: StreamFacts, account: string | null): Promise<ServerCopy[]> {
    const home = account ?? this.#homes.get(stream.name) ?? (await this.#accountWith(stream));
    if (home === null) return [];
    this.#homes.set(stream.name, home);
    const asked = { account: home, streams: true, consumer: true, direct_consumer: true };
    return copiesIn(await this.#ask(asked), stream.name);
  }

  /**
   * Several accounts may have a stream of this name. The creation time identifies the right one.
   */
  async #accountWith(stream: StreamFacts): Promise<string | null> {
    for (let offset = 0; ; offset += ACCOUNTS_A_PAGE) {
      const asked = { accounts: true, streams: true, offset, limit: ACCOUNTS_A_PAGE };
      const pages = (await this.#ask(asked)).map(({ answer }) => listOf(answer['account_details']));
      const found = pages.flat().find((account) => {
        return listOf(account['stream_detail']).some(
          ({ name, created }) =>
            name === stream.name && nanosecondsOf(textOf(created)) === stream.created,
        );
      });
      if (found !== undefined) return textOf(found['name']);
      if (pages.every(({ length }) => length < ACCOUNTS_A_PAGE)) return null;
    }
  }

  async #ask(options: Json): Promise<ServerAnswer[]> {
    const answers = await this.#system.askEveryServer('JSZ', options);
    if (answers.length > 0) return answers;
    const text =
      '--sys-context: no server answers $SYS.REQ.SERVER.PING.JSZ: its user has to be one of the ' +
      'system account';
    throw new LockstepError('usage', text);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#system[Symbol.asyncDispose]();
  }
}

/** Reads the copies from answers about a single account. */
function copiesIn(answers: readonly ServerAnswer[], stream: string): ServerCopy[] {
  return answers.flatMap(({ server, answer }) => {
    const found = streamIn(answer, stream);
    if (found === undefined) return [];
    const state = stateFacts(objectOf(found['state']));
    return [{ server, state, hiddenConsumers: listOf(found['direct_consumer_detail']) }];
  });
}
