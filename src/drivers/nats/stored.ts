/**
 * Finds out how far a stream has stored the messages of one connection. A request for the stream's
 * description may overtake messages in flight. A message that expects an impossible sequence does
 * not: it is never stored, and is refused only after all messages before it. Upstream: stream.go,
 * processJetStreamMsgWithBatch; jetstream_batching.go, checkMsgHeadersPreClusteredProposal.
 */
import { toErrorData } from '../../base/errors.js';
import { API_ERROR } from '../../nats/assumptions.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import type { NatsConnection } from 'nats';
import { SEQ_MAX } from '../../base/limits.js';
import { apiErrorOf, failureOf } from '../../nats/jetstream/requests.js';
import { RETRY_MS } from '../../nats/jetstream/retry.js';
import { publishOnce } from '../../nats/jetstream/publish.js';
import { poll } from '../../io/waits.js';

/** Time to store what a leader has proposed. After that, it counts as lost. */
const STORED = { withinMs: 2_000, everyMs: RETRY_MS };

/**
 * The last stored sequence, once everything sent before on this connection is stored or refused.
 * The subject is one of the stream's. Errors: originRefused, timeout.
 */
export async function lastStored(
  connection: NatsConnection,
  { api, settings }: Pick<JetStreamAccess, 'api' | 'settings'>,
  { stream, subject }: { readonly stream: string; readonly subject: string },
): Promise<number> {
  const headers = { 'Nats-Expected-Last-Sequence': String(SEQ_MAX) };
  const sent = await publishOnce(connection, { subject, headers }, settings.timeoutMs).then(() => {
    throw failureOf(subject, new Error('a message that expects an impossible sequence was stored'));
  }, assignedIn);
  const look = async (): Promise<number> => (await api.stream(stream)).last;
  return await poll(STORED, look, (last) => last >= sent);
}

/** The last sequence that the leader had assigned when it refused. Other errors are thrown. */
function assignedIn(error: unknown): number {
  const last = /wrong last sequence: (\d+)/.exec(toErrorData(error).message)?.[1];
  if (apiErrorOf(error) !== API_ERROR.wrongLastSequence || last === undefined) throw error;
  return Number(last);
}
