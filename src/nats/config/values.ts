/** A nats-server's configuration as a tree, after includes and variables are resolved. */

/** Integers have 64 bits. Floats and dates keep the text that was written. */
export type Value = string | boolean | bigint | Literal | Unset | readonly Value[] | Block;

/** Keys are spelled as they were written. */
export type Block = ReadonlyMap<string, Setting>;

export interface Literal {
  readonly literal: string;
}

/** A reference to a variable that does not exist. It is an error only in a setting that is kept. */
export interface Unset {
  readonly unset: string;
}

export interface Setting {
  readonly value: Value;
  /** `nats.conf:3`; null: lockstep made the setting. */
  readonly place: string | null;
  /** Whether another value refers to it. A server then accepts any key. */
  isVariable?: boolean;
  readonly isSecret?: boolean;
}

export function isBlock(value: Value | undefined): value is Block {
  return value instanceof Map;
}

export function isList(value: Value | undefined): value is readonly Value[] {
  return Array.isArray(value);
}

export function isUnset(value: Value): value is Unset {
  return typeof value === 'object' && 'unset' in value;
}

/** A block of lockstep's own settings. */
export function blockOf(values: Readonly<Record<string, Value>>): Map<string, Setting> {
  return new Map(Object.entries(values).map(([key, value]) => [key, { value, place: null }]));
}

/** @param path  such as `tls.verify` */
export function settingAt(settings: Block, path: string): Setting | undefined {
  const [key = '', ...rest] = path.split('.');
  const setting = settings.get(key);
  if (rest.length === 0) return setting;
  return isBlock(setting?.value) ? settingAt(setting.value, rest.join('.')) : undefined;
}
