/** Interprets the frames of one client as steps of its work, and enters them in the records. */
import { createHash } from 'node:crypto';
import { attempt } from '../../../base/errors.js';
import { objectOf, type Json } from '../../../base/json.js';
import { isSeq } from '../../../base/seq.js';
import { headerPairs } from '../../../nats/jetstream/batches.js';
import { byName, StreamMessage } from '../messages.js';
import type { Connection, ConnectionObserver } from './connection.js';
import { parseAck, parseAckSubject, type Delivery, type MessageFrame } from './protocol.js';
import { setBounded, type OpenRequest, type Step, type Traffic } from './traffic.js';

/** NATS clients wait 5 s for a response by default. A retry is expected within this time. */
const RETRY_WITHIN_MS = 7_000;
/** The retry of a stored message without an id makes a duplicate, so it is awaited for longer. */
const DUPLICATE_WITHIN_MS = 32_000;
const SYSTEM_SUBJECT = /^\$(JS|SYS)\./;
/** Requests that an idle client sends, too. */
const POLL_SUBJECT = /^\$JS\..*\.(MSG\.NEXT|INFO)\./;
const CREATE_SUBJECT = /^\$JS\..*\.CONSUMER\.(DURABLE\.)?CREATE\./;
const STATUS = /^NATS\/1\.0 \d/;
const INBOX = '_INBOX.';

export class ClientObserver implements ConnectionObserver {
  readonly #traffic: Traffic;
  readonly #service: string | null;
  readonly #connections = new Set<Connection>();
  /** Requests that the client has received, by their reply subjects. */
  readonly #received = new Map<string, Omit<Step, 'service'>>();
  /** The subjects of the messages that consumers have delivered to it, by their ack subjects. */
  readonly #subjects = new Map<string, string>();
  /** Until when the client may retry each message that has no response yet, by its label. */
  readonly #unanswered = new Map<string, number>();
  /** The last delivery to each subscription, by its subject, which outlasts a reconnect. */
  readonly #lastDeliveries = new Map<string, Delivery>();
  /** The reply subjects of its polls and acks. With a custom inbox prefix nothing else marks them. */
  readonly #inboxes = new Map<string, true>();
  #hasProcessConnected = false;
  /** When the present process connected again, unless it has published or acknowledged since. */
  #reconnectedMs = -Infinity;
  #hasConnected = false;
  #wasRefused = false;

  /** @param service  its name; null: the clients of the test itself */
  constructor(traffic: Traffic, service: string | null) {
    this.#traffic = traffic;
    this.#service = service;
  }

  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  /** Whether a server has refused its credentials. */
  get wasRefused(): boolean {
    return this.#wasRefused;
  }

  /** A message that the client may still send again, because no response came; null: none. */
  get awaited(): string | null {
    const nowMs = Date.now();
    return [...this.#unanswered].find(([, untilMs]) => untilMs > nowMs)?.[0] ?? null;
  }

  /** Whether it may still retry a message that it sent into a broken connection, unseen. */
  get mayRetryUnseen(): boolean {
    return Date.now() - this.#reconnectedMs < RETRY_WITHIN_MS;
  }

  /** The last delivery of each consumer to which the client is still subscribed. */
  get consuming(): Delivery[] {
    return [...this.#connections]
      .flatMap(({ subscriptions }) => [...subscriptions.values()])
      .flatMap((subject) => this.#lastDeliveries.get(subject) ?? []);
  }

  /** Nothing more passes on its present connections. */
  closeConnections(): void {
    for (const connection of this.#connections) connection.close();
  }

  /** A new process takes the place of the client, and retries nothing that the old one sent. */
  onRestart(): void {
    this.#unanswered.clear();
    this.#hasProcessConnected = false;
    this.#reconnectedMs = -Infinity;
  }

  onOpen(connection: Connection): void {
    if (this.#hasProcessConnected && this.#connections.size === 0) this.#reconnectedMs = Date.now();
    this.#hasProcessConnected = true;
    this.#hasConnected = true;
    this.#connections.add(connection);
  }

  onClose(connection: Connection): void {
    this.#connections.delete(connection);
  }

  onSecret(secret: string): void {
    this.#traffic.redactor.add(secret);
  }

  onLoginRefused(): void {
    this.#wasRefused = true;
  }

  onOpaque(): void {
    this.#traffic.isOpaque = true;
  }

  onMessage(frame: MessageFrame, connection: Connection): boolean {
    if (frame.sid === null) return this.#onSent(frame, connection);
    const { subject, reply, headers } = frame;
    const subscription = connection.subscriptions.get(frame.sid) ?? subject;
    const delivery = parseAckSubject(reply);
    if (delivery !== null) {
      setBounded(this.#lastDeliveries, subscription, delivery);
      setBounded(this.#subjects, reply!, subject);
      return this.#onDelivery(frame, delivery, connection);
    }
    const request = this.#traffic.requests.get(subject);
    if (request?.sender === this) return this.#onResponse(frame, request, connection);
    const isInbox = subject.startsWith(INBOX) || this.#inboxes.has(subject);
    if (STATUS.test(headers) || isInbox || SYSTEM_SUBJECT.test(subject)) {
      return connection.isOpen;
    }
    const kind = reply === null ? 'message' : 'request';
    const step = { kind, subject, subscription, label: labelOf(frame) } as const;
    if (reply !== null) setBounded(this.#received, reply, step);
    return this.#pass(step, connection);
  }

  #onSent(frame: MessageFrame, connection: Connection): boolean {
    const { subject, reply } = frame;
    const delivery = parseAckSubject(subject);
    const isPoll = POLL_SUBJECT.test(subject);
    if (reply !== null && (isPoll || delivery !== null)) setBounded(this.#inboxes, reply, true);
    if (delivery !== null) return this.#onAck(frame, delivery, connection);
    const answered = this.#traffic.requests.get(subject);
    if (answered !== undefined) answered.mayBeStored = false;
    const request = this.#received.get(subject);
    if (request !== undefined) return this.#pass({ ...request, kind: 'reply' }, connection);
    if (isPoll || subject.startsWith(INBOX)) return connection.isOpen;
    const isSystem = SYSTEM_SUBJECT.test(subject);
    const label = isSystem ? subject : labelOf(frame);
    if (reply !== null && connection.isOpen) {
      const sentMs = Date.now();
      const open = { sender: this, frame, label, sentMs, mayBeStored: !isSystem };
      setBounded(this.#traffic.requests, reply, open);
      setBounded(this.#unanswered, label, sentMs + RETRY_WITHIN_MS);
    }
    if (!isSystem) return this.#pass({ kind: 'publish', subject, label }, connection);
    if (this.#service !== null) this.#traffic.noteActivity(`${this.#service} sent ${subject}`);
    return connection.isOpen;
  }

  #onDelivery(frame: MessageFrame, delivery: Delivery, connection: Connection): boolean {
    const { stream, consumer, seq, storedMs } = delivery;
    const record = this.#traffic.stream(stream);
    const message = messageOf(frame, seq, storedMs);
    // A consumer with `headers_only` delivers the size in place of the body.
    if (message.headers['nats-msg-size'] === undefined) record.add(message, 'stream');
    const passes = this.#pass(stepOf('delivery', frame.subject, delivery), connection);
    if (passes) record.consumer(consumer).addDelivery(seq, connection);
    return passes;
  }

  #onAck(frame: MessageFrame, delivery: Delivery, connection: Connection): boolean {
    const kind = parseAck(frame.payload);
    if (kind === null) return connection.isOpen;
    const { stream, consumer, seq } = delivery;
    const subject = this.#subjects.get(frame.subject) ?? frame.subject;
    const passes = this.#pass(stepOf(kind, subject, delivery), connection);
    if (passes) this.#traffic.stream(stream).consumer(consumer).addAck(seq, kind);
    return passes;
  }

  #onResponse(response: MessageFrame, request: OpenRequest, connection: Connection): boolean {
    const { frame, label, sentMs, mayBeStored } = request;
    this.#traffic.requests.delete(response.subject);
    const parse = (): unknown => JSON.parse(response.payload.toString());
    if (CREATE_SUBJECT.test(frame.subject)) this.#onConsumerCreated(objectOf(attempt(parse)));
    const { stream, seq, duplicate, val } = objectOf(mayBeStored ? attempt(parse) : null);
    let passes = connection.isOpen;
    if (typeof stream === 'string' && isSeq(seq) && seq > 0) {
      // A counter stream stores the new total, `val`, in place of the published body.
      const source = duplicate === true || val !== undefined ? 'retry' : 'publisher';
      const message = messageOf(frame, seq, sentMs);
      this.#traffic.stream(stream).add(message, source);
      const hasId = message.headers['nats-msg-id'] !== undefined;
      if (hasId && this.#service !== null) this.#traffic.deduplicating.add(stream);
      const { subject } = frame;
      passes = this.#pass({ kind: 'publishAck', subject, label, stream, seq }, connection);
      if (!passes && !hasId) setBounded(this.#unanswered, label, sentMs + DUPLICATE_WITHIN_MS);
    }
    // After "no responders" a client usually tries again.
    if (passes && !response.headers.startsWith('NATS/1.0 503')) this.#unanswered.delete(label);
    return passes;
  }

  #onConsumerCreated(info: Json): void {
    const { stream_name: stream, name } = info;
    if (typeof stream !== 'string' || typeof name !== 'string') return;
    this.#traffic.stream(stream).addConsumer(name, info, this.#service !== null);
  }

  #pass(step: Omit<Step, 'service'>, { isOpen }: Connection): boolean {
    const service = this.#service;
    if (isOpen && (step.kind === 'publish' || step.kind === 'ack')) this.#reconnectedMs = -Infinity;
    return service === null ? isOpen : this.#traffic.pass({ ...step, service }, isOpen);
  }
}

function stepOf(
  kind: Step['kind'],
  subject: string,
  { storedMs: _, ...delivery }: Delivery,
): Omit<Step, 'service'> {
  return { kind, subject, label: `seq ${delivery.seq} of ${delivery.stream}`, ...delivery };
}

/** Names a message by a digest of its body, so that a retry has the same label. */
function labelOf({ subject, payload }: MessageFrame): string {
  return `message ${createHash('sha256').update(payload).digest('hex').slice(0, 6)} on ${subject}`;
}

function messageOf(frame: MessageFrame, seq: number, atMs: number): StreamMessage {
  const headers = byName(headerPairs(frame.headers));
  const body = Buffer.from(frame.payload);
  return new StreamMessage({ seq, subject: frame.subject, body, headers, atMs });
}
