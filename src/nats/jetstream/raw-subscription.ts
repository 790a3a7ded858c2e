/** Subscriptions that deliver raw messages, because decoded headers would not be the same again. */
import { createInbox, type Msg, type NatsConnection, type NatsError } from 'nats';
import type { RawMessage } from './deliveries.js';

export interface Listening {
  readonly subject: string;
  close(): void;
}

/** The client's own record of a message. Headers and payload lie in one piece. */
interface ClientMessage {
  readonly _msg: {
    readonly subject: Uint8Array;
    readonly reply?: Uint8Array;
    readonly hdr: number;
  };
  readonly _rdata: Uint8Array | undefined;
}

const NO_BYTES = new Uint8Array(0);

/**
 * Delivers every message of a new subject until it is closed.
 *
 * @param onError  called if the server refuses the subscription
 */
export function listenOn(
  connection: NatsConnection,
  inboxPrefix: string | null,
  onMessage: (message: RawMessage) => void,
  onError: (error: NatsError) => void,
): Listening {
  const subject = createInbox(inboxPrefix ?? undefined);
  const subscription = connection.subscribe(subject, {
    callback: (error, message) => {
      if (error === null) onMessage(rawOf(message));
      else onError(error);
    },
  });
  return {
    subject,
    close: () => {
      if (!connection.isClosed()) subscription.unsubscribe();
    },
  };
}

function rawOf(message: Msg): RawMessage {
  const { _msg, _rdata } = message as unknown as ClientMessage;
  const body = _rdata ?? NO_BYTES;
  const headers = Math.max(0, _msg.hdr);
  return {
    subject: _msg.subject,
    reply: _msg.reply ?? NO_BYTES,
    headers: headers === 0 ? NO_BYTES : body.subarray(0, headers),
    payload: headers === 0 ? body : body.subarray(headers),
  };
}
