/** Reads a durable pull consumer as a worker does, and acknowledges every message. */
import { createInbox, type Msg } from 'nats';
import { attempt } from '../../base/errors.js';
import { passes } from '../../io/waits.js';
import type { JetStreamAdmin } from './admin.js';

export type Delivered = Pick<Msg, 'subject' | 'data' | 'headers'>;

/** A request is lost with its server or leader, so a new one follows when it expires. */
const PULL_MS = 250;
/** Far less than a server lets wait for one client. */
const BYTES_MAX = 8_388_608;

export interface Pulled {
  readonly stream: string;
  readonly name: string;
  /** The most messages that one request may ask for. */
  readonly batch: number;
}

/** Resolves after the signal. */
export async function pullUntil(
  { connection, prefix }: JetStreamAdmin,
  { stream, name, batch }: Pulled,
  onMessage: (message: Msg) => void,
  signal: AbortSignal,
): Promise<void> {
  const reply = createInbox();
  const subscription = connection.subscribe(reply, {
    callback: (error, message) => {
      // A status, such as that of an expired request, has no subject for an acknowledgement.
      if (error !== null || !message.reply) return;
      onMessage(message);
      attempt(() => message.respond());
    },
  });
  const subject = `${prefix}.CONSUMER.MSG.NEXT.${stream}.${name}`;
  const request = JSON.stringify({ batch, max_bytes: BYTES_MAX, expires: PULL_MS * 1e6 });
  do attempt(() => connection.publish(subject, request, { reply }));
  while (await passes(PULL_MS, signal));
  subscription.unsubscribe();
}
