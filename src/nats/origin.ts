/**
 * Opens a live origin: connects, reads the stream's state, and refuses at once what cannot work.
 * That is a missing stream, no JetStream, no permission, or a stream that reading would change.
 */
import { randomUUID } from 'node:crypto';
import { LockstepError, toErrorData } from '../base/errors.js';
import type { OriginTools } from '../origin/source.js';
import type { LiveOriginPlan } from '../scenario/types.js';
import { JetStreamAccess } from './access.js';
import type { ConsumerRequest, CreatedConsumer, JetStreamApi, StreamDescription } from './api.js';
import type { RawMessage } from './feed.js';
import { findStream } from './find-stream.js';
import type { Listening } from './listening.js';
import { LiveOrigin, type StreamNow, type StreamServer } from './live-origin.js';
import { refuseLargeMessages } from './record-limit.js';
import { resolveSettings } from './settings.js';

/** Errors: usage, if the stream cannot be read as an origin; timeout, if no server answers. */
export async function openLiveOrigin(
  plan: LiveOriginPlan,
  tools: OriginTools,
): Promise<LiveOrigin> {
  const settings = resolveSettings(plan.connection, process.env);
  const access = await JetStreamAccess.open(settings);
  try {
    const { api } = access;
    const described = await inspect(api, plan.stream);
    const server = new NatsStream(access, plan.stream, tools.note);
    const name = `lockstep-${randomUUID().slice(0, 8)}`;
    await tryConsumer(server, name, described);
    await refuseLargeMessages(access, described);
    const reachable = await api.lastReachable(plan.stream, described);
    for (const text of remarks(described)) tools.note(text);
    const { first, last, messages, deleted } = described;
    return new LiveOrigin(
      name,
      { state: { first, last, messages, deleted }, reachable },
      server,
      tools,
    );
  } catch (error) {
    await access[Symbol.asyncDispose]();
    const { code, message } = toErrorData(error);
    throw new LockstepError(code === 'timeout' ? code : 'usage', message);
  }
}

/** Errors: usage, or those of the server. */
async function inspect(api: JetStreamApi, stream: string): Promise<StreamDescription> {
  const described = await findStream(api, stream, () => api.stream(stream));
  const { retention, messages } = described;
  if (retention === 'workqueue') {
    const why = 'its messages are taken by any reader, and lockstep takes none';
    throw new LockstepError('usage', `stream ${stream} is a work queue: ${why}`);
  }
  if (retention === 'interest') {
    const why = 'a consumer of ours would change how long its messages are kept';
    throw new LockstepError('usage', `stream ${stream} has interest retention: ${why}`);
  }
  if (messages === 0) throw empty(stream);
  return described;
}

function empty(stream: string): LockstepError {
  return new LockstepError('usage', `stream ${stream} has no message: there is nothing to mirror`);
}

/**
 * Creates and deletes a consumer, to find out whether that is allowed before anything depends on
 * it.
 */
async function tryConsumer(
  server: NatsStream,
  name: string,
  { last }: StreamDescription,
): Promise<void> {
  const listening = server.listen(() => undefined);
  const request = {
    name: `${name}-0`,
    deliverSubject: listening.subject,
    startSeq: last + 1,
    heartbeatMs: 1_000,
    inactiveMs: 10_000,
  };
  try {
    await server.createConsumer(request);
    await server.deleteConsumer(request.name);
  } finally {
    listening.close();
  }
}

function remarks({ name, mirrors, isFiltered }: StreamDescription): string[] {
  if (mirrors === null) return [];
  const how = isFiltered ? `a filtered mirror of ${mirrors}` : `a mirror of ${mirrors}`;
  return [`${name} is itself ${how}: it is the origin here as it stands`];
}

/** One stream of a server. */
class NatsStream implements StreamServer {
  readonly #access: JetStreamAccess;
  readonly #stream: string;
  readonly #note: (error: LockstepError) => void;

  constructor(access: JetStreamAccess, stream: string, note: (text: string) => void) {
    this.#access = access;
    this.#stream = stream;
    this.#note = ({ message }): void => {
      note(message);
    };
    access.onRefusal(this.#note);
  }

  listen(onMessage: (message: RawMessage) => void): Listening {
    return this.#access.listen(onMessage, this.#note);
  }

  createConsumer(request: ConsumerRequest): Promise<CreatedConsumer> {
    return this.#access.api.createConsumer(this.#stream, request);
  }

  deleteConsumer(name: string): Promise<void> {
    return this.#access.api.deleteConsumer(this.#stream, name);
  }

  async state(): Promise<StreamNow> {
    const { name, created, last } = await this.#access.api.stream(this.#stream);
    return { identity: { name, created }, last };
  }

  goOn(subject: string): void {
    this.#access.goOn(subject);
  }

  async close(): Promise<void> {
    await this.#access[Symbol.asyncDispose]();
  }
}
