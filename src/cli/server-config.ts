/** The file of `--config`, in a form that a nats-server can include. */
import { readFileSync } from 'node:fs';
import { LockstepError, ruleError } from '../base/errors.js';
import { plain } from '../base/one-line.js';
import { encodingOf } from '../io/decoding.js';
import { readInput } from '../io/input-file.js';
import { readText, STANDARD_INPUT } from '../io/source.js';
import { isNameable } from '../nats/servers/config.js';
import { PipedFile } from './piped-file.js';

/** Included files are relative to the folder of the file, so a copy elsewhere would not find them. */
const INCLUDES = /^\s*include\b/m;

export class ServerConfigFile implements Disposable {
  readonly path: string;
  readonly #copy: PipedFile | null;

  /** Errors: usage. */
  constructor(path: string) {
    this.#copy = copyFor(path);
    this.path = this.#copy?.path ?? path;
    if (isNameable(this.path)) return;
    this[Symbol.dispose]();
    throw ruleError(`--config: ${plain(path)}`, 'a nats-server reads no file with such a name');
  }

  [Symbol.dispose](): void {
    this.#copy?.[Symbol.dispose]();
  }
}

/**
 * Makes a UTF-8 copy for nats-server if the file has another encoding or comes from standard input.
 * Null: no copy is needed. Errors: usage.
 */
function copyFor(path: string): PipedFile | null {
  const text = readText('--config', path, readInput);
  if (path === STANDARD_INPUT) return new PipedFile(text);
  const { label, mark } = encodingOf(readFileSync(path));
  if (label === 'utf-8' && mark === 0) return null;
  if (!INCLUDES.test(text)) return new PipedFile(text, path);
  const why = 'names files beside it, and a nats-server reads UTF-8 alone: save it as UTF-8';
  throw new LockstepError('usage', `--config: ${plain(path)}: ${why}`);
}
