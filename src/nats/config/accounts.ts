/** The lines that give servers accounts of lockstep's own. */

export type Account = readonly [name: string, user: string];

export const SYSTEM_USER = 'system';

/** Accounts with JetStream and one user each, and a system account. All share the password. */
export function accountsConfig(accounts: readonly Account[], password: string): string {
  const users = (user: string): string => `users: [{ user: ${user}, password: "${password}" }]`;
  return [
    'accounts {',
    ...accounts.map(([name, user]) => `  ${name}: { jetstream: enabled, ${users(user)} }`),
    `  SYS: { ${users(SYSTEM_USER)} }`,
    '}',
    'system_account: SYS',
    // By default a server in lame-duck mode waits 10 s before it closes its first client.
    'lame_duck_grace_period: "1s"',
    '',
  ].join('\n');
}
