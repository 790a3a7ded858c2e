/** natscli's connection flags, for every command that connects to a server. */
import { Option, type Command } from 'commander';

export interface ConnectionFlags {
  readonly server?: string;
  /** The server through which commands share work. */
  readonly via?: string;
  /** False: --no-context. */
  readonly context?: string | false;
  readonly creds?: string;
  readonly nkey?: string;
  readonly jwt?: string;
  /** natscli's `--seed`. Most commands of lockstep use that name for the seed of a run. */
  readonly userSeed?: string;
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
  readonly tlscert?: string;
  readonly tlskey?: string;
  readonly tlsca?: string;
  readonly tlsfirst?: boolean;
  /** The same flag as nsc spells it. */
  readonly tlsFirst?: boolean;
  readonly socksProxy?: string;
  readonly jsDomain?: string;
  /** Another name for `jsDomain`. */
  readonly domain?: string;
  readonly jsApiPrefix?: string;
  readonly inboxPrefix?: string;
  readonly timeout?: string;
}

const LIVE_ORIGIN = ['-s, --server <url>', 'nats://host:4222 of a live origin (NATS_URL)'] as const;

/** `server` of the commands that share seeds with other machines. */
export const VIA = [
  '--via <url>',
  'nats://host:4222 where lockstep workers take their seeds from',
] as const;

/** @param server  flag and description of the server that the command connects to */
export function addConnectionFlags(
  command: Command,
  server: readonly [flag: string, text: string] = LIVE_ORIGIN,
): Command {
  return command
    .optionsGroup('Connection, as in natscli:')
    .option(server[0], server[1])
    .option('--context <name>', 'a natscli context, or the file of one (NATS_CONTEXT)')
    .option('--no-context', 'ignore the selected context')
    .option('--creds <location>', 'a credentials file, file://, env:// or data: (NATS_CREDS)')
    .option('--nkey <location>', 'an nkey seed, in a file or as --creds (NATS_NKEY)')
    .option('--jwt <location>', "a user's JWT, itself or as --creds (NATS_JWT)")
    .option('--user-seed <location>', "its seed, as --jwt: natscli's --seed (NATS_SEED)")
    .option('--user <name>', 'a user, or a token if there is no password (NATS_USER)')
    .option('--password <word>', 'better given as NATS_PASSWORD')
    .option('--token <word>', 'better given as NATS_TOKEN')
    .option('--tlscert <file>', 'a client certificate (NATS_CERT)')
    .option('--tlskey <file>', 'its key (NATS_KEY)')
    .option('--tlsca <file>', 'a certificate authority to trust (NATS_CA)')
    .option('--tlsfirst', 'start TLS before the server sends its first message')
    .addOption(new Option('--tls-first').hideHelp())
    .option('--socks-proxy <none>', "ignores the context's proxy (NATS_SOCKS_PROXY)")
    .option('--js-domain <name>', 'a JetStream domain')
    .addOption(new Option('--domain <name>').hideHelp())
    .option('--js-api-prefix <subject>', 'instead of $JS.API')
    .option('--inbox-prefix <subject>', 'instead of _INBOX')
    .option('--timeout <duration>', 'the timeout of a request; default 5s (NATS_TIMEOUT)');
}
