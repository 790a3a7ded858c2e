/** Takes from a user's configuration the settings that stay inside the test, and names the rest. */
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ConfigChanges } from '../../base/config-changes.js';
import { LockstepError, toErrorData } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { readInput } from '../../io/input-file.js';
import { readText, shownPath, type ReadFile } from '../../io/source.js';

import { parseConfig } from './parse.js';
import { SETTINGS, type Rule } from './rules.js';
import { isBlock, isList, isUnset, type Block, type Setting, type Value } from './values.js';

/**
 * - `own`: lockstep's clients log in to accounts of its own, without TLS.
 * - `file`: the file decides who may connect.
 */
export type AccountSource = 'own' | 'file';

export interface SealedConfig {
  /** The option that names the file, for errors: `--config`. */
  readonly option: string;
  /** Each key is in its first spelling. */
  readonly settings: Block;
  /** The same, and each unknown key with an empty list in place of its value. */
  readonly withUnknown: Block;
  readonly changes: ConfigChanges;
  /** Passwords, tokens and keys among the settings. */
  readonly secrets: readonly string[];
  /** The folder of the file's resolver, with the JWTs of its accounts. */
  readonly jwtDir: string | null;
}

export interface SealOptions {
  readonly option: string;
  readonly accounts: AccountSource;
  readonly readFile?: ReadFile;
}

/** Errors: usage, with the file and line. */
export function sealFile(path: string, options: SealOptions): SealedConfig {
  const { option, accounts, readFile = readInput } = options;
  const file = shownPath(path);
  const source = { text: readText(option, path, readFile), name: file, dir: dirname(path) };
  try {
    const parsed = parseConfig(source, { env: process.env, readFile });
    const sealer = new Sealer(accounts, 'leaveOut');
    const settings = sealer.seal(parsed);
    const { replaced, leftOut, unknown, secrets, jwtDir } = sealer;
    return {
      option,
      settings,
      withUnknown: unknown.size === 0 ? settings : new Sealer(accounts, 'empty').seal(parsed),
      changes: { file, replaced: [...replaced], leftOut: [...leftOut], unknown: [...unknown] },
      secrets: [...secrets],
      jwtDir,
    };
  } catch (error) {
    const { code, message } = toErrorData(error);
    throw code === 'usage' ? new LockstepError(code, `${option}: ${message}`) : error;
  }
}

/**
 * Lines that a program wrote for its own server. They lose only its name, ports and folders.
 *
 * Errors: usage.
 */
export function settingsOfLines(text: string, dir: string): Block {
  const source = { text, name: 'config', dir };
  const parsed = parseConfig(source, { env: process.env, readFile: readInput });
  return new Sealer('file', 'keep').seal(parsed);
}

/** The only resolver without a folder that asks no other machine. */
export const MEMORY_RESOLVER = 'MEMORY';

/** What becomes of a key that no rule keeps or replaces. `empty` applies to unknown keys only. */
type Others = 'leaveOut' | 'empty' | 'keep';

const ANY: Rule = { name: '*', action: 'keep' };
const ROOT: Rule = { ...ANY, keys: SETTINGS };

class Sealer {
  readonly replaced = new Set<string>();
  readonly leftOut = new Set<string>();
  readonly unknown = new Set<string>();
  readonly secrets = new Set<string>();
  jwtDir: string | null = null;
  readonly #accounts: AccountSource;
  readonly #others: Others;

  constructor(accounts: AccountSource, others: Others) {
    this.#accounts = accounts;
    this.#others = others;
  }

  seal(parsed: Block): Block {
    const settings = this.#block(parsed, ROOT, '');
    if (this.#others === 'keep') return settings;
    const jetStream = settings.get('jetstream')?.value;
    if (isJetStreamOff(settings))
      this.replaced.add(isBlock(jetStream) ? 'jetstream.enabled' : 'jetstream');
    if (isBlock(jetStream) && jetStream.has('unique_tag') && settings.has('server_tags'))
      this.replaced.add('server_tags');
    const resolver = settings.get('resolver');
    if (typeof resolver?.value === 'string' && !/^mem(ory)?$/i.test(resolver.value.trim())) {
      this.replaced.add('resolver');
      settings.set('resolver', { ...resolver, value: MEMORY_RESOLVER });
    }
    return settings;
  }

  #block(block: Block, { keys, each }: Rule, prefix: string): Map<string, Setting> {
    const sealed = new Map<string, Setting>();
    for (const [key, setting] of block) {
      const known = keys?.get(key.toLowerCase());
      const hasRules = keys !== undefined || each !== undefined;
      if (known === undefined && hasRules && setting.isVariable === true) continue;
      const rule = known ?? each ?? (keys === undefined ? ANY : undefined);
      const name = known?.name ?? key;
      const path = `${prefix}${rule?.name ?? plain(key)}`;
      const kept =
        rule === undefined ? this.#unknown(setting, path) : this.#apply(rule, setting, path);
      if (kept !== null) sealed.set(name, merged(path, sealed.get(name), kept));
    }
    return sealed;
  }

  #apply(rule: Rule, setting: Setting, path: string): Setting | null {
    const action = this.#accounts === 'own' ? (rule.withOwnAccounts ?? rule.action) : rule.action;
    const isOwnMatter = action === 'leaveOut' || path === 'cluster' || path === 'resolver';
    if (this.#others === 'keep' && isOwnMatter) return this.#whole(setting, path);
    if (action === 'replace' || action === 'leaveOut') {
      (action === 'replace' ? this.replaced : this.leftOut).add(path);
      if (path === 'resolver.dir' && typeof setting.value === 'string') this.jwtDir = setting.value;
      return null;
    }
    const value = this.#value(setting.value, rule, path, setting);
    const isSecret = action === 'secret';
    if (isSecret && typeof value === 'string') this.secrets.add(value);
    return { value, place: setting.place, isSecret };
  }

  #unknown(setting: Setting, path: string): Setting | null {
    this.unknown.add(path);
    if (this.#others === 'keep') return this.#whole(setting, path);
    return this.#others === 'empty' ? { value: [], place: setting.place } : null;
  }

  #whole(setting: Setting, path: string): Setting {
    const rule = { ...ANY, keys: new Map<string, Rule>() };
    return { value: this.#value(setting.value, rule, path, setting), place: setting.place };
  }

  #value(value: Value, rule: Rule, path: string, setting: Setting): Value {
    if (isBlock(value)) return this.#block(value, rule, `${path}.`);
    if (isList(value)) return value.map((each) => this.#value(each, rule, path, setting));
    if (!isUnset(value)) return value;
    // The rest of a password that begins with a dollar sign must not be printed.
    const variable = rule.action === 'secret' ? 'its variable' : `$${plain(value.unset)}`;
    const advice = 'set it in the environment; only text in quotes may begin with $';
    throw new LockstepError(
      'usage',
      `${setting.place!}: ${path}: ${variable} is not set; ${advice}`,
    );
  }
}

/** A server applies the spellings of a key in random order, so they have to agree. */
function merged(path: string, earlier: Setting | undefined, later: Setting): Setting {
  if (earlier === undefined || isDeepStrictEqual(earlier.value, later.value)) return later;
  if (isBlock(earlier.value) && isBlock(later.value)) {
    const value = new Map(earlier.value);
    for (const [key, setting] of later.value)
      value.set(key, merged(`${path}.${plain(key)}`, value.get(key), setting));
    return { ...later, value };
  }
  const text = `${path} is also set at ${earlier.place!}, in another spelling; remove one of them`;
  throw new LockstepError('usage', `${later.place!}: ${text}`);
}

export function isJetStreamOff(settings: Block): boolean {
  const given = settings.get('jetstream')?.value;
  const value = isBlock(given) ? given.get('enabled')?.value : given;
  return value === false || (typeof value === 'string' && /^disabled?$/i.test(value));
}
