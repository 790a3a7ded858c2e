/**
 * The record of what one consumer delivered and what its worker answered. A message comes under its
 * own sequence, and never again once its acknowledgement is confirmed. A delivery that may have
 * been under way by then proves nothing. Times are milliseconds since 1970.
 */
import { getOrInsert, maxOf, sumOf } from '../../base/collections.js';
import { counted, grouped } from '../../base/text.js';
import type { Delivery } from '../../nats/jetstream/consume.js';
import type { Published } from '../ledger.js';
import { proven, type Obstacle } from '../symptoms.js';

interface Fate {
  readonly seqs: Set<number>;
  deliveries: number;
  /** When the first acknowledgement was sent. */
  ackedMs: number;
  /** When the one that was confirmed first was sent, and when that answer came. */
  confirmed: { readonly sentMs: number; readonly atMs: number } | null;
  /** When it first came again in spite of that. */
  repeatedMs: number | null;
}

export class Deliveries {
  total = 0;
  /** Of messages that nobody published, or that its filter excludes. */
  foreign = 0;
  /** Different messages whose acknowledgement was confirmed. */
  confirmed = 0;
  /** The delivered message that was sent last. */
  newest = { sentMs: 0, deliverySeq: 0 };
  readonly #fates = new Map<Published, Fate>();
  readonly #deliverySeqs = new Set<number>();
  readonly #keepsSequences: boolean;

  /** @param keepsSequences  whether its stream stores a message under the acknowledged sequence */
  constructor(keepsSequences: boolean) {
    this.#keepsSequences = keepsSequences;
  }

  get messages(): number {
    return this.#fates.size;
  }

  /** Returns whether this is the first delivery of the message. */
  add(
    message: Published,
    { seq, deliverySeq, pulledMs }: Pick<Delivery, 'seq' | 'deliverySeq' | 'pulledMs'>,
    atMs: number,
  ): boolean {
    const isFirst = !this.#fates.has(message);
    const fate = getOrInsert(this.#fates, message, () => {
      return {
        seqs: new Set<number>(),
        deliveries: 0,
        ackedMs: Infinity,
        confirmed: null,
        repeatedMs: null,
      };
    });
    this.total++;
    fate.deliveries++;
    this.#deliverySeqs.add(deliverySeq);
    // A push follows the messages that were pushed before it, and so the time when they were sent.
    const sinceMs = pulledMs ?? (this.newest.deliverySeq < deliverySeq ? this.newest.sentMs : 0);
    if (fate.seqs.has(seq) && (fate.confirmed?.atMs ?? Infinity) < sinceMs)
      fate.repeatedMs ??= atMs;
    fate.seqs.add(seq);
    if (message.sentMs > this.newest.sentMs) this.newest = { sentMs: message.sentMs, deliverySeq };
    return isFirst;
  }

  /** Notes that an acknowledgement is sent. Returns the function that notes its confirmation. */
  ack(message: Published, sentMs: number): (atMs: number) => void {
    const fate = this.#fates.get(message)!;
    fate.ackedMs = Math.min(fate.ackedMs, sentMs);
    return (atMs) => {
      if (fate.confirmed === null) this.confirmed++;
      fate.confirmed ??= { sentMs, atMs };
    };
  }

  has(message: Published): boolean {
    return this.#fates.has(message);
  }

  /** Infinite: it was not acknowledged. */
  ackedMs(message: Published): number {
    return this.#fates.get(message)?.ackedMs ?? Infinity;
  }

  /**
   * Whether all these messages can have used up their deliveries. Only a delivery that the worker
   * got counts, or one that the consumer has numbered and a fault has lost.
   *
   * @param reported  the number of its last delivery, if the consumer was asked
   */
  mayBeUsedUp(messages: readonly Published[], maxDeliver: number, reported = 0): boolean {
    const unseen = maxOf([reported, ...this.#deliverySeqs]) - this.#deliverySeqs.size;
    return sumOf(messages, (message) => this.left(message, maxDeliver)) <= unseen;
  }

  /** How many more deliveries of a message the worker may get. */
  left(message: Published, maxDeliver: number): number {
    return Math.max(0, maxDeliver - (this.#fates.get(message)?.deliveries ?? 0));
  }

  /** @param mayForget  whether the consumer can have lost its latest state between two times */
  audit(title: string, mayForget: (fromMs: number, untilMs: number) => boolean): Obstacle[] {
    const fates = [...this.#fates];
    const moved = fates.flatMap(([message, { seqs }]) => {
      const acknowledged = this.#keepsSequences ? message.seq : null;
      const [own, other] = new Set([acknowledged ?? [], [...seqs]].flat());
      return other === undefined ? [] : { own: own!, other, isTwice: seqs.has(own!) };
    });
    const movedText = (how: string) => (first: (typeof moved)[0], amount: number) =>
      `${title} delivered ${counted(amount, 'message')} ${how}: ` +
      `the first is message ${grouped(first.own)} as ${grouped(first.other)}`;
    const repeated = fates.flatMap(([, { seqs, confirmed, repeatedMs }]) =>
      repeatedMs === null || mayForget(confirmed!.sentMs, repeatedMs) ? [] : [...seqs][0]!,
    );
    const foreign = `${counted(this.foreign, 'message')} that nobody published for it`;
    const changed = { symptom: 'changed', amount: this.foreign, isFinal: true } as const;
    return [
      ...(this.foreign === 0 ? [] : [{ ...changed, text: `${title} delivered ${foreign}` }]),
      ...proven(
        'shifted',
        moved.filter(({ isTwice }) => !isTwice),
        movedText('under another sequence'),
      ),
      ...proven(
        'duplicated',
        moved.filter(({ isTwice }) => isTwice),
        movedText('under two sequences'),
      ),
      ...proven('redelivered', repeated, (seq, amount) => {
        const what = `${counted(amount, 'message')} again after a confirmed acknowledgement`;
        return `${title} delivered ${what}, the first is ${grouped(seq)}`;
      }),
    ];
  }
}
