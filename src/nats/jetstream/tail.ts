/** Receives the messages of a stream as it stores them, through faults. It may miss some. */
import { createInbox, type Msg } from 'nats';
import { attempt } from '../../base/errors.js';
import { passes } from '../../io/waits.js';
import type { JetStreamAdmin } from './admin.js';
import { consumerName } from './api.js';
import { answerStatus, type Received } from './consume.js';
import { ReplySubject } from './reply-subject.js';

const HEARTBEAT_MS = 1_000;
/** A consumer without any frame for this long has gone with its server, and is replaced. */
const SILENCE_MS = 3_000;
const INACTIVE_MS = 5_000;

/**
 * Resolves after the signal.
 *
 * @param onMessage  also gets the sequence that it has to follow; null: a delivery in between was lost
 */
export async function tailUntil(
  admin: JetStreamAdmin,
  { stream, from }: { readonly stream: string; readonly from: number },
  onMessage: (message: Received, follows: number | null) => void,
  signal: AbortSignal,
): Promise<void> {
  const { connection } = admin;
  const fields = new ReplySubject();
  let startSeq = from;
  let frames = 0;
  /** The number of the current consumer's latest delivery. */
  let latest: number;
  const callback = (error: unknown, message: Msg): void => {
    if (error !== null) return;
    frames++;
    const { subject, data, headers, reply = '' } = message;
    if (fields.read(Buffer.from(reply)) !== null) return answerStatus(connection, message);
    const { seq, timestamp, deliverySeq } = fields;
    // On a replica that is behind, a consumer may begin before its start.
    const before = latest === 0 ? Math.min(startSeq, seq) - 1 : startSeq - 1;
    const follows = latest === deliverySeq - 1 ? before : null;
    latest = deliverySeq;
    startSeq = seq + 1;
    onMessage({ subject, data, headers, seq, timestamp }, follows);
  };
  while (!signal.aborted && !connection.isClosed()) {
    latest = 0;
    const deliverSubject = createInbox();
    const inbox = connection.subscribe(deliverSubject, { callback });
    const times = { heartbeatMs: HEARTBEAT_MS, inactiveMs: INACTIVE_MS };
    const request = { name: consumerName(), deliverSubject, startSeq, ...times };
    // Without an answer it may exist or not, which its frames tell.
    admin.createConsumer(stream, request).catch(() => undefined);
    do frames = 0;
    while ((await passes(SILENCE_MS, signal)) && frames > 0);
    attempt(() => inbox.unsubscribe());
  }
}
