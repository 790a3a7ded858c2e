/** The configuration file that lockstep writes for one server, and that server's answer to it. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { attempt, LockstepError, toErrorData } from '../../base/errors.js';
import { inOneLine } from '../../base/one-line.js';
import { Redactor } from '../../base/redactor.js';
import { namesIn } from '../../io/directory.js';
import { buildConfig, JWT_DIR, type ServerPlan } from '../config/build.js';
import { lostSetting, type Running } from '../config/confirm.js';
import type { SealedConfig } from '../config/seal.js';
import type { Block } from '../config/values.js';
import { writeConfig } from '../config/write.js';

type Plan = Omit<ServerPlan, 'file'>;

const NAME = 'server.conf';
/** Prefix of an error about the configuration. The lines after it report more of them. */
const SAYS = 'nats-server: ';
/** Prefix of a later fatal error, in the log. */
const FATAL = /^.* \[FTL\] /;
const PLACE = /^.*\/server\.conf:(\d+):\d+: /;
/** The server prints a value of the wrong type whole, with any passwords in it. */
const WRONG_VALUE = /(?<=\bgot ).*|(map)?\[.*0x.*/;
const ERRORS_SHOWN = 3;
const CHECK_WITHIN_MS = 20_000;

export class ConfigFile {
  readonly path: string;
  readonly #plan: Plan;
  readonly #sealed: SealedConfig | undefined;
  readonly #settings: Block;

  /** Errors: usage. */
  constructor(plan: Plan, sealed: SealedConfig | undefined) {
    this.path = join(plan.dir, NAME);
    this.#plan = plan;
    this.#sealed = sealed;
    this.#settings = buildConfig({ ...plan, file: sealed?.settings });
  }

  /** Its text without passwords, tokens and keys. */
  get shown(): string {
    return writeConfig(this.#settings, 'hidden').text;
  }

  write(): void {
    this.#write(writeConfig(this.#settings, 'written').text);
  }

  /** For a folder that outlives its server. */
  hideSecrets(): void {
    attempt(() => this.#write(this.shown));
  }

  /** The server writes into its resolver's folder, so it gets a copy of the user's. */
  copyAccounts(): void {
    const from = this.#sealed?.jwtDir ?? null;
    if (from === null) return;
    const to = join(this.#plan.dir, JWT_DIR);
    mkdirSync(to, { recursive: true });
    for (const name of namesIn(from).filter((each) => each.endsWith('.jwt'))) {
      const path = join(from, name);
      attempt(() => statSync(path).isFile() && writeFileSync(join(to, name), readFileSync(path)));
    }
  }

  /**
   * Tells a misspelt key from one that only lockstep does not know. The server gets such keys
   * without their values, and only checks the file.
   *
   * Errors: usage, if the server does not know a key either.
   */
  async refuseMisspelt(binary: string): Promise<void> {
    if (this.#sealed === undefined || this.#sealed.changes.unknown.length === 0) return;
    const probe = buildConfig({ ...this.#plan, file: this.#sealed.withUnknown });
    this.#write(writeConfig(probe, 'written').text);
    const options = { timeout: CHECK_WITHIN_MS };
    const output = await promisify(execFile)(binary, ['-t', '-c', this.path], options).then(
      () => '',
      (error: unknown) => toErrorData(error).message,
    );
    rmSync(this.path);
    const misspelt = output.split('\n').filter((line) => /unknown field/i.test(line));
    if (misspelt.length > 0) throw this.#refusal(misspelt, probe);
  }

  /** Errors: usage, if a setting of the user's file is not in force. */
  confirm(running: Running): void {
    if (this.#sealed === undefined) return;
    const inForce = [...this.#sealed.settings].filter(([key, { place }]) => {
      return this.#settings.get(key)?.place === place;
    });
    const lost = lostSetting(new Map(inForce), running);
    if (lost !== null) throw new LockstepError('usage', `${this.#sealed.option}: ${lost}`);
  }

  /**
   * Why the server refuses the user's file, with that file's own lines; null: there is no such file.
   *
   * @param log  everything that the server printed
   */
  refusalIn(log: string): LockstepError | null {
    if (this.#sealed === undefined) return null;
    const lines = log.trimEnd().split(/\s*\n/);
    const at = lines.findLastIndex((line) => line.startsWith(SAYS));
    return this.#refusal(at === -1 ? lines.slice(-1) : lines.slice(at), this.#settings);
  }

  #refusal(lines: readonly string[], settings: Block): LockstepError {
    const { option, changes, secrets } = this.#sealed!;
    const { places } = writeConfig(settings, 'hidden');
    const errors = lines.map((line) =>
      line
        .replace(PLACE, (_, number: string) => `${places[Number(number) - 1] ?? changes.file}: `)
        .replace(SAYS, '')
        .replace(FATAL, ''),
    );
    const told = errors.slice(0, ERRORS_SHOWN).map((line) => line.replace(WRONG_VALUE, '…'));
    const why = inOneLine(new Redactor(secrets).redact(told.join('; ')));
    return new LockstepError('usage', `${option} ${changes.file}: nats-server refuses it: ${why}`);
  }

  #write(text: string): void {
    writeFileSync(this.path, text, { mode: 0o600 });
  }
}
