/** Environment variables and the home folder, as connections use them. */
import { homedir, userInfo } from 'node:os';
import { attempt } from '../base/errors.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** An empty variable counts as not set. */
export function variable(env: Environment, name: string): string | undefined {
  const value = Object.hasOwn(env, name) ? env[name] : undefined;
  return value === '' ? undefined : value;
}

/** The account's home folder, as natscli finds it. HOME is used only if the account has none. */
export function accountHome(): string {
  return attempt(() => userInfo().homedir || null) ?? homedir();
}
