/**
 * The origin of a simulation: the pure origin service in virtual time, with a ledger of everything
 * that it handed out.
 */
import type { LoadShape } from '../../scenario/sim-block.js';
import type { Hasher } from '../../base/hasher.js';
import type { Member } from '../../base/member.js';
import type { OriginCommand } from '../../core/mirror/types.js';
import { OriginContent } from '../origin/content.js';
import { OriginService } from '../origin/service.js';
import type { AddressedFrame } from '../origin/source.js';
import { applyOriginFault } from '../origin/apply-fault.js';
import { Ledger } from '../../run/check/ledger.js';
import type { LedgerReader, LedgerReport } from '../../run/types.js';
import type { MadeOriginPlan, OriginAction } from '../../scenario/types.js';
import type { EventQueue } from './event-queue.js';
import { FrameFaults } from './frame-faults.js';
import type { WorldPlan } from './node.js';

export interface OriginOutputs {
  send(addressed: AddressedFrame): void;
  firstDelivery(): void;
  /** Everything was handed out at least once, the sentinel included. */
  handedOut(): void;
}

const LATER_US = 1_000;

export class SimOrigin {
  readonly content: OriginContent;
  readonly service: OriginService;
  readonly frames: FrameFaults;
  readonly #ledger = new Ledger();
  readonly #plan: WorldPlan;
  readonly #hasher: Hasher;
  readonly #eventQueue: EventQueue;
  readonly #outputs: OriginOutputs;
  /** Commands that arrived before the origin began to serve. */
  #waiting: { readonly from: Member; readonly command: OriginCommand }[] = [];
  #serving = false;
  #bursts = true;
  #published = 0;
  #dueUs: number | null = null;
  readonly #pumpOf = (dueUs: number): void => {
    if (this.#dueUs === dueUs) this.#pump();
  };
  #saidFirst = false;
  #saidHandedOut = false;

  constructor(eventQueue: EventQueue, plan: WorldPlan, hasher: Hasher, outputs: OriginOutputs) {
    this.#eventQueue = eventQueue;
    this.#plan = plan;
    this.#hasher = hasher;
    this.#outputs = outputs;
    this.frames = new FrameFaults(plan.planted);
    this.content = this.#makeContent(plan.origin, 0);
    this.service = new OriginService(this.content, {
      ledger: this.#ledger,
      rate: plan.origin.rate,
      timeScale: plan.timeScale,
      window: plan.tuning?.window,
      seed: plan.seed,
    });
  }

  readonly ledger: LedgerReader = {
    report: () => Promise.resolve(this.#report()),
    records: (range) => Promise.resolve(this.service.records(range)),
  };

  serve(): void {
    this.#serving = true;
    this.#publishBurst(this.#plan.load?.burst ?? null);
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { from, command } of waiting) {
      this.service.command(from, command, this.#eventQueue.nowMs);
    }
    this.#pump();
  }

  command(from: Member, command: OriginCommand): void {
    if (!this.#serving) {
      this.#waiting.push({ from, command });
      return;
    }
    this.service.command(from, command, this.#eventQueue.nowMs);
    this.#pump();
  }

  /** Publishes the messages that were held back. */
  publishAll(): void {
    this.#bursts = false;
    this.service.publishUpTo(Number.POSITIVE_INFINITY);
    this.#pump();
  }

  /** Applies a fault. Returns false if there is nothing to act on at this moment. */
  strike(action: OriginAction): boolean {
    return applyOriginFault(this.service, action, this.#eventQueue.nowMs, (replan, life) =>
      this.#makeContent(replan(this.#plan.origin), life),
    );
  }

  /** Called after a fault changed what the origin has to send. */
  wake(): void {
    if (this.#serving) this.#pump();
  }

  #makeContent(plan: MadeOriginPlan, life: number): OriginContent {
    const { seed, load } = this.#plan;
    return new OriginContent(plan, {
      seed,
      life,
      hasher: this.#hasher,
      sizeMax: load?.sizeMax,
      headersEvery: load?.headersEvery,
      allocate: (size) => new Uint8Array(size),
    });
  }

  /**
   * Without bursts, all messages that are not held back exist from the start and leave at the
   * origin's rate.
   */
  #publishBurst(burst: LoadShape['burst']): void {
    const { load } = this.#plan;
    if (load === undefined) return;
    const most = this.content.messages - load.heldBack;
    this.#published = Math.min(most, this.#published + (burst?.messages ?? most));
    this.service.publishUpTo(this.#published);
    if (burst === null || this.#published === most) return;
    this.#eventQueue.after(burst.everyMs * 1_000, () => {
      if (!this.#bursts) return;
      this.#publishBurst(burst);
      this.#pump();
    });
  }

  #pump(): void {
    const nowMs = this.#eventQueue.nowMs;
    for (const addressed of this.service.pump(nowMs)) this.#outputs.send(addressed);
    this.#tell();
    const dueMs = this.service.nextDueMs(nowMs);
    this.#dueUs = null;
    if (dueMs !== null) this.#pumpAt(Math.ceil(dueMs * 1_000));
  }

  #pumpAt(dueUs: number): void {
    const atUs = Math.max(dueUs, this.#eventQueue.nowUs + LATER_US);
    this.#dueUs = atUs;
    this.#eventQueue.at(atUs, this.#pumpOf, atUs);
  }

  #tell(): void {
    if (!this.#saidFirst && this.service.firstDeliveryMs !== null) {
      this.#saidFirst = true;
      this.#outputs.firstDelivery();
    }
    if (!this.#saidHandedOut && this.service.handedOut >= this.content.last) {
      this.#saidHandedOut = true;
      this.#outputs.handedOut();
    }
  }

  #report(): LedgerReport {
    const { strikes, ...report } = this.service.report();
    return {
      ...report,
      ...this.#ledger.ranges(),
      strikes: { ...strikes!, ...this.frames.struck },
    };
  }
}
