/** Copies the log of a service to stderr while it grows, for a person who debugs it. */
import { stripVTControlCharacters } from 'node:util';
import { attempt } from '../../base/errors.js';
import type { Redactor } from '../../base/redactor.js';
import { printable } from '../../base/text.js';
import { KEPT_BYTES, readEnd } from './service-log.js';

const LOOK_EVERY_MS = 50;

export class LogEcho implements Disposable {
  readonly #name: string;
  readonly #path: string;
  readonly #redactor: Redactor;
  readonly #timer = setInterval(() => this.#copy(false), LOOK_EVERY_MS).unref();
  #next = 0;

  constructor(name: string, path: string, redactor: Redactor) {
    this.#name = name;
    this.#path = path;
    this.#redactor = redactor;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#copy(true);
  }

  /** An unfinished line waits, because it could end in a part of a password. */
  #copy(isLast: boolean): void {
    const end = attempt(() => readEnd(this.#path, this.#next, KEPT_BYTES));
    if (end === null) return;
    const length = isLast ? end.bytes.length : end.bytes.lastIndexOf('\n') + 1;
    if (length === 0) return;
    this.#next = end.offset + length;
    const text = stripVTControlCharacters(end.bytes.toString('utf8', 0, length));
    const lines = this.#redactor.redact(text).trimEnd().split(/\r?\n/);
    process.stderr.write(lines.map((line) => `${this.#name} | ${printable(line)}\n`).join(''));
  }
}
