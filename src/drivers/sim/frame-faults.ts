/**
 * Wrong and late frames of a simulated origin: answers that lack a required field (upstream
 * 61e59f526), answers to an older request that arrive after a newer one (case E2), and deliveries
 * that do not match their own description. A receiver can recognise every wrong frame.
 */
import type { OriginFrame } from '../../core/mirror/types.js';
import { FIXED_BYTES, recordSize, viewOf } from '../../core/stream/layout.js';
import type { SimOriginAction } from '../../scenario/types.js';
import type { AnswerFault, DeliveryFault } from '../../scenario/faults/corruptions.js';

type Answer = Extract<OriginFrame, { type: 'opened' }>;
type Delivery = Extract<OriginFrame, { type: 'deliver' }>;

/** A frame as it is sent, and its extra delay. */
export interface Leaving {
  readonly frame: OriginFrame;
  readonly lateByUs: number;
}

interface Armed<T> {
  readonly how: T;
  left: number;
}

type FrameHits = Record<'spoiltAnswers' | 'spoiltDeliveries' | 'lateAnswers', number>;

export class FrameFaults {
  readonly #isPlanted: boolean;
  #answers: Armed<AnswerFault> | null = null;
  #deliveries: Armed<DeliveryFault> | null = null;
  #late: Armed<number> | null = null;
  readonly #struck: FrameHits = { spoiltAnswers: 0, spoiltDeliveries: 0, lateAnswers: 0 };

  /** @param isPlanted  the last message leaves changed */
  constructor(isPlanted = false) {
    this.#isPlanted = isPlanted;
  }

  /** Replaces an armed fault of the same kind. `delayAnswer` also delays refusals. */
  strike(action: SimOriginAction): void {
    const left = action.times;
    switch (action.kind) {
      case 'spoilAnswer':
        this.#answers = { how: action.how, left };
        return;
      case 'spoilDelivery':
        this.#deliveries = { how: action.how, left };
        return;
      case 'delayAnswer':
        this.#late = { how: action.byMs * 1_000, left };
    }
  }

  /** How many frames were hit so far. */
  get struck(): Readonly<FrameHits> {
    return { ...this.#struck };
  }

  clear(): void {
    this.#answers = null;
    this.#deliveries = null;
    this.#late = null;
  }

  leaving(frame: OriginFrame): Leaving {
    switch (frame.type) {
      case 'opened': {
        const isFirst = frame.startsAfter === 0 && this.#answers?.how === 'beforeAsked';
        const how = isFirst ? null : this.#take(this.#answers, 'spoiltAnswers');
        const said = how === null ? frame : spoiltAnswer(frame, how);
        return { frame: said, lateByUs: this.#take(this.#late, 'lateAnswers') ?? 0 };
      }
      case 'refused':
        return { frame, lateByUs: this.#take(this.#late, 'lateAnswers') ?? 0 };
      case 'deliver': {
        const how = this.#take(this.#deliveries, 'spoiltDeliveries');
        const said = this.#isPlanted && frame.pending === 0 ? withChangedLast(frame) : frame;
        return { frame: how === null ? said : spoiltDelivery(said, how), lateByUs: 0 };
      }
      case 'heartbeat':
        return { frame, lateByUs: 0 };
    }
  }

  #take<T>(armed: Armed<T> | null, counted: keyof FrameHits): T | null {
    if (armed === null || armed.left === 0) return null;
    armed.left--;
    this.#struck[counted]++;
    return armed.how;
  }
}

/** Changes one bit of the last payload in a copy, because the frame may be sent again. */
function withChangedLast(delivery: Delivery): Delivery {
  const bytes = delivery.bytes.slice();
  const view = viewOf(bytes);
  let at = 0;
  for (let left = delivery.count; left > 1; left--) at += recordSize(view, at);
  const payloadAt = at + FIXED_BYTES + view.getUint16(at + 6, true) + view.getUint32(at + 24, true);
  bytes[payloadAt]! ^= 1;
  return { ...delivery, bytes };
}

/** Sets a field to undefined, whatever its type promises. */
function without<T extends OriginFrame>(frame: T, field: string): T {
  return { ...frame, [field]: undefined };
}

function spoiltAnswer(answer: Answer, how: AnswerFault): Answer {
  switch (how) {
    case 'noIdentity':
      return without(answer, 'identity');
    case 'noStart':
      return without(answer, 'startsAfter');
    case 'noLast':
      return without(answer, 'last');
    case 'noPending':
      return without(answer, 'pending');
    case 'beforeAsked':
      return { ...answer, startsAfter: 0 };
    case 'beyondLast':
      return { ...answer, startsAfter: answer.last + 1 };
    case 'tooLarge':
      return { ...answer, startsAfter: Number.MAX_VALUE };
  }
}

function spoiltDelivery(delivery: Delivery, how: DeliveryFault): Delivery {
  switch (how) {
    case 'cut':
      return { ...delivery, bytes: delivery.bytes.subarray(0, delivery.bytes.length - 1) };
    case 'count':
      return { ...delivery, count: delivery.count + 1 };
    case 'noNumber':
      return without(delivery, 'deliverySeq');
    case 'noPending':
      return without(delivery, 'pending');
  }
}
