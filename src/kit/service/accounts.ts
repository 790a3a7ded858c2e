/**
 * The accounts on the servers that tests share. Each test has its own account, so two tests may
 * have streams of the same name. An account is reused once it has no streams.
 */
import { LockstepError } from '../../base/errors.js';
import type { Account } from '../../nats/config/accounts.js';

/** vitest runs five concurrent tests of a file at a time, unless it is configured differently. */
const ACCOUNTS = 16;

export class Accounts {
  readonly #free = Array.from({ length: ACCOUNTS }, (_, at) => `T${at + 1}`);
  /** Each has a user of its own name. */
  readonly all: readonly Account[] = this.#free.map((name) => [name, name]);

  /** Errors: usage. */
  take(): string {
    const account = this.#free.shift();
    if (account !== undefined) return account;
    const text = `${ACCOUNTS} tests use the same servers at a time: set a lower maxConcurrency`;
    throw new LockstepError('usage', text);
  }

  /** Returns an account that has no streams. */
  give(account: string): void {
    this.#free.push(account);
  }
}
