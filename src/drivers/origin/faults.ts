/**
 * Faults of the origin that have not fired yet. Each is armed with a number and used up by
 * traffic, or fires by chance for a while; the service asks before it sends.
 */
import type { ErrorData } from '../../base/errors.js';
import type { Prng } from '../../base/prng.js';
import type { Dose } from '../../scenario/types.js';
import type { OriginHits } from '../../run/types.js';

type ByChance = Extract<Dose, { readonly perMillion: number }>;

const NEVER = Number.NEGATIVE_INFINITY;
/** Deliveries that a chance is drawn for ahead. */
const AHEAD_MAX = 64;

/** Hits deliveries by chance, until a time. Those that it spares next are known ahead. */
class Chance {
  readonly #draw: () => boolean;
  readonly #untilMs: number;
  #spared = 0;
  /** Whether the delivery after the spared ones is hit; null: it has to be drawn. */
  #strikes: boolean | null = null;

  constructor(draw: () => boolean, untilMs: number) {
    this.#draw = draw;
    this.#untilMs = untilMs;
  }

  /** How many of the next deliveries are spared. 0 means that the next one is hit. */
  sparedNext(nowMs: number): number {
    if (nowMs >= this.#untilMs) return Number.POSITIVE_INFINITY;
    if (this.#spared === 0 && this.#strikes !== true) this.#drawAhead();
    return this.#spared;
  }

  /**
   * This many deliveries went by, at most those spared; or, when none was spared, the hit one.
   */
  passed(count: number): void {
    if (this.#spared === 0) this.#strikes = null;
    else this.#spared = Math.max(0, this.#spared - count);
  }

  #drawAhead(): void {
    this.#strikes = false;
    while (this.#spared < AHEAD_MAX && !this.#strikes) {
      if (this.#draw()) this.#strikes = true;
      else this.#spared++;
    }
  }
}

/** How many of the next deliveries none of these hits. */
function sparedBy(chances: readonly Chance[], nowMs: number): number {
  let spared = Number.POSITIVE_INFINITY;
  for (const chance of chances) spared = Math.min(spared, chance.sparedNext(nowMs));
  return spared;
}

/** Whether one of these hits the next `count` deliveries, which share a frame. */
function strikes(chances: readonly Chance[], count: number, nowMs: number): boolean {
  const isStruck = sparedBy(chances, nowMs) === 0;
  for (const chance of chances) chance.passed(count);
  return isStruck;
}

/** Nothing leaves until it is over. */
interface Stall {
  readonly untilMs: number;
  holdsBack: boolean;
}

export class OriginFaults {
  readonly #prng: Prng;
  #refusals = 0;
  #refusal: ErrorData | null = null;
  #lost = 0;
  #repeated = 0;
  /** Overlapping chances are drawn separately. */
  readonly #refusing: Chance[] = [];
  readonly #losing: Chance[] = [];
  readonly #repeating: Chance[] = [];
  #stalledUntilMs = NEVER;
  readonly #stalls: Stall[] = [];
  /** Stalls that may still hold something back. */
  #openStalls: Stall[] = [];
  readonly #struck = { refused: 0, lost: 0, repeated: 0 };

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Refuses requests to open with this error: the next `count`, or by chance for a while. */
  refuse(dose: Dose, error: ErrorData, nowMs: number): void {
    if ('times' in dose) this.#refusals += dose.times;
    else this.#refusing.push(this.#chance('refuse', dose, nowMs));
    this.#refusal = error;
  }

  /** Ends all refusals of requests to open. */
  refuseNoMore(): void {
    this.#refusals = 0;
    this.#refusing.length = 0;
  }

  /** Deliveries take their delivery numbers and are never sent. */
  lose(dose: Dose, nowMs: number): void {
    if ('times' in dose) this.#lost += dose.times;
    else this.#losing.push(this.#chance('lose', dose, nowMs));
  }

  /** Deliveries are sent twice under the same delivery numbers. */
  repeat(dose: Dose, nowMs: number): void {
    if ('times' in dose) this.#repeated += dose.times;
    else this.#repeating.push(this.#chance('repeat', dose, nowMs));
  }

  /** Nothing is sent for a while: neither deliveries nor answers nor heartbeats. */
  stall(forMs: number, nowMs: number): void {
    const stall = { untilMs: nowMs + forMs, holdsBack: false };
    this.#stalls.push(stall);
    this.#openStalls.push(stall);
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, stall.untilMs);
  }

  /** Whether any stall may still hold something back. */
  get hasOpenStalls(): boolean {
    return this.#openStalls.length > 0;
  }

  /** @param dueMs  since when something waits to leave; null: nothing does */
  waiting(dueMs: number | null, nowMs: number): void {
    for (const stall of this.#openStalls) {
      if (dueMs !== null && dueMs <= nowMs && dueMs < stall.untilMs) stall.holdsBack = true;
    }
    this.#openStalls = this.#openStalls.filter(({ untilMs }) => untilMs > nowMs);
  }

  /** The error that a request to open gets; null: none is armed. */
  takeRefusal(nowMs: number): ErrorData | null {
    if (this.#refusals > 0) this.#refusals--;
    else if (!strikes(this.#refusing, 1, nowMs)) return null;
    this.#struck.refused++;
    return this.#refusal;
  }

  /**
   * At most this many deliveries may share the next frame, so that one outcome fits all of them. A
   * chance is drawn delivery by delivery: those that it spares go first, the hit one alone.
   */
  frameMessagesMax(nowMs: number): number {
    if (this.#lost > 0) return this.#lost;
    if (this.#repeated > 0) return this.#repeated;
    const spared = Math.min(sparedBy(this.#losing, nowMs), sparedBy(this.#repeating, nowMs));
    return Math.max(1, spared);
  }

  /** How often the next frame with this many deliveries is sent: 0, 1 or 2 times. */
  takeCopies(count: number, nowMs: number): 0 | 1 | 2 {
    const copies = this.#copiesOf(count, nowMs);
    if (copies === 0) this.#struck.lost += count;
    else if (copies === 2) this.#struck.repeated += count;
    return copies;
  }

  /**
   * Requests that were refused, deliveries that were lost and repeated, stalls that held something
   * back, up to now.
   */
  get struck(): OriginHits {
    if (this.#stalls.length === 0) return { ...this.#struck };
    return { ...this.#struck, stalls: this.#stalls.map(({ holdsBack }) => holdsBack) };
  }

  #copiesOf(count: number, nowMs: number): 0 | 1 | 2 {
    if (this.#lost > 0) {
      this.#lost -= count;
      return 0;
    }
    if (this.#repeated > 0) {
      this.#repeated -= count;
      return 2;
    }
    const isLost = strikes(this.#losing, count, nowMs);
    const isRepeated = strikes(this.#repeating, count, nowMs);
    if (isLost) return 0;
    return isRepeated ? 2 : 1;
  }

  isStalled(nowMs: number): boolean {
    return nowMs < this.#stalledUntilMs;
  }

  get stalledUntilMs(): number {
    return this.#stalledUntilMs;
  }

  #chance(label: string, { perMillion, forMs }: ByChance, nowMs: number): Chance {
    return new Chance(() => this.#prng.chance(label, perMillion, 1_000_000), nowMs + forMs);
  }
}
