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

export interface TailListener {
  /** A consumer is requested, and takes the place of the one before. */
  readonly onStart: (startSeq: number) => void;
  readonly onMessage: (message: Received, deliverySeq: number) => void;
  /** A message is neither a delivery nor a status. */
  readonly onMalformed: () => void;
}

/** Resolves after the signal. */
export async function tailUntil(
  admin: JetStreamAdmin,
  { stream, from }: { readonly stream: string; readonly from: number },
  { onStart, onMessage, onMalformed }: TailListener,
  signal: AbortSignal,
): Promise<void> {
  const { connection } = admin;
  const fields = new ReplySubject();
  let startSeq = from;
  let frames = 0;
  const callback = (error: unknown, message: Msg): void => {
    if (error !== null) return;
    frames++;
    const { subject, data, headers, reply = '' } = message;
    if (fields.read(Buffer.from(reply)) !== null)
      return headers?.code ? answerStatus(connection, message) : onMalformed();
    const { seq, timestamp, deliverySeq } = fields;
    startSeq = seq + 1;
    onMessage({ subject, data, headers, seq, timestamp }, deliverySeq);
  };
  while (!signal.aborted && !connection.isClosed()) {
    onStart(startSeq);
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
