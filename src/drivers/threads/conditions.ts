/**
 * The effects of faults on links and hosts, in one Int32Array that all threads share. A fault takes
 * effect everywhere at the moment when one thread writes it. Each fault adds its values and later
 * subtracts them, so two faults on one link add up. Nodes are the members by position, then the
 * origin.
 *
 * Messages over ports would arrive too late: a skip may last only 2 ms. The main thread undoes
 * lasting faults, because the thread that began a fault may be dead by then.
 */
import type { DirectedLink } from '../../scenario/faults/links.js';
import type { LinkAction } from '../../scenario/types.js';
import { monotonicMs } from './clock.js';

/** The faults of a link, on top of its usual behavior. Chances are per million. */
export interface Trouble {
  readonly delayMinUs: number;
  readonly delayMaxUs: number;
  readonly lossPerMillion: number;
  readonly duplicatePerMillion: number;
  readonly reorderPerMillion: number;
}

/** Offsets of a link's words. */
const CUTS = 0;
const TROUBLES = 1;
const DELAY_MIN_US = 2;
const DELAY_MAX_US = 3;
const LOSS = 4;
const DUPLICATE = 5;
const REORDER = 6;
const LINK_HIT_MS = 7;
const LINK_WORDS = 8;
/** Offsets of a member's words. */
const SLOW_US = 0;
const HURRY = 1;
const SLOW_DISK_US = 2;
const DISK_HIT_MS = 3;
const MEMBER_WORDS = 4;
/** In thousandths: a clock keeps running, however many faults slow it down. */
const HURRY_MIN = -950;

export class SharedConditions {
  readonly memory: SharedArrayBuffer;
  readonly #nodes: number;
  readonly #words: Int32Array;

  /** @param memory  made by another thread; without it, new memory is made */
  constructor(members: number, memory?: SharedArrayBuffer) {
    this.#nodes = members + 1;
    const words = this.#nodes * this.#nodes * LINK_WORDS + members * MEMBER_WORDS + 1;
    this.memory = memory ?? new SharedArrayBuffer(words * Int32Array.BYTES_PER_ELEMENT);
    this.#words = new Int32Array(this.memory);
  }

  /** @param by  1: the fault begins; -1: it ends */
  change(links: readonly DirectedLink[], action: LinkAction, by: 1 | -1): void {
    for (const link of links) {
      const at = this.#at(link);
      if (action.kind === 'partition') {
        Atomics.add(this.#words, at + CUTS, by);
        continue;
      }
      const { trouble } = action;
      Atomics.add(this.#words, at + TROUBLES, by);
      Atomics.add(this.#words, at + DELAY_MIN_US, by * Math.round(trouble.delayMinMs * 1_000));
      Atomics.add(this.#words, at + DELAY_MAX_US, by * Math.round(trouble.delayMaxMs * 1_000));
      Atomics.add(this.#words, at + LOSS, by * trouble.lossPerMillion);
      Atomics.add(this.#words, at + DUPLICATE, by * trouble.duplicatePerMillion);
      Atomics.add(this.#words, at + REORDER, by * trouble.reorderPerMillion);
    }
  }

  /** Whether the link has no fault. */
  isCalm(link: DirectedLink): boolean {
    const at = this.#at(link);
    return this.#words[at + CUTS] === 0 && this.#words[at + TROUBLES] === 0;
  }

  isCut(link: DirectedLink): boolean {
    return this.#words[this.#at(link) + CUTS]! > 0;
  }

  trouble(link: DirectedLink): Trouble {
    const at = this.#at(link);
    return {
      delayMinUs: this.#words[at + DELAY_MIN_US]!,
      delayMaxUs: this.#words[at + DELAY_MAX_US]!,
      lossPerMillion: this.#words[at + LOSS]!,
      duplicatePerMillion: this.#words[at + DUPLICATE]!,
      reorderPerMillion: this.#words[at + REORDER]!,
    };
  }

  /** Makes each turn of the member's host take this much longer; negative: shorter. */
  slow(member: number, byMs: number): void {
    Atomics.add(this.#words, this.#slowAt(member), Math.round(byMs * 1_000));
    Atomics.notify(this.#words, this.#slowAt(member));
  }

  slowUs(member: number): number {
    return Atomics.load(this.#words, this.#slowAt(member));
  }

  /** Makes each write of the member's journal take this much longer; negative: shorter. */
  slowDisk(member: number, byMs: number): void {
    Atomics.add(this.#words, this.#memberAt(member) + SLOW_DISK_US, Math.round(byMs * 1_000));
  }

  diskSlowMs(member: number): number {
    return this.#words[this.#memberAt(member) + SLOW_DISK_US]! / 1_000;
  }

  /** Speeds up the member's clock by this many thousandths; negative: slows it down. */
  hurry(member: number, perMille: number): void {
    Atomics.add(this.#words, this.#memberAt(member) + HURRY, perMille);
  }

  hurriedBy(member: number): number {
    return Math.max(HURRY_MIN, this.#words[this.#memberAt(member) + HURRY]!);
  }

  /**
   * Blocks the calling thread for the extra time of this member's turns, or until that time
   * changes.
   */
  slowDown(member: number): void {
    const at = this.#slowAt(member);
    const us = this.slowUs(member);
    if (us > 0) Atomics.wait(this.#words, at, us, us / 1_000);
  }

  /**
   * Blocks the calling thread, with its timers and ports, for this long or until the run is over.
   */
  block(ms: number): void {
    Atomics.wait(this.#words, this.#words.length - 1, 0, ms);
  }

  /** The run is over: wakes every blocked thread, and blocks none again. */
  release(): void {
    const at = this.#words.length - 1;
    Atomics.store(this.#words, at, 1);
    Atomics.notify(this.#words, at);
    for (let slow = this.#slowAt(0); slow < at; slow += MEMBER_WORDS) {
      Atomics.store(this.#words, slow, 0);
      Atomics.notify(this.#words, slow);
    }
  }

  /** Notes that a message on this link was lost, doubled or overtaken. */
  linkHit(link: DirectedLink): void {
    this.#stamp(this.#at(link) + LINK_HIT_MS);
  }

  /** Notes that a fault delayed a write of this member. */
  diskHit(member: number): void {
    this.#stamp(this.#memberAt(member) + DISK_HIT_MS);
  }

  wasLinkHit(link: DirectedLink, sinceMs: number): boolean {
    return this.#isStamped(this.#at(link) + LINK_HIT_MS, sinceMs);
  }

  wasDiskHit(member: number, sinceMs: number): boolean {
    return this.#isStamped(this.#memberAt(member) + DISK_HIT_MS, sinceMs);
  }

  /** 0 stands for never. */
  #stamp(at: number): void {
    Atomics.store(this.#words, at, wrapped(monotonicMs()) || 1);
  }

  /** The difference is right even after the clock has wrapped. */
  #isStamped(at: number, sinceMs: number): boolean {
    const hitMs = Atomics.load(this.#words, at);
    return hitMs !== 0 && wrapped(hitMs - wrapped(sinceMs)) >= 0;
  }

  #at({ from, to }: DirectedLink): number {
    return (from * this.#nodes + to) * LINK_WORDS;
  }

  #slowAt(member: number): number {
    return this.#memberAt(member) + SLOW_US;
  }

  #memberAt(member: number): number {
    return this.#nodes * this.#nodes * LINK_WORDS + member * MEMBER_WORDS;
  }
}

/** Whole milliseconds in 32 bits, as one word of the shared memory holds them. */
function wrapped(ms: number): number {
  return Math.floor(ms) | 0;
}
