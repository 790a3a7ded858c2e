/**
 * One direction between two ends. Every arrival is a copy of the payload, bytes included, so the
 * two ends never share memory. Messages arrive in order unless one is overtaken. A scripted message
 * fault has the same effect as a drawn one.
 */
import type { LinkConditions, MessageFault } from '../../scenario/sim-block.js';
import type { Prng } from '../../base/prng.js';
import type { EventQueue } from './event-queue.js';
import { ScriptedMessageFaults, type MessageFaultKind } from './message-faults.js';

export interface LinkEnds<T> {
  readonly copy: (payload: T) => T;
  readonly deliver: (payload: T) => void;
  /** Called when a message, or one of its two arrivals, does not get through. */
  readonly dropped?: ((payload: T, why: 'lost' | 'cut') => void) | undefined;
}

/** The scripted message faults, and an observer of all message faults. */
export interface LinkMessageFaults {
  readonly name: string;
  readonly given: readonly MessageFault[];
  /** Called for scripted and drawn message faults. */
  readonly onFate?: ((fate: MessageFault, atMs: number) => void) | undefined;
}

/** The part of a link that faults change. */
export interface Touched {
  /**
   * Messages that were handed to it, and message faults that hit one, since the start of the run.
   */
  readonly sent: number;
  readonly struck: number;
  cut: boolean;
  conditions: LinkConditions;
}

export class SimLink<T> implements Touched {
  conditions: LinkConditions;
  /** Nothing gets through, not even messages under way. */
  cut = false;
  readonly given: ScriptedMessageFaults;
  readonly #eventQueue: EventQueue;
  readonly #prng: Prng;
  readonly #ends: LinkEnds<T>;
  readonly #fates: LinkMessageFaults;
  #sent = 0;
  #struck = 0;
  #cutOff = 0;
  #lastArrivalUs = 0;
  /** Messages that would arrive earlier wait until then. */
  #cloggedUntilUs = 0;
  #echoes = 0;
  #echoByUs = 0;
  /** Messages that wait for the end of a clog, and others that were delivered before them. */
  #held = 0;
  #passed = 0;
  readonly #arrive = (payload: T): void => {
    if (this.#held > 0 && !this.#isClogged) this.#passed++;
    this.#reachEnd(payload);
  };
  readonly #release = (payload: T): void => {
    this.#held--;
    this.#reachEnd(payload);
  };

  constructor(
    eventQueue: EventQueue,
    prng: Prng,
    conditions: LinkConditions,
    ends: LinkEnds<T>,
    fates: LinkMessageFaults = { name: '', given: [] },
  ) {
    this.#eventQueue = eventQueue;
    this.#prng = prng;
    this.conditions = conditions;
    this.#ends = ends;
    this.#fates = fates;
    this.given = new ScriptedMessageFaults(fates.name, fates.given);
  }

  get sent(): number {
    return this.#sent;
  }

  /** Messages that were lost, duplicated, overtaken or cut off. */
  get faults(): number {
    return this.#struck + this.#cutOff + this.#passed;
  }

  get struck(): number {
    return this.#struck;
  }

  /**
   * Holds all messages until then, including those under way. They then arrive at once and in
   * order.
   */
  clog(untilUs: number): void {
    this.#cloggedUntilUs = Math.max(this.#cloggedUntilUs, untilUs);
  }

  /** Delivers the next `count` messages that get through once more, `byUs` later. */
  echo(count: number, byUs: number): void {
    this.#echoes = count;
    this.#echoByUs = byUs;
  }

  /**
   * Sets these conditions and ends all faults and scripted message faults of this link. Messages
   * that a clog holds keep their time, so new ones may overtake them.
   */
  mend(conditions: LinkConditions): void {
    this.conditions = conditions;
    this.cut = false;
    this.given.clear();
    this.#echoes = 0;
    this.#cloggedUntilUs = 0;
  }

  /** @param fromUs  when the message leaves: now, or later if its sender was held up */
  send(payload: T, fromUs: number): void {
    this.#sent++;
    if (this.cut) return this.#dropAtCut(payload);
    if (this.#isLost()) {
      this.#ends.dropped?.(payload, 'lost');
      return;
    }
    this.#carry(payload, fromUs, this.#overtakenByUs());
    const doubledByUs = this.#doubledByUs();
    if (doubledByUs !== null) this.#carry(payload, fromUs, doubledByUs);
    if (this.#echoes > 0) {
      this.#echoes--;
      this.#carry(payload, fromUs, this.#echoByUs);
    }
  }

  get #isClogged(): boolean {
    return this.#eventQueue.nowUs < this.#cloggedUntilUs;
  }

  #reachEnd(payload: T): void {
    if (this.cut) return this.#dropAtCut(payload);
    if (!this.#isClogged) return this.#ends.deliver(payload);
    this.#held++;
    this.#eventQueue.at(this.#cloggedUntilUs, this.#release, payload);
  }

  #dropAtCut(payload: T): void {
    this.#cutOff++;
    this.#ends.dropped?.(payload, 'cut');
  }

  /** @param byUs  extra delay of an overtaken message; null or 0 keeps the order */
  #carry(payload: T, fromUs: number, byUs: number | null): void {
    const arriving = this.#ends.copy(payload);
    this.#eventQueue.at(this.#arrivalUs(fromUs, byUs ?? 0), this.#arrive, arriving);
  }

  #arrivalUs(fromUs: number, byUs: number): number {
    const { delayMinUs, delayMaxUs } = this.conditions;
    const atUs = fromUs + this.#prng.between('delay', delayMinUs, delayMaxUs);
    if (byUs > 0) return atUs + byUs;
    this.#lastArrivalUs = Math.max(this.#lastArrivalUs, atUs);
    return this.#lastArrivalUs;
  }

  #isLost(): boolean {
    const strikes =
      this.given.of(this.#sent, 'lost') !== null ||
      this.#chance('loss', this.conditions.lossPerMille);
    if (strikes) this.#tell('lost', 0);
    return strikes;
  }

  /** Returns the extra delay, or null if the message keeps its order. */
  #overtakenByUs(): number | null {
    const byUs = this.given.of(this.#sent, 'overtaken')?.byUs ?? this.#drawnByUs();
    if (byUs !== null) this.#tell('overtaken', byUs);
    return byUs;
  }

  /** Returns the extra delay of the second copy, or null if the message is not doubled. */
  #doubledByUs(): number | null {
    let byUs = this.given.of(this.#sent, 'doubled')?.byUs ?? null;
    if (byUs === null && this.#chance('duplicate', this.conditions.duplicatePerMille)) {
      byUs = this.#drawnByUs() ?? 0;
    }
    if (byUs !== null) this.#tell('doubled', byUs);
    return byUs;
  }

  #drawnByUs(): number | null {
    const { reorderPerMille, reorderMaxUs } = this.conditions;
    if (!this.#chance('reorder', reorderPerMille)) return null;
    return this.#prng.between('overtaken', 1, Math.max(1, reorderMaxUs));
  }

  #chance(label: string, perMille: number): boolean {
    return perMille > 0 && this.#prng.chance(label, Math.round(perMille * 1_000), 1_000_000);
  }

  #tell(fate: MessageFaultKind, byUs: number): void {
    this.#struck++;
    const { name, onFate } = this.#fates;
    onFate?.({ link: name, nth: this.#sent, fate, byUs }, this.#eventQueue.nowMs);
  }
}
