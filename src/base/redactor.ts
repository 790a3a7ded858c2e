/** Removes credentials from text that others wrote, such as a log. */
import { attempt } from './errors.js';

const HIDDEN = '[redacted]';
/** The password in `scheme://user:password@host`. It may contain an `@`. */
const URL_PASSWORD = /(:\/\/[^\s:/@]{0,256}:)[^\s/]{1,1024}@/g;

export class Redactor {
  readonly #secrets = new Set<string>();

  /** @param secrets  those of a configuration, as for `addUnlessShort` */
  constructor(secrets: readonly string[] = []) {
    for (const secret of secrets) this.addUnlessShort(secret);
  }

  add(secret: string): void {
    if (secret === '') return;
    // A log may hold it inside JSON or a URL.
    const inUrl = attempt(() => encodeURIComponent(secret)) ?? secret;
    this.#secrets.add(secret).add(JSON.stringify(secret).slice(1, -1)).add(inUrl);
  }

  /** Adds the passwords of the URLs in a text, so that they are also removed where they stand alone. */
  addUrlsIn(text: string): void {
    for (const [whole, start = ''] of text.matchAll(URL_PASSWORD)) {
      const password = whole.slice(start.length, -1);
      this.addUnlessShort(password);
      this.addUnlessShort(attempt(() => decodeURIComponent(password)) ?? '');
    }
  }

  /** For a secret that is unlikely to be printed. A very short one would garble every word. */
  addUnlessShort(secret: string): void {
    if (secret.length >= 4) this.add(secret);
  }

  /** Removes the known secrets, and the password of every URL. */
  readonly redact = (text: string): string =>
    // One secret may contain another.
    [...this.#secrets]
      .sort((one, other) => other.length - one.length)
      .reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text)
      .replace(URL_PASSWORD, `$1${HIDDEN}@`);
}
