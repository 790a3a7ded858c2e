/** The nats-servers on which a result was found. */
import { changeLines, type ConfigChanges } from './config-changes.js';

/** The nats-servers of a run or a test. */
export interface ServerSummary {
  /** `2.15.2`. */
  readonly version: string;
  /** The version to which the fault `upgrade` took servers; null: there was no such fault. */
  readonly upgradeTo: string | null;
  /** The settings of the user's configuration that did not apply; null: there was none. */
  readonly config: ConfigChanges | null;
}

/** `nats-server 2.14.1, upgraded to 2.15.2`. */
export function serverText({ version, upgradeTo }: Omit<ServerSummary, 'config'>): string {
  return `nats-server ${version}${upgradeTo === null ? '' : `, upgraded to ${upgradeTo}`}`;
}

/** The version, and the changes to the configuration. Empty without servers. */
export function serverLines(server: ServerSummary | undefined): string[] {
  return server === undefined ? [] : [serverText(server), ...changeLines(server.config)];
}
