/**
 * Opens a live origin: connects, reads the stream's state, and refuses at once what cannot work.
 * That is a missing stream, no JetStream, no permission, or a stream that reading would change.
 */
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { OriginTools } from '../origin/source.js';
import type { LiveOriginPlan } from '../../scenario/types.js';
import { resolveSettings } from '../../nats/connect/settings.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { consumerName, type JetStreamApi } from '../../nats/jetstream/api.js';
import type { StreamDescription } from '../../nats/jetstream/descriptions.js';
import { findStream } from '../../nats/jetstream/find-stream.js';
import { LiveOrigin } from './live-origin.js';
import { refuseLargeMessages } from './record-limit.js';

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
    const name = consumerName();
    await tryConsumer(access, `${name}-0`, described, tools);
    await refuseLargeMessages(access, described);
    const reachable = await api.lastReachable(plan.stream, described);
    for (const text of remarks(described)) tools.note(text);
    const { first, last, messages, deleted } = described;
    const start = { stream: plan.stream, state: { first, last, messages, deleted }, reachable };
    return new LiveOrigin(name, start, access, tools);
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
  if (messages > 0) return described;
  throw new LockstepError('usage', `stream ${stream} has no message: there is nothing to mirror`);
}

/**
 * Creates and deletes a consumer, to find out whether that is allowed before anything depends on
 * it.
 */
async function tryConsumer(
  access: JetStreamAccess,
  name: string,
  { name: stream, last }: StreamDescription,
  { note }: OriginTools,
): Promise<void> {
  const listening = access.listen(
    () => undefined,
    ({ message }) => note(message),
  );
  const request = { name, deliverSubject: listening.subject, startSeq: last + 1 };
  try {
    await access.api.createConsumer(stream, { ...request, heartbeatMs: 1_000, inactiveMs: 10_000 });
    await access.api.deleteConsumer(stream, name);
  } finally {
    listening.close();
  }
}

function remarks({ name, mirrors, isFiltered }: StreamDescription): string[] {
  if (mirrors === null) return [];
  const how = isFiltered ? `a filtered mirror of ${mirrors}` : `a mirror of ${mirrors}`;
  return [`${name} is itself ${how}: it is the origin here as it stands`];
}
