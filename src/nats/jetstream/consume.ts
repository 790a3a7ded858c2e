/** Receives the messages of a durable consumer as a worker does, by pull or by push. */
import { createInbox, type Msg, type NatsConnection, type Subscription } from 'nats';
import { attempt } from '../../base/errors.js';
import { numberOf, textOf, type Json } from '../../base/json.js';
import { settlesWithin } from '../../io/waits.js';
import type { JetStreamAdmin } from './admin.js';
import { ReplySubject } from './reply-subject.js';

export interface Received extends Pick<Msg, 'subject' | 'data'> {
  readonly headers: Msg['headers'];
  /** Its sequence in the stream, and when it was stored, in nanoseconds since 1970. */
  readonly seq: number;
  readonly timestamp: bigint;
}

export interface Delivery extends Received {
  /** The number of this delivery within the consumer. */
  readonly deliverySeq: number;
  /** The server's count of the deliveries of this message, from 1. */
  readonly attempt?: number;
  /** When the pull that it answers was sent, in milliseconds since 1970; null: it was pushed. */
  readonly pulledMs: number | null;
  /** True: the servers have confirmed the acknowledgement. */
  readonly ack: () => Promise<boolean>;
  readonly nak: () => void;
}

/** A request is lost with its server or leader, so a new one follows when it expires. */
export const PULL_MS = 400;
const BATCH = 1_000;
/** Far less than a server lets wait for one client. */
const BYTES_MAX = 8_388_608;
/** Each pull has an inbox of its own. Those of this many stay open for late messages. */
const INBOXES = 8;
const CONFIRM_WITHIN_MS = 5_000;

export interface Pulled {
  readonly stream: string;
  /** The consumer's, as the servers report it. */
  readonly config: Json;
  /** How long the next pull waits. No other is sent meanwhile. */
  readonly nextMs?: () => number;
  /** Called with each request of flow control, but not with the heartbeats that repeat one. */
  readonly onFlowControl?: () => void;
}

/**
 * Resolves after the signal.
 *
 * @param onDelivery  gets null for a message that is neither a delivery nor a status
 */
export async function consumeUntil(
  { connection, prefix }: JetStreamAdmin,
  { stream, config, nextMs = () => PULL_MS, onFlowControl }: Pulled,
  onDelivery: (delivery: Delivery | null) => void,
  signal: AbortSignal,
): Promise<void> {
  const fields = new ReplySubject();
  const inboxes: Subscription[] = [];
  const listen = (
    inbox: string,
    pulledMs: number | null,
    onEach?: (isStatus: boolean) => void,
  ): void => {
    const callback = (error: unknown, message: Msg): void => {
      if (error !== null) return;
      const { subject, data, headers, reply = '' } = message;
      if (fields.read(Buffer.from(reply)) !== null) {
        if (!headers?.code) return onDelivery(null);
        answerStatus(connection, message);
        if (reply !== '') onFlowControl?.();
        return onEach?.(true);
      }
      const ack = (): Promise<boolean> =>
        connection.request(reply, '+ACK', { timeout: CONFIRM_WITHIN_MS }).then(
          (answer) => answer.headers?.hasError !== true,
          () => false,
        );
      const nak = (): void => void attempt(() => message.respond('-NAK'));
      const { seq, timestamp, deliverySeq } = fields;
      const numbers = { seq, timestamp, deliverySeq, attempt: fields.attempt };
      onDelivery({ subject, data, headers, ...numbers, pulledMs, ack, nak });
      onEach?.(false);
    };
    const queue = textOf(config['deliver_group']);
    attempt(() => inboxes.push(connection.subscribe(inbox, { callback, ...(queue && { queue }) })));
    if (inboxes.length > INBOXES) inboxes.shift()!.unsubscribe();
  };
  const pushedTo = textOf(config['deliver_subject']);
  if (pushedTo !== '') listen(pushedTo, null);
  const batch = Math.min(BATCH, numberOf(config['max_batch']) || BATCH);
  const [group] = [config['priority_groups']].flat();
  const subject = `${prefix}.CONSUMER.MSG.NEXT.${stream}.${textOf(config['durable_name'])}`;
  while (!signal.aborted) {
    const pullMs = nextMs();
    const expires = Math.min(pullMs * 1e6, numberOf(config['max_expires']) || Infinity);
    const request = JSON.stringify({ batch, max_bytes: BYTES_MAX, expires, group });
    const untilOver = new Promise<void>((resolve) => {
      if (pushedTo !== '') return;
      const reply = createInbox();
      let left = batch;
      // Short pulls keep their pace, however soon they are refused.
      listen(reply, Date.now(), (isStatus) => {
        if (isStatus ? pullMs > PULL_MS : --left === 0) resolve();
      });
      attempt(() => connection.publish(subject, request, { reply }));
    });
    await settlesWithin(pullMs, untilOver);
  }
  for (const inbox of inboxes) inbox.unsubscribe();
}

/** The status of flow control, and a heartbeat that repeats it, want an answer. */
export function answerStatus(connection: NatsConnection, { reply = '', headers }: Msg): void {
  const asker = reply || headers?.get('Nats-Consumer-Stalled');
  if (asker) attempt(() => connection.publish(asker));
}
