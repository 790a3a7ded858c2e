/** One client connection through a proxy. It shows each message to an observer before it passes. */
import { Transform } from 'node:stream';
import { maxOf, setBounded } from '../../../base/collections.js';
import type { Tap } from '../../../nats/servers/passage.js';
import { matches } from '../../../verify/selection.js';
import { admit, secretsIn, type User } from './admission.js';
import { DelayLine } from './delay-line.js';
import { FrameReader, type ControlFrame, type Frame, type MessageFrame } from './protocol.js';
import { Withheld } from './withheld.js';

export type Refused = 'credentials' | 'certificate';

export interface ConnectionObserver {
  /** Returns whether the message passes. */
  onMessage(frame: MessageFrame, connection: Connection): boolean;
  onSubscribe(subject: string, group?: string): void;
  onSecret(secret: string): void;
  onLoginRefused(what: Refused): void;
  /** The connection cannot be read, because the proxy does not terminate its TLS. */
  onOpaque(): void;
  /** The client has sent something on such a connection. */
  onOpaqueSent(): void;
  onClose(connection: Connection): void;
}

const NO_RESPONDERS = 'NATS/1.0 503\r\n\r\n';
const NOTICE = '"ldm":true';

export class Connection implements Tap {
  readonly there: Transform;
  readonly back: Transform;
  /** The subjects of the client's subscriptions, by their ids. */
  readonly subscriptions = new Map<string, string>();
  /** The same for those that the server is to end after a number of messages. */
  readonly #ending = new Map<string, string>();
  readonly #observer: ConnectionObserver;
  readonly #user: User | null;
  readonly #sent = new FrameReader();
  /** The latest INFO of its server; null: none has come, or the connection cannot be read. */
  #info: string | null = null;
  #withheld: Withheld | null = null;
  #hasNotice = false;
  /** Before that, a client takes no further INFO. */
  #hasShakenHands = false;
  #isOpen = true;
  #isEnded = false;

  /**
   * @param user  null: clients without credentials are not admitted
   * @param delayMs  how long each chunk from the client is delayed
   */
  constructor(observer: ConnectionObserver, user: User | null, delayMs: () => number) {
    this.#observer = observer;
    this.#user = user;
    const delayed = new DelayLine(delayMs);
    const received = new FrameReader();
    this.there = new Transform({
      transform: (chunk: Buffer, _, done) => {
        delayed.send(chunk, (late) => this.#forward(this.#sent.read(late), this.there), done);
      },
      flush: (done) => delayed.end(done),
    });
    this.back = new Transform({
      transform: (chunk: Buffer, _, done) => {
        this.#forward(received.read(chunk), this.back);
        done();
      },
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether its sockets are closed. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** No later message passes in either direction. The observer still sees those that are lost. */
  silence(): void {
    this.#isOpen = false;
    this.#observer.onClose(this);
  }

  close(unsent: Buffer | null = null): void {
    this.#isEnded = true;
    this.silence();
    if (unsent !== null) for (const frame of this.#sent.read(unsent)) this.#inspect(frame);
  }

  /**
   * Answers a request as a server does. False: the client cannot receive that.
   *
   * @param body  null: "no responders"
   */
  respond(reply: string, body: string | null): boolean {
    const fitting = this.#receiversOf(reply);
    if (fitting.length === 0) return false;
    // Its inbox may lie within a wider subscription, or have the name of one that is used up.
    const most = maxOf(fitting.map(([, subject]) => literalsOf(subject)));
    const { length } = NO_RESPONDERS;
    for (const [sid] of fitting.filter(([, subject]) => literalsOf(subject) === most))
      this.back.push(
        body === null
          ? `HMSG ${reply} ${sid} ${length} ${length}\r\n${NO_RESPONDERS}\r\n`
          : `MSG ${reply} ${sid} ${Buffer.byteLength(body)}\r\n${body}\r\n`,
      );
    return true;
  }

  canReceive(subject: string): boolean {
    return this.#receiversOf(subject).length > 0;
  }

  #receiversOf(subject: string): [sid: string, subscription: string][] {
    if (!this.#isOpen || this.back.writableEnded) return [];
    return [...this.subscriptions, ...this.#ending].filter(([, each]) => matches(each, subject));
  }

  /** Announces lame-duck mode in place of its server. False: the client cannot receive that. */
  giveNotice(): boolean {
    const canReceive = this.#hasShakenHands && this.#isOpen && !this.back.writableEnded;
    if (this.#info === null || !canReceive) return false;
    this.#hasNotice = true;
    this.back.push(this.#info.replace('{', `{${NOTICE},`));
    return true;
  }

  /** Until `release`, the client's frames that fit do not reach the server. */
  withhold(fits: (frame: Frame) => boolean): void {
    this.#withheld = new Withheld(fits);
  }

  release(): void {
    const bytes = this.#withheld?.bytes;
    this.#withheld = null;
    if (bytes?.length && this.#isOpen && !this.there.writableEnded) this.there.push(bytes);
  }

  #forward(frames: readonly Frame[], to: Transform): void {
    const withheld = to === this.there ? this.#withheld : null;
    const passing = frames.flatMap((frame) => {
      const bytes = this.#inspect(frame);
      return bytes === null || withheld?.take(frame) === true ? [] : bytes;
    });
    if (to === this.there && frames.at(-1)?.kind === 'opaque') this.#observer.onOpaqueSent();
    if (passing.length > 0) to.push(Buffer.concat(passing));
    if (withheld?.isFull === true) this.release();
  }

  /** Returns the bytes to forward; null: none. */
  #inspect(frame: Frame): Buffer | null {
    if (frame.kind === 'control') return this.#inspectControl(frame);
    if (frame.kind === 'message') return this.#observer.onMessage(frame, this) ? frame.bytes : null;
    this.#info = null;
    this.#observer.onOpaque();
    return frame.bytes;
  }

  #unsubscribe(sid: string, isLater: boolean): void {
    const subject = this.subscriptions.get(sid);
    this.subscriptions.delete(sid);
    if (isLater && subject !== undefined) setBounded(this.#ending, sid, subject);
    else this.#ending.delete(sid);
  }

  #inspectControl({ operation, args, bytes }: ControlFrame): Buffer | null {
    const [first = ''] = args;
    if (operation === 'SUB') this.subscriptions.set(args.at(-1) ?? '', first);
    if (operation === 'SUB')
      this.#observer.onSubscribe(first, args.length === 3 ? args[1] : undefined);
    if (operation === 'UNSUB') this.#unsubscribe(first, args.length > 1);
    if (operation === '-ERR' && /authorization/i.test(first))
      this.#observer.onLoginRefused('credentials');
    if (operation === 'INFO' && !bytes.includes(NOTICE)) this.#info = bytes.toString();
    if (operation === 'PONG') this.#hasShakenHands = true;
    // A server gives its notice once.
    if (operation === 'INFO' && bytes.includes(NOTICE) && this.#hasNotice) return null;
    if (operation !== 'CONNECT') return bytes;
    const line = bytes.toString();
    for (const secret of secretsIn(line)) this.#observer.onSecret(secret);
    return this.#user === null ? bytes : Buffer.from(admit(line, this.#user));
  }
}

function literalsOf(subject: string): number {
  return subject.split('.').filter((token) => token !== '*' && token !== '>').length;
}
