/**
 * The messages that one process has received and not finished with an ack, a nak, a term or a reply.
 * Clients fetch ahead, so a delivery is no sign of work. But once all earlier messages of a source
 * are finished, the handler is at work on the next one.
 */
import { getOrInsert, setBounded } from '../../../base/collections.js';
import { HTTP, type Handling, type Step } from './traffic.js';

export interface Unfinished {
  readonly step: Step;
  readonly receivedMs: number;
  /** When it became the oldest of its source; null: not yet. */
  beganMs: number | null;
  /** Null: not yet. */
  finishedMs: number | null;
}

export class InHand {
  /** By source and message, the oldest first. */
  readonly #sources = new Map<string, Map<string, Unfinished>>();
  /** The sources whose messages get an ack or a reply. A subscriber need not reply. */
  readonly #finishing = new Set<string>();
  readonly #onWork: (step: Step) => void;

  /** @param onWork  called when a message becomes the oldest of its source */
  constructor(onWork: (step: Step) => void) {
    this.#onWork = onWork;
  }

  /** Whether the process is expected to finish a message. */
  get isBusy(): boolean {
    return this.#oldest.length > 0;
  }

  get isEmpty(): boolean {
    return [...this.#sources.values()].every(({ size }) => size === 0);
  }

  get steps(): Step[] {
    return [...this.#sources.values()].flatMap((own) => [...own.values()].map(({ step }) => step));
  }

  /** The message on which the process began to work last, of those that it has to finish; null: none. */
  get current(): Unfinished | null {
    return this.#oldest.sort((one, other) => other.beganMs! - one.beganMs!)[0] ?? null;
  }

  /** Whether it has yet to finish a message that it received before this time. */
  hasFrom(beforeMs: number): boolean {
    return this.#oldest.some(({ receivedMs }) => receivedMs < beforeMs);
  }

  find(step: Step): Unfinished | null {
    return this.#sources.get(sourceKey(step))?.get(handKey(step)) ?? null;
  }

  receive(step: Step, nowMs: number): void {
    const source = sourceKey(step);
    const own = getOrInsert(this.#sources, source, () => new Map());
    if (step.kind === 'delivery' || step.subscription === HTTP) this.#finishing.add(source);
    // A second delivery waits behind the others.
    own.delete(handKey(step));
    setBounded(own, handKey(step), { step, receivedMs: nowMs, beganMs: null, finishedMs: null });
    this.#begin(own, nowMs);
  }

  /**
   * How the message has been handled so far; null: it is not in hand.
   *
   * @param withEarlier  the work on it began with the oldest message, as in a batch with one ack
   */
  handling(step: Step, nowMs: number, withEarlier = false): Handling | null {
    const message = this.find(step);
    if (message === null) return null;
    const [oldest] = this.#sources.get(sourceKey(step))!.values();
    const { receivedMs } = message;
    const { beganMs } = withEarlier ? oldest! : message;
    return { receivedMs, workMs: beganMs === null ? null : nowMs - beganMs };
  }

  /** @param withEarlier  as for a consumer whose acks cover all lower sequences */
  finish(step: Step, nowMs: number, withEarlier = false): void {
    const source = sourceKey(step);
    const own = this.#sources.get(source);
    if (own === undefined) return;
    this.#finishing.add(source);
    const covered = withEarlier
      ? [...own.values()].filter((each) => each.step.seq! <= step.seq!)
      : withAbandoned(own.get(handKey(step)), own);
    for (const message of covered) {
      message.finishedMs = nowMs;
      own.delete(handKey(message.step));
    }
    this.#begin(own, nowMs);
  }

  /** Of each source whose messages it finishes. */
  get #oldest(): Unfinished[] {
    return [...this.#finishing].flatMap((source) => {
      const [first] = this.#sources.get(source)?.values() ?? [];
      return first ?? [];
    });
  }

  #begin(own: ReadonlyMap<string, Unfinished>, nowMs: number): void {
    const [oldest] = own.values();
    if (oldest?.beganMs !== null) return;
    oldest.beganMs = nowMs;
    this.#onWork(oldest.step);
  }
}

function handKey({ label, requestId = '' }: Step): string {
  return `${label} ${requestId}`;
}

/** A NATS request may never get a reply, so that of its repetition finishes it too. */
function withAbandoned(
  message: Unfinished | undefined,
  all: ReadonlyMap<string, Unfinished>,
): Unfinished[] {
  if (message === undefined) return [];
  const { kind, subscription, label, headersDigest } = message.step;
  const earlier = [];
  for (const each of kind === 'request' && subscription !== HTTP ? all.values() : []) {
    if (each === message) break;
    if (each.step.label === label && each.step.headersDigest === headersDigest) earlier.push(each);
  }
  return [...earlier, message];
}

/** The same for the messages of one consumer or subscription. */
export function sourceKey({
  stream,
  consumer,
  subscription = '',
}: Pick<Step, 'stream' | 'consumer' | 'subscription'>): string {
  return stream === undefined ? subscription : `${stream} ${consumer ?? ''}`;
}

/** The same for all steps about one message of one source. */
export function messageKey(step: Step): string {
  return `${sourceKey(step)} ${step.label}`;
}

/** As `messageKey`, but a repeated request has another one. */
export function attemptKey(step: Step): string {
  return `${sourceKey(step)} ${handKey(step)}`;
}
