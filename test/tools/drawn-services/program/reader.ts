/**
 * Reads the input stream, one message at a time. It subscribes again whenever a subscription ends,
 * and replaces an ephemeral consumer that no longer answers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JetStreamClient, JetStreamManager, JsMsg } from 'nats';
import { INPUT, kindNamed, SLOW_MS, type Kind } from '../description.js';
import { createConsumer, subscribe, type Subscription } from './consumer.js';
import type { Handler } from './handler.js';
import { backOff, has, isStopping, logError, retry, service } from './settings.js';

const CHECK_EVERY_MS = 2_000;
const PROGRESS_EVERY_MS = 500;

export class Reader {
  readonly #js: JetStreamClient;
  readonly #jsm: JetStreamManager;
  readonly #handler: Handler;
  #consumer = '';
  #subscription: Subscription | null = null;
  #hasEnded = false;

  constructor(js: JetStreamClient, jsm: JetStreamManager, handler: Handler) {
    this.#js = js;
    this.#jsm = jsm;
    this.#handler = handler;
  }

  /** Resolves once the consumer exists. */
  async start(): Promise<void> {
    this.#consumer = await retry(() => createConsumer(this.#jsm));
    void this.#read();
    if (service.consumer === 'ephemeral' && !has('consumerExpires')) void this.#keepConsumer();
  }

  end(): void {
    this.#hasEnded = true;
    this.#subscription?.close();
  }

  onReconnect(): void {
    const { bug } = service;
    const isDeaf = bug?.name === 'deafAfterReconnect';
    if (isDeaf && kindNamed(service, bug.kind).role !== 'request') this.end();
    // A `consume` that reconnects during its own back-off no longer watches for heartbeats.
    else if (service.reader === 'consume') this.#subscription?.close();
  }

  async #read(): Promise<void> {
    while (!this.#hasEnded) await this.#readSubscription().catch(backOff);
  }

  async #readSubscription(): Promise<void> {
    const consumer = this.#consumer;
    const subscription = await subscribe(this.#js, consumer, () => {
      if (has('stopsAtLeaderChange')) this.end();
    });
    this.#subscription = subscription;
    try {
      if (this.#hasEnded || consumer !== this.#consumer) return;
      for await (const message of subscription.messages) {
        if (isStopping()) return;
        await this.#handle(message);
      }
    } finally {
      subscription.close();
    }
  }

  async #handle(message: JsMsg): Promise<void> {
    const kind = kindOf(message.subject);
    const confirm = (): void => (kind.role === 'poison' ? message.term() : message.ack());
    const progress =
      kind.workMs >= SLOW_MS ? setInterval(reportProgress, PROGRESS_EVERY_MS, message) : undefined;
    try {
      await this.#handler.handle({ kind, id: message.string(), confirm });
    } catch (error) {
      if (has('stopsAtError')) this.end();
      throw error;
    } finally {
      clearInterval(progress);
    }
  }

  /** A consumer that does not answer has expired, or its server is away. */
  async #keepConsumer(): Promise<void> {
    while (!this.#hasEnded) {
      await sleep(CHECK_EVERY_MS);
      try {
        await this.#jsm.consumers.info(INPUT, this.#consumer);
      } catch (error) {
        logError(error);
        this.#consumer = await retry(() => createConsumer(this.#jsm));
        this.#subscription?.close();
      }
    }
  }
}

/** The client throws if its connection is closed, and that must not end the process. */
function reportProgress(message: JsMsg): void {
  try {
    message.working();
  } catch (error) {
    logError(error);
  }
}

function kindOf(subject: string): Kind {
  const tokens = subject.split('.');
  return service.kinds.find(({ name }) => tokens.includes(name))!;
}
