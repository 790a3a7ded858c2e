/**
 * A journal in memory. It lives as long as its member, and a write completes as soon as it is
 * handed over.
 */
import type { Persist } from '../raft/types.js';
import type { Completed, Journal } from './types.js';

export class MemoryJournal implements Journal {
  readonly #completed: Completed;

  constructor(completed: Completed) {
    this.#completed = completed;
  }

  recover(): null {
    return null;
  }

  write({ ticket }: Persist): void {
    this.#completed(ticket, null);
  }

  flush(): void {
    // No write is pending.
  }

  tear(): void {
    // Nothing outlives the member.
  }

  close(): void {
    // Nothing is open.
  }
}
