/**
 * The accounts on the servers that tests share. Each test has its own account, so two tests may
 * have streams of the same name. An account is reused once it has no streams.
 */
import { randomUUID } from 'node:crypto';
import { LockstepError } from '../../base/errors.js';
import { accountsConfig } from '../../nats/config/accounts.js';
import type { User } from './proxy/admission.js';

/** vitest runs five concurrent tests of a file at a time, unless it is configured differently. */
const ACCOUNTS = 16;

export class Accounts {
  readonly #free: User[];
  readonly #password = randomUUID();

  constructor() {
    const names = Array.from({ length: ACCOUNTS }, (_, at) => `T${at + 1}`);
    this.#free = names.map((user) => ({ user, pass: this.#password }));
  }

  /** Lines for the servers' configuration. */
  get config(): string {
    const accounts = this.#free.map(({ user }) => [user, user] as const);
    return accountsConfig(accounts, this.#password);
  }

  get first(): User {
    return this.#free[0]!;
  }

  /** Errors: usage. */
  take(): User {
    const user = this.#free.shift();
    if (user !== undefined) return user;
    const text = `${ACCOUNTS} tests use the same servers at a time: set a lower maxConcurrency`;
    throw new LockstepError('usage', text);
  }

  /** Returns an account that has no streams. */
  give(user: User): void {
    this.#free.push(user);
  }
}
