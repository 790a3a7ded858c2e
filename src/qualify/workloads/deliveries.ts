/**
 * The record of what one consumer delivered and what its worker answered. A message comes under its
 * own sequence, and never again once its acknowledgement is confirmed. A delivery that may have
 * been under way by then proves nothing. Times are milliseconds since 1970.
 */
import { getOrInsert, minOf, sumOf } from '../../base/collections.js';
import { counted, grouped } from '../../base/text.js';
import type { Delivery } from '../../nats/jetstream/consume.js';
import type { Published } from '../ledger.js';
import { proven, type Obstacle } from '../symptoms.js';
import type { Attempt, Seen } from './workload.js';

/**
 * A late worker gets two deliveries of a message together, and a server confirms only the second
 * acknowledgement. A lost one brings the message again later. Upstream: consumer.go, addAckReply.
 */
const TOGETHER_MS = 1_000;
const LATEST_ACKS = 10;
/** Without a fault, a delivery arrives within this time of a confirmation that was sent after it. */
const ARRIVED_WITHIN_MS = 3_000;

interface Fate {
  readonly seqs: Set<number>;
  /** For each sequence but the first: when the message had come last, and when it came under that one. */
  readonly moves: { readonly fromMs: number; readonly atMs: number }[];
  deliveries: number;
  /** When it came last, and the consumer's number of that delivery. */
  deliveredMs: number;
  deliverySeq: number;
  /** When the first acknowledgement was sent. */
  ackedMs: number;
  readonly acks: { readonly atMs: number; hasFailed: boolean }[];
  /** When each confirmed one was sent, and when its answer came. */
  readonly confirmations: { readonly sentMs: number; readonly atMs: number }[];
  /** The deliveries in spite of that. A push `isOvertaken` if a later one has a higher number. */
  readonly repeats: {
    readonly ackedMs: number;
    readonly confirmedMs: number;
    readonly atMs: number;
    readonly isPush: boolean;
    readonly isOvertaken: boolean;
    /** It may have been under way since before the confirmation, if a fault held it up. */
    readonly isLateOnly: boolean;
  }[];
}

/** What the faults excuse between two times. */
export interface Excuses {
  /** The consumer can have lost its latest state. */
  readonly mayForget: (fromMs: number, untilMs: number) => boolean;
  /** Its stream can have fetched a message from its source again. */
  readonly mayCopyAgain: (fromMs: number, untilMs: number) => boolean;
  readonly isUpset: (fromMs: number, untilMs: number) => boolean;
  /** A leader can have been cut off. */
  readonly isHeld: (fromMs: number, untilMs: number) => boolean;
  /** By when a delivery that was sent at this time has arrived. */
  readonly passedUntilMs: (sentMs: number) => number;
  /** When the faults were over. */
  readonly overMs: number;
}

/** How far one replica of a consumer has come. */
export interface ReplicaState {
  readonly lastSeq: number;
  readonly lastDeliverySeq: number;
  readonly unacknowledged: number;
}

export class Deliveries {
  total = 0;
  /** Of messages that nobody published, or that its filter excludes. */
  foreign = 0;
  /** Different messages whose acknowledgement was confirmed. */
  confirmed = 0;
  /** The deliveries of delete markers whose acknowledgement was confirmed. */
  markers = 0;
  /** The delivered message that was sent last. */
  newest = { sentMs: 0, deliverySeq: 0 };
  /** When each message came first. */
  readonly firstsMs = new Map<Published, number>();
  /** In the order in which they were sent. One has failed until it is confirmed. */
  readonly acks: (Attempt & { readonly isOfFirst: boolean })[] = [];
  readonly #fates = new Map<Published, Fate>();
  /** The deliveries that came twice under one number. */
  readonly #echoes: { readonly seq: number; readonly atMs: number }[] = [];
  readonly #keepsSequences: boolean;
  readonly #hasFlowControl: boolean;

  /**
   * @param keepsSequences  whether its stream stores a message under the acknowledged sequence
   * @param hasFlowControl  a leader then pushes without a quorum, so one that is cut off goes on
   *   counting beside its successor. Upstream: consumer.go, replicateDeliveries.
   */
  constructor(keepsSequences: boolean, hasFlowControl = false) {
    this.#keepsSequences = keepsSequences;
    this.#hasFlowControl = hasFlowControl;
  }

  get messages(): number {
    return this.#fates.size;
  }

  /** The sequence under which each message came first. */
  get seqs(): Map<Published, number> {
    return new Map([...this.#fates].map(([message, { seqs }]) => [message, [...seqs][0]!]));
  }

  /** The messages that came again after a confirmed acknowledgement or under another sequence, with or without an excuse. */
  get repeated(): number {
    return [...this.#fates.values()].filter(
      ({ repeats, moves }) => repeats.length + moves.length > 0,
    ).length;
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
        moves: [],
        deliveries: 0,
        ackedMs: Infinity,
        deliveredMs: 0,
        deliverySeq: 0,
        acks: [],
        confirmations: [],
        repeats: [],
      };
    });
    if (isFirst) this.firstsMs.set(message, atMs);
    this.total++;
    fate.deliveries++;
    // A new leader may use a number again, but no election is that quick without a fault.
    if (fate.deliverySeq === deliverySeq && atMs - fate.deliveredMs < TOGETHER_MS)
      this.#echoes.push({ seq, atMs });
    if (!isFirst && !fate.seqs.has(seq)) fate.moves.push({ fromMs: fate.deliveredMs, atMs });
    [fate.deliveredMs, fate.deliverySeq] = [atMs, deliverySeq];
    // A push follows the messages that were pushed before it, and so the time when they were sent.
    const sinceMs = pulledMs ?? this.newest.sentMs;
    const before = (untilMs: number): Fate['confirmations'][0] | undefined =>
      fate.confirmations.findLast((each) => each.atMs < untilMs);
    // So does the answer to a pull that has waited, unless a former leader has kept that pull.
    const confirmed =
      before(sinceMs) ?? before(Math.max(this.newest.sentMs, atMs - ARRIVED_WITHIN_MS));
    if (fate.seqs.has(seq) && confirmed !== undefined)
      fate.repeats.push({
        ackedMs: confirmed.sentMs,
        confirmedMs: confirmed.atMs,
        atMs,
        isPush: pulledMs === null,
        isOvertaken: deliverySeq <= this.newest.deliverySeq,
        isLateOnly: confirmed.atMs >= sinceMs,
      });
    fate.seqs.add(seq);
    if (message.sentMs > this.newest.sentMs) this.newest = { sentMs: message.sentMs, deliverySeq };
    return isFirst;
  }

  /** Notes that an acknowledgement is sent. Returns the function that notes its confirmation. */
  ack(message: Published, sentMs: number): (atMs: number) => void {
    const fate = this.#fates.get(message)!;
    fate.ackedMs = Math.min(fate.ackedMs, sentMs);
    const own = { atMs: sentMs, hasFailed: true, isOfFirst: fate.deliveries === 1 };
    this.acks.push(own);
    fate.acks.push(own);
    return (atMs) => {
      for (const each of fate.acks)
        if (each.atMs <= sentMs && each.atMs >= sentMs - TOGETHER_MS) each.hasFailed = false;
      if (fate.confirmations.push({ sentMs, atMs }) === 1) this.confirmed++;
    };
  }

  /**
   * Of the acknowledgements since then: whether one of the latest first deliveries was confirmed, and
   * how often the confirmations stopped.
   */
  confirmationsSince(fromMs: number): { readonly hasAny: boolean; readonly lapses: number } {
    const own = this.acks.filter(({ atMs }) => atMs >= fromMs);
    const { length: lapses } = own.filter(
      ({ hasFailed }, at) => hasFailed && own[at - 1]?.hasFailed === false,
    );
    const latest = own.filter(({ isOfFirst }) => isOfFirst).slice(-LATEST_ACKS);
    return { hasAny: latest.some(({ hasFailed }) => !hasFailed), lapses };
  }

  /**
   * How many acknowledgements a replica of an idle consumer lacks. As the leader, it would deliver
   * those messages again.
   *
   * @param mayDrop  unconfirmed messages and deliveries that never arrived may stay open
   * @param leader  a replica's own count of deliveries must not excuse it
   */
  unknownTo(replica: ReplicaState, mayDrop: boolean, leader = replica): number {
    const { lastSeq, unacknowledged } = replica;
    const made = Math.min(replica.lastDeliverySeq, leader.lastDeliverySeq);
    const lost = Math.max(0, made - this.total - this.markers);
    const open = this.messages - this.confirmed + lost;
    const later = [...this.#fates.values()].filter(
      ({ confirmations, seqs }) => confirmations.length > 0 && minOf(seqs) > lastSeq,
    );
    return Math.max(0, unacknowledged - (mayDrop ? open : 0)) + later.length;
  }

  /** When it came last. 0: never. */
  deliveredMs(message: Published): number {
    return this.#fates.get(message)?.deliveredMs ?? 0;
  }

  /** Infinite: it was not acknowledged. */
  ackedMs(message: Published): number {
    return this.#fates.get(message)?.ackedMs ?? Infinity;
  }

  /** Whether the worker had a message at this time that it acknowledged later. */
  hadOpen(atMs: number): boolean {
    return [...this.firstsMs].some(([message, firstMs]) => {
      const ackedMs = this.ackedMs(message);
      return firstMs < atMs && atMs < ackedMs && ackedMs < Infinity;
    });
  }

  /** How many more deliveries of a message the worker may get. */
  left(message: Published, maxDeliver: number): number {
    return Math.max(0, maxDeliver - (this.#fates.get(message)?.deliveries ?? 0));
  }

  audit(
    title: string,
    { mayForget, mayCopyAgain, isUpset, isHeld, passedUntilMs, overMs }: Excuses,
    { held, isAcknowledged }: Pick<Seen, 'held' | 'isAcknowledged'>,
  ): Obstacle[] {
    const fates = [...this.#fates];
    const moved = fates.flatMap(([message, { seqs, moves }]) => {
      if (moves.length > 0 && moves.every(({ fromMs, atMs }) => mayCopyAgain(fromMs, atMs)))
        return [];
      const acknowledged = this.#keepsSequences ? message.seq : null;
      const [own, other] = new Set([acknowledged ?? [], [...seqs]].flat());
      return other === undefined ? [] : { own: own!, other, isTwice: seqs.has(own!) };
    });
    const movedText = (how: string) => (first: (typeof moved)[0], amount: number) =>
      `${title} delivered ${counted(amount, 'message')} ${how}: ` +
      `the first is message ${grouped(first.own)} as ${grouped(first.other)}`;
    const isExcused = (repeat: Fate['repeats'][0]): boolean => {
      const { ackedMs, confirmedMs, atMs, isPush, isOvertaken, isLateOnly } = repeat;
      const mayBeFormerLeaders =
        (isOvertaken && isUpset(atMs, atMs)) || (this.#hasFlowControl && isHeld(atMs, atMs));
      return (
        mayForget(ackedMs, atMs) ||
        (isLateOnly && isUpset(confirmedMs, atMs)) ||
        (isPush && mayBeFormerLeaders && atMs <= passedUntilMs(confirmedMs))
      );
    };
    const repeated = fates.flatMap(([, { seqs, repeats }]) =>
      repeats.every(isExcused) ? [] : [...seqs][0]!,
    );
    const repeats = sumOf(
      fates,
      ([, fate]) => fate.repeats.filter((each) => !isExcused(each)).length,
    );
    // No acknowledgement gives the sequences of these, so only another message there refutes one.
    const misplaced = fates.flatMap(([message, { seqs }]) => {
      const hasSequence = this.#keepsSequences && message.seq !== null;
      const isTaken = (seq: number): boolean =>
        held.has(seq) ? held.get(seq) !== message : this.#keepsSequences && isAcknowledged(seq);
      return hasSequence ? [] : ([...seqs].find(isTaken) ?? []);
    });
    const echoes = this.#echoes.filter(
      ({ atMs }) => atMs > overMs + TOGETHER_MS || !isUpset(atMs, atMs),
    );
    const foreign = `${counted(this.foreign, 'message')} that nobody published for it`;
    const changed = {
      symptom: 'changed',
      amount: this.foreign,
      parts: ['messages'],
      isFinal: true,
    } as const;
    return [
      ...(this.foreign === 0 ? [] : [{ ...changed, text: `${title} delivered ${foreign}` }]),
      ...proven('changed', 'sequences', misplaced, (seq, amount) => {
        const what = `${counted(amount, 'message')} under the sequence of another`;
        return `${title} delivered ${what}, the first is ${grouped(seq)}`;
      }),
      ...proven(
        'shifted',
        'sequences',
        moved.filter(({ isTwice }) => !isTwice),
        movedText('under another sequence'),
      ),
      ...proven(
        'duplicated',
        'sequences',
        moved.filter(({ isTwice }) => isTwice),
        movedText('under two sequences'),
      ),
      ...proven('duplicated', 'deliveries', echoes, ({ seq }, amount) => {
        const what = `${counted(amount, 'message')} twice under one number`;
        return `${title} delivered ${what}, the first is ${grouped(seq)}`;
      }),
      ...proven('redelivered', 'confirmed messages', repeated, (seq, amount) => {
        const what = `${counted(amount, 'message')} again after a confirmed acknowledgement`;
        return `${title} delivered ${what}, the first is ${grouped(seq)}`;
      }).map((each) => ({ ...each, parts: [...each.parts, 'repeats'], amounts: { repeats } })),
    ];
  }
}
