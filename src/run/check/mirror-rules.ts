/**
 * Checks one life of a replica against the mirror's rules for batches, refusals and removal. It
 * needs every order, event and command in their order, so it runs in the replica's own thread.
 */
import type { OriginCommand } from '../../core/mirror/types.js';
import type { Input, ReplicaEvent } from '../../core/replica/types.js';
import { HiddenMismatch } from './hidden-mismatch.js';
import { RefusalCheck } from './refusals.js';
import { RemovalCheck } from './removal.js';

/** Rule 2 of docs/mirror.md. Not the mirror's own constant, so that a wrong value there is found. */
const BATCH_COMMANDS_MAX = 10_000;

export class MirrorRules {
  readonly #violated: (property: string, text: string) => void;
  readonly #batchMax: number;
  readonly #broken = new Set<string>();
  readonly #hidden = new HiddenMismatch();
  readonly #refusals = new RefusalCheck((text) => this.#fail('refusal restores', text));
  readonly #removal = new RemovalCheck((text) => this.#fail('removal obeyed', text));

  /** @param violated  called at most once for each property; the text lacks the replica's name */
  constructor(violated: (property: string, text: string) => void, batchMax = BATCH_COMMANDS_MAX) {
    this.#violated = violated;
    this.#batchMax = batchMax;
  }

  ordered(order: Input): void {
    this.#hidden.ordered(order);
    this.#removal.ordered(order);
  }

  reported(event: ReplicaEvent): void {
    if (this.#hidden.hides(event)) return;
    this.#refusals.reported(event);
    this.#removal.reported(event);
    if (event.kind !== 'propose' || event.count <= this.#batchMax) return;
    const text = `proposed ${event.count} commands in one batch (limit ${this.#batchMax})`;
    this.#fail('proposals fit', text);
  }

  commanded(command: OriginCommand): void {
    this.#removal.commanded(command);
  }

  turnEnded(): void {
    this.#refusals.turnEnded();
    this.#removal.turnEnded();
  }

  #fail(property: string, text: string): void {
    if (!this.#broken.has(property)) this.#violated(property, text);
    this.#broken.add(property);
  }
}
