/** Interprets the frames of one client as steps of its work, and enters them in the records. */
import { defined, setBounded } from '../../../base/collections.js';
import { attempt } from '../../../base/errors.js';
import { objectOf, type Json } from '../../../base/json.js';
import { isSeq } from '../../../base/seq.js';
import { headerPairs } from '../../../nats/jetstream/batches.js';
import { parseSourceHeader } from '../../../verify/sources/source-header.js';
import { timestamp } from '../clock.js';
import { isNamedHeartbeat, KEY_PREFIX } from '../heartbeats.js';
import { byName, StreamMessage } from '../messages.js';
import { ClientProcess } from './client-process.js';
import { digestOf, fingerprintOf } from './digest.js';
import type { Connection, ConnectionObserver, Refused } from './connection.js';
import {
  parseAck,
  parseAckSubject,
  parseNakDelayMs,
  reportsProgress,
  type Delivery,
  type MessageFrame,
} from './protocol.js';
import type { SharedWork } from './shared-work.js';
import {
  createsConsumer,
  deletedConsumer,
  endsBatch,
  isPoll,
  pulledConsumer,
  readsMessage,
  storedSubject,
} from './subjects.js';
import { storedLabel, type OpenRequest, type Step, type Traffic } from './traffic.js';

const STATUS = /^NATS\/1\.0 \d/;
const ERROR_STATUS = /^NATS\/1\.0 ([45]\d\d[^\r\n]*)/;
export const SERVICE_ERROR = /^Nats-Service-Error(-Code)?:/im;
const ERROR_CODE = /^Nats-Service-Error-Code: *(\S.{0,119})/im;
const ID = /^Nats-Msg-Id:.*/im;
const REVISION = /^Nats-Expected-Last-Subject-Sequence: *(\d+)/im;
const KEY_CREATION = /^Nats-Expected-Last-Subject-Sequence: *0\s*$/im;
const KEY_REMOVAL = /^KV-Operation: *(DEL|PURGE)/im;
export const INBOX = '_INBOX.';

type Feed = Pick<Delivery, 'stream' | 'consumer'>;
type OwnStep = Omit<Step, 'service'>;

export interface Refusal {
  /** `identity`: the same for the retries of a message, even if one with an id or an expected revision changes its body. */
  readonly fits: (publish: Pick<Step, 'subject' | 'label'> & { identity: string }) => boolean;
  readonly untilMs: number;
  /** The response to those that ask for one. Default: "no responders". */
  readonly body?: string;
  /** Whether a retry may come late. */
  readonly isOutage?: boolean;
  /** How many of the first ones get no response at all. */
  readonly unanswered?: number;
}

export class ClientObserver implements ConnectionObserver {
  readonly #traffic: Traffic;
  readonly #service: string | null;
  readonly #connections = new Set<Connection>();
  /** The consumer that feeds each subscription, by its subject, which outlasts a reconnect. */
  readonly #feeds = new Map<string, Feed>();
  /** The reply subjects of its polls and acks. With a custom inbox prefix nothing else marks them. */
  readonly #inboxes = new Map<string, true>();
  /** The reads of single messages that it has made. To repeat one is to poll. */
  readonly #reads = new Map<string, true>();
  /** The first tokens of the subjects that a stream has confirmed to it. */
  readonly #storedPrefixes = new Map<string, true>();
  readonly #pulled = new Map<string, true>();
  /** The subject of each queue group that it has joined. */
  readonly #queues = new Map<string, string>();
  /** Those to which it has ever subscribed, except its own inboxes, each with its latest queue group. */
  readonly #subjects = new Map<string, string | undefined>();
  /** The subjects to which it has had several subscriptions at once. */
  readonly #repeated = new Map<string, true>();
  /** The subscriptions through which it has got work. */
  readonly #used = new Map<string, true>();
  /** The requests that it has received, by reply subject. Another client may listen to the same ones. */
  readonly #received = new Map<string, OwnStep>();
  /** By subscription and reply subject. A client may use one for all its requests. */
  readonly #requestCounts = new Map<string, number>();
  /** Of the deliveries, by their reply subject. */
  readonly #contents = new Map<string, Pick<Step, 'removesKey' | 'fingerprint'>>();
  #process: ClientProcess;
  #refusal: Refusal = { fits: () => false, untilMs: 0 };
  #refused = 0;
  /** The work for which its new connections cannot ask; null: none. */
  #left: SharedWork | null = null;
  #hasConnected = false;
  #refusedLogin: Refused | null = null;
  #mostConnections = 0;
  #publishesUnasked = false;

  /** @param service  its name; null: the clients of the test itself */
  constructor(traffic: Traffic, service: string | null) {
    this.#traffic = traffic;
    this.#service = service;
    this.#process = this.#newProcess();
  }

  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  /** What was refused when it connected; null: nothing. */
  get refusedLogin(): Refused | null {
    return this.#refusedLogin;
  }

  /** The most that were open at once. */
  get mostConnections(): number {
    return this.#mostConnections;
  }

  /** Whether it has ever published without a message in hand, as a timer or a relay does. */
  get publishesUnasked(): boolean {
    return this.#publishesUnasked;
  }

  /** The present one. */
  get process(): ClientProcess {
    return this.#process;
  }

  get connections(): Connection[] {
    return [...this.#connections];
  }

  /** The consumers to which the client is still subscribed. */
  get consuming(): Feed[] {
    return [...this.#connections]
      .flatMap(({ subscriptions }) => [...subscriptions.values()])
      .flatMap((subject) => this.#feeds.get(subject) ?? []);
  }

  /** How many consumers it is subscribed to or has pulled from. One inbox may serve several. */
  get consumerCount(): number {
    const subscribed = this.consuming.map(({ stream, consumer }) => `${stream}.${consumer}`);
    return new Set([...subscribed, ...this.#pulled.keys()]).size;
  }

  /** How many publishes `refuse` has met. */
  get refused(): number {
    return this.#refused;
  }

  /** Whether it has ever created this consumer, pulled from it, or received a message of it. */
  reads(stream: string, consumer: string): boolean {
    return this.#traffic
      .stream(stream)
      .consumer(consumer)
      .uses.has(this.#service ?? '');
  }

  hasPulled(stream: string, consumer: string): boolean {
    return this.#pulled.has(`${stream}.${consumer}`);
  }

  hasSubscribed(subject: string): boolean {
    return this.#subjects.has(subject);
  }

  hasSubscribedTwice(subject: string): boolean {
    return this.#repeated.has(subject);
  }

  hasJoined(subject: string, group: string): boolean {
    return this.#queues.has(`${subject} ${group}`);
  }

  /** Whether requests may come to it that the others would not answer. The framework of NATS services has a subject for each instance. */
  listensBeside(work: SharedWork): boolean {
    return [...this.#subjects].some(
      ([subject, group]) =>
        !subject.startsWith('$SRV.') && !this.#feeds.has(subject) && !work.covers(subject, group),
    );
  }

  /** Its new connections ask for that work only when the returned function is called. */
  leave(work: SharedWork): () => void {
    this.#left = work;
    return () => {
      this.#left = null;
      for (const connection of this.#connections) connection.release();
    };
  }

  /** Whether both have joined one queue group on this subject. */
  sharesQueueWith(other: ClientObserver, subject: string): boolean {
    return [...this.#queues].some(([key, own]) => own === subject && other.#queues.has(key));
  }

  /** Whether it has ever pulled or joined a queue group. */
  get canShareWork(): boolean {
    return this.#pulled.size + this.#queues.size > 0;
  }

  /**
   * Whether both pull from one consumer or are in one queue group, so that a message goes to either.
   * Different services with work of their own may have an idle group in common, as for pings.
   */
  sharesWorkWith(other: ClientObserver, isSameService: boolean): boolean {
    const both = [this, other];
    const isAnyGroup =
      isSameService || both.every((each) => each.#pulled.size + each.#used.size === 0);
    return (
      [...this.#pulled.keys()].some((consumer) => other.#pulled.has(consumer)) ||
      [...this.#queues].some(
        ([key, subject]) =>
          other.#queues.has(key) && (isAnyGroup || both.some((each) => each.#used.has(subject))),
      )
    );
  }

  /** Until that time those of its publishes that fit reach nobody. */
  refuse(refusal: Refusal): void {
    this.#refusal = refusal;
    this.#refused = 0;
  }

  /** The process was killed, so nothing more passes on its connections. */
  onKill(): void {
    this.#process.isEnded = true;
    this.#process.isKilled = true;
    for (const connection of this.#connections) connection.silence();
  }

  /** A new process takes the place of the client, and retries nothing that the old one sent. */
  onRestart(): void {
    this.#process.isEnded = true;
    this.#process = this.#newProcess();
  }

  onOpen(connection: Connection): void {
    this.#process.onConnected(this.#connections.size > 0);
    this.#hasConnected = true;
    const left = this.#left;
    if (left !== null) connection.withhold((frame) => left.isAskedBy(frame));
    this.#connections.add(connection);
    this.#mostConnections = Math.max(this.#mostConnections, this.#connections.size);
  }

  onClose(connection: Connection): void {
    this.#connections.delete(connection);
  }

  onSubscribe(subject: string, group?: string): void {
    if (group !== undefined) setBounded(this.#queues, `${subject} ${group}`, subject);
    if (group === undefined && subject.startsWith(INBOX)) return;
    const isSecond = (): boolean =>
      this.connections
        .flatMap(({ subscriptions }) => [...subscriptions.values()])
        .filter((each) => each === subject).length > 1;
    if (this.#subjects.has(subject) && !this.#repeated.has(subject) && isSecond())
      setBounded(this.#repeated, subject, true);
    setBounded(this.#subjects, subject, group);
  }

  onSecret(secret: string): void {
    this.#traffic.redactor.add(secret);
  }

  onLoginRefused(what: Refused): void {
    this.#refusedLogin = what;
  }

  onOpaque(): void {
    this.#traffic.isOpaque = true;
  }

  onOpaqueSent(): void {
    this.#traffic.opaqueSentMs = Date.now();
  }

  onMessage(frame: MessageFrame, connection: Connection): boolean {
    if (frame.sid === null) return this.#onSent(frame, connection);
    const { subject, reply, headers } = frame;
    const subscription = connection.subscriptions.get(frame.sid) ?? subject;
    const delivery = parseAckSubject(reply);
    if (delivery !== null) {
      setBounded(this.#feeds, subscription, delivery);
      setBounded(this.#used, subscription, true);
      setBounded(this.#traffic.deliveredSubjects, reply!, subject);
      return this.#onDelivery(frame, delivery, connection);
    }
    const request = this.#traffic.requests.get(subject);
    if (request?.sender === this) return this.#onResponse(frame, request, connection);
    const feed = this.#feeds.get(subject);
    const error = ERROR_STATUS.exec(headers)?.[1];
    if (feed !== undefined && error !== undefined && connection.isOpen)
      this.#process.onPullEnded(`${feed.stream}.${feed.consumer}`, error);
    const isInbox = subject.startsWith(INBOX) || this.#inboxes.has(subject);
    if (STATUS.test(headers) || isInbox) return connection.isOpen;
    setBounded(this.#used, subscription, true);
    if (storedSubject(subject) === null) return connection.isOpen;
    const kind = reply === null ? 'message' : 'request';
    const step = { kind, subject, subscription, label: labelOf(frame) } as const;
    if (reply === null) return this.#receiveUnseen(step, connection.isOpen);
    const requestId = this.#nextRequestId(`${subscription} ${reply}`);
    const asked = { ...step, headersDigest: digestOf(headers), requestId };
    for (const each of [this.#received, this.#traffic.received]) setBounded(each, reply, asked);
    return this.receive(asked, connection);
  }

  /** A message that the client has to finish. Returns whether it passes. */
  receive(step: OwnStep, { isOpen }: Pick<Connection, 'isOpen'>): boolean {
    const passes = this.#pass(step, isOpen);
    if (passes) this.#process.inHand.receive(this.#named(step), timestamp());
    return passes;
  }

  /** The process is done with the message, even if this frame is lost. */
  finish(step: OwnStep, { isOpen }: Pick<Connection, 'isOpen'>, withEarlier = false): boolean {
    const { inHand } = this.#process;
    const handling = inHand.handling(this.#named(step), timestamp(), withEarlier) ?? undefined;
    const passes = this.#pass({ ...step, ...defined({ handling }) }, isOpen);
    inHand.finish(this.#named(step), timestamp(), withEarlier);
    return passes;
  }

  #nextRequestId(route: string): string {
    const count = (this.#requestCounts.get(route) ?? 0) + 1;
    setBounded(this.#requestCounts, route, count);
    return `${digestOf(route)} ${count}`;
  }

  #newProcess(): ClientProcess {
    return new ClientProcess((step) => {
      if (this.#service !== null) this.#traffic.onWork(step);
    });
  }

  #onSent(frame: MessageFrame, connection: Connection): boolean {
    const { subject, reply } = frame;
    const delivery = parseAckSubject(subject);
    if (reply !== null && (delivery !== null || isPoll(subject))) {
      setBounded(this.#inboxes, reply, true);
    }
    if (delivery !== null) return this.#onAck(frame, delivery, connection);
    const answered = this.#traffic.requests.get(subject);
    if (answered !== undefined) answered.mayBeStored = false;
    const request = this.#received.get(subject) ?? this.#traffic.received.get(subject);
    if (request !== undefined) {
      // A stream may store the replies, and confirm each one.
      const isStored = reply !== null && !subject.startsWith(INBOX);
      if (isStored && !this.#onPublish(frame, connection) && connection.isOpen) return false;
      const rejection = SERVICE_ERROR.test(frame.headers) && { rejection: 'invalid' as const };
      const code = ERROR_CODE.exec(frame.headers);
      const status = code && { status: code[1]! };
      return this.finish({ ...request, ...rejection, ...status, kind: 'reply' }, connection);
    }
    const pulled = pulledConsumer(subject);
    if (pulled !== null) {
      const [stream = '', consumer = ''] = pulled.split('.');
      setBounded(this.#pulled, pulled, true);
      this.#use(stream, consumer);
      this.#process.onPull(pulled);
      if (reply !== null) setBounded(this.#feeds, reply, { stream, consumer });
    }
    if (isPoll(subject)) return connection.isOpen;
    const stored = storedSubject(subject);
    if (stored !== null) return this.#onPublish({ ...frame, subject: stored }, connection);
    this.#awaitResponse(frame, subject, false, connection);
    if (this.#service !== null && !this.#repeatsRead(frame))
      this.#traffic.noteActivity(`${this.#service} sent ${subject}`);
    return connection.isOpen;
  }

  #repeatsRead(frame: MessageFrame): boolean {
    if (!readsMessage(frame.subject)) return false;
    const isRepeat = this.#reads.has(labelOf(frame));
    setBounded(this.#reads, labelOf(frame), true);
    return isRepeat;
  }

  #onPublish(frame: MessageFrame, connection: Connection): boolean {
    const { subject, reply, headers } = frame;
    const label = labelOf(frame);
    this.#awaitResponse(frame, label, true, connection);
    this.#publishesUnasked ||= this.#process.inHand.isEmpty;
    if (this.#service !== null && ID.test(headers)) {
      setBounded(this.#traffic.subjectsWithIds, subject, true);
    }
    // If the refusal ended between two looks at the clock, the frame would be neither passed nor answered.
    const nowMs = Date.now();
    const isRefused = (): boolean =>
      nowMs < this.#refusal.untilMs &&
      this.#refusal.fits({ subject, label, identity: identityOf(frame, swapOf(frame) ?? label) }) &&
      connection.isOpen;
    const forwardsRequest = (reply !== null && this.#traffic.received.has(reply)) || undefined;
    // The refusal may begin with this very frame.
    const step = { kind: 'publish', subject, label, ...defined({ forwardsRequest }) } as const;
    if (this.#pass({ ...step, ...operationIn(headers) }, connection.isOpen && !isRefused()))
      return true;
    if (!isRefused()) return false;
    const { body = null, isOutage = false, unanswered = 0 } = this.#refusal;
    const isAnswered = reply !== null && this.#refused >= unanswered;
    // With the reply subject of a request that it has received, the response is for that client.
    if (isAnswered && !this.#respond(connection, reply, body) && !forwardsRequest) return false;
    this.#refused++;
    if (isOutage && reply !== null)
      this.#process.expectLateRetry(this.#traffic.requests.get(reply)!);
    if (isAnswered) this.#pass({ kind: 'refusal', subject, label }, true);
    return false;
  }

  /** A server tells only the connection of a request that it has no responders. False: the client awaits no response. */
  #respond(own: Connection, reply: string, body: string | null): boolean {
    if (own.respond(reply, body)) return true;
    const other = this.connections.find((each) => each.canReceive(reply));
    return other !== undefined && (body === null || other.respond(reply, body));
  }

  #awaitResponse(frame: MessageFrame, label: string, mayBeStored: boolean, on: Connection): void {
    if (frame.reply === null || !on.isOpen) return;
    const identity = identityOf(frame, label);
    const mayRepeat = mayBeStored && identity === label;
    const key = this.#process.onRequest(label, identity, mayRepeat ? frame.reply : null);
    const earlier = this.#traffic.requests.get(frame.reply);
    const isAmbiguous = earlier !== undefined && (earlier.isAmbiguous || earlier.label !== label);
    const open = { sender: this, frame, label, key, sentMs: Date.now(), mayBeStored, isAmbiguous };
    setBounded(this.#traffic.requests, frame.reply, open);
  }

  #onDelivery(frame: MessageFrame, delivery: Delivery, connection: Connection): boolean {
    const { stream, consumer, seq, storedMs } = delivery;
    const record = this.#traffic.stream(stream);
    const message = messageOf(frame, seq, storedMs);
    // A consumer with `headers_only` delivers the size in place of the body.
    if (message.headers['nats-msg-size'] === undefined) record.add(message, 'stream');
    this.#use(stream, consumer);
    const own = record.consumer(consumer);
    const content = {
      ...removalIn(frame.headers),
      fingerprint: fingerprintOf(`${frame.subject} `, frame.payload),
    };
    setBounded(this.#contents, frame.reply!, content);
    const step = {
      ...stepOf('delivery', frame.subject, delivery),
      ...content,
      ...originalIn(frame.headers),
      ...(delivery.attempt > 1 && own.hastened.has(seq) && { isEarly: true }),
    };
    // The end of a process may be known before that of its connection.
    const isOpen = connection.isOpen && !this.#process.isEnded;
    const passes =
      own.config['ack_policy'] === 'none'
        ? this.#receiveUnseen(step, isOpen)
        : this.receive(step, { isOpen });
    if (passes)
      own.addDelivery(delivery, { connection, process: this.#process, sinceMs: Date.now() });
    else own.addAttempt(delivery);
    return passes;
  }

  #onAck(frame: MessageFrame, delivery: Delivery, connection: Connection): boolean {
    const kind = parseAck(frame.payload);
    this.#process.onProgress();
    const { stream, consumer, seq } = delivery;
    const record = this.#traffic.stream(stream).consumer(consumer);
    if (reportsProgress(frame.payload) && connection.isOpen) record.addProgress(seq);
    if (kind === null) return connection.isOpen;
    const subject = this.#traffic.deliveredSubjects.get(frame.subject) ?? frame.subject;
    if (this.#service !== null) this.#traffic.answeredStreams.add(stream);
    const withEarlier = kind === 'ack' && record.config['ack_policy'] === 'all';
    const step = { ...stepOf(kind, subject, delivery), ...this.#contents.get(frame.subject) };
    const passes = this.finish(step, connection, withEarlier);
    if (passes) record.addAck(seq, kind, kind === 'nak' ? parseNakDelayMs(frame.payload) : 0);
    else record.addLostAck(seq);
    if (passes) this.#process.onAckPassed(frame.subject);
    else if (frame.reply !== null)
      this.#process.onLostAckRequest(
        frame.subject,
        `the ${kind} of ${step.label}`,
        connection.isOpen,
      );
    return passes;
  }

  #onResponse(response: MessageFrame, request: OpenRequest, connection: Connection): boolean {
    const { frame, label, key, sentMs, mayBeStored, isAmbiguous } = request;
    this.#traffic.removals.add(
      this.#service === null ? 'test' : 'service',
      frame,
      response.payload,
    );
    this.#traffic.requests.delete(response.subject);
    const parse = (): unknown => JSON.parse(response.payload.toString());
    if (createsConsumer(frame.subject)) this.#onConsumerCreated(objectOf(attempt(parse)));
    const deleted = deletedConsumer(frame.subject);
    if (deleted !== null && objectOf(attempt(parse))['success'] === true)
      this.#traffic.stream(deleted.stream).consumer(deleted.consumer).isDeleted = true;
    const { stream, seq, duplicate, val } = objectOf(mayBeStored ? attempt(parse) : null);
    const [prefix = ''] = frame.subject.split('.', 1);
    let passes = connection.isOpen;
    if (typeof stream === 'string' && isSeq(seq) && seq > 0) {
      setBounded(this.#storedPrefixes, prefix, true);
      if (this.#service !== null && ID.test(frame.headers))
        this.#traffic.streamsWithIds.add(stream);
      // A counter stream stores the new total, `val`, in place of the published body.
      const source = duplicate === true || val !== undefined || isAmbiguous ? 'retry' : 'publisher';
      if (!endsBatch(frame))
        this.#traffic.stream(stream).add(messageOf(frame, seq, sentMs), source);
      const { subject } = frame;
      const step = { kind: 'publishAck', subject, label, stream, seq } as const;
      passes = this.#pass({ ...step, ...operationIn(frame.headers) }, connection.isOpen);
      if (!passes) this.#process.expectLateRetry(request);
    }
    // After "no responders" a client usually tries again, unless it asks for an optional service.
    const isOptional = mayBeStored && !ID.test(frame.headers) && !this.#storedPrefixes.has(prefix);
    const mayRetry = response.headers.startsWith('NATS/1.0 503') && !isOptional;
    if (passes && !mayRetry) this.#process.onResponse(key);
    return passes;
  }

  #onConsumerCreated(info: Json): void {
    const { stream_name: stream, name } = info;
    if (typeof stream !== 'string' || typeof name !== 'string') return;
    this.#traffic.stream(stream).addConsumer(name, info, this.#service !== null);
    const to = objectOf(info['config'])['deliver_subject'];
    if (typeof to === 'string') setBounded(this.#feeds, to, { stream, consumer: name });
    this.#use(stream, name);
  }

  #use(stream: string, consumer: string): void {
    if (this.#service !== null)
      this.#traffic.stream(stream).consumer(consumer).addUse(this.#service, this.#process);
  }

  /** A message whose end no ack or reply shows. */
  #receiveUnseen(step: OwnStep, isOpen: boolean): boolean {
    this.#process.hasUnseenHandlers = true;
    return this.#pass(step, isOpen);
  }

  #pass(step: OwnStep, isOpen: boolean): boolean {
    // A timer may send a core message or renew a lease in a bucket, while the work still waits for a time-out.
    const { kind, subject } = step;
    const mayBeTimer = (): boolean =>
      subject.startsWith(KEY_PREFIX) || isNamedHeartbeat(subject, this.#traffic.heartbeats, true);
    const isOutput = kind === 'ack' || (kind === 'publishAck' && !mayBeTimer());
    if (isOpen && isOutput) this.#process.onOutput();
    return this.#service === null ? isOpen : this.#traffic.pass(this.#named(step), isOpen);
  }

  #named(step: OwnStep): Step {
    return { ...step, service: this.#service ?? '' };
  }
}

function stepOf(
  kind: Step['kind'],
  subject: string,
  { storedMs: _, ...delivery }: Delivery,
): OwnStep {
  return { kind, subject, label: storedLabel(delivery), ...delivery };
}

function removalIn(headers: string): Pick<Step, 'removesKey'> {
  const operation = KEY_REMOVAL.exec(headers)?.[1];
  return operation === undefined ? {} : { removesKey: operation.toUpperCase() };
}

function originalIn(headers: string): Pick<Step, 'copyOf'> {
  const source = parseSourceHeader(Buffer.from(headers));
  if (source === null) return {};
  return { copyOf: storedLabel({ stream: source.index.split(':')[0]!, seq: source.seq }) };
}

function operationIn(headers: string): Pick<Step, 'removesKey' | 'createsKey'> {
  return { ...removalIn(headers), ...(KEY_CREATION.test(headers) && { createsKey: true }) };
}

export function labelOf({ subject, payload }: { subject: string; payload: Uint8Array }): string {
  return `message ${digestOf(payload)} on ${subject}`;
}

/** A writer repeats a compare-and-set with the revision that it reads again, and its value may hold the time. */
function swapOf({ subject, headers }: MessageFrame): string | null {
  const revision = REVISION.exec(headers)?.[1];
  return revision === undefined ? null : `revision ${revision} of ${subject}`;
}

function identityOf({ subject, headers }: MessageFrame, label: string): string {
  const id = ID.exec(headers)?.[0];
  return id === undefined ? label : `${subject} ${id}`;
}

function messageOf(frame: MessageFrame, seq: number, atMs: number): StreamMessage {
  const headers = byName(headerPairs(frame.headers));
  const body = Buffer.from(frame.payload);
  return new StreamMessage({ seq, subject: frame.subject, body, headers, atMs });
}
