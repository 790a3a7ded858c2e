/** Handles one message: the work, then the effect until it succeeds, and then the confirmation. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CLAIMS, type Kind } from '../description.js';
import type { Effects } from './effects.js';
import { pauseIfCued } from './pause.js';
import { dir, has, isStopping, logError, retry, service } from './settings.js';

export interface Delivery {
  readonly kind: Kind;
  readonly id: string;
  /** Sends the ack, the term or the reply. */
  readonly confirm: () => void;
}

const gapMs = service.bug?.gapMs ?? 0;

export class Handler {
  readonly #effects: Effects;
  readonly #running = new Set<Promise<unknown>>();
  /** Of the bug `dedupInMemory`. */
  readonly #seen = new Set<string>();
  /** Of the bug `writeBehind`. */
  readonly #buffer: Delivery[] = [];

  constructor(effects: Effects) {
    this.#effects = effects;
  }

  handle(delivery: Delivery): Promise<void> {
    return this.#track(this.#handle(delivery));
  }

  /** Waits for the messages in hand and for their writes. */
  async finish(): Promise<void> {
    while (this.#running.size > 0) await Promise.allSettled(this.#running);
  }

  async #handle(delivery: Delivery): Promise<void> {
    const { kind, id, confirm } = delivery;
    if (kind.workMs > 0) await sleep(kind.workMs);
    await pauseIfCued('atWork', id);
    if (has('ackFirst', kind) || has('replyFirst', kind) || has('termFirst', kind)) {
      confirm();
      await sleep(gapMs);
      await this.#write(delivery);
      return;
    }
    if (has('claimFirst', kind)) await this.#claimAndWrite(delivery);
    else if (has('dedupInMemory', kind)) await this.#writeUnlessSeen(delivery);
    else if (has('writeBehind', kind)) this.#writeLater(delivery);
    else if (has('notAwaited', kind)) this.#track(this.#write(delivery)).catch(logError);
    else if (has('ignoresError', kind)) await this.#write(delivery).catch(logError);
    else if (has('dropsOnStop', kind) && isStopping()) console.log(`cancelled ${id}`);
    else await this.#write(delivery);
    confirm();
  }

  async #write({ kind, id }: Delivery): Promise<void> {
    const attempt = this.#effects(kind, id);
    const triesOnce =
      has('notAwaited', kind) || has('ignoresError', kind) || has('stopsAtError', kind);
    await pauseIfCued('beforeEffect', id);
    await (triesOnce ? attempt() : retry(attempt));
    await pauseIfCued('afterEffect', id);
  }

  async #claimAndWrite(delivery: Delivery): Promise<void> {
    const claim = join(dir, CLAIMS, delivery.id);
    if (existsSync(claim)) return;
    writeFileSync(claim, '');
    await sleep(gapMs);
    await this.#write(delivery);
  }

  async #writeUnlessSeen(delivery: Delivery): Promise<void> {
    if (this.#seen.has(delivery.id)) return;
    this.#seen.add(delivery.id);
    await this.#write(delivery);
  }

  #writeLater(delivery: Delivery): void {
    if (this.#buffer.push(delivery) > 1) return;
    const flush = (): Promise<unknown> =>
      Promise.all(this.#buffer.splice(0).map((each) => this.#write(each)));
    this.#track(sleep(gapMs).then(flush)).catch(logError);
  }

  #track<T>(work: Promise<T>): Promise<T> {
    this.#running.add(work);
    return work.finally(() => this.#running.delete(work));
  }
}
