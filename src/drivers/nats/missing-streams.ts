/** Servers that respond and do not have a stream that they should have. */

/** A server may briefly lack a stream while it starts, or while it rebuilds its replica. */
const MISSING_FOR_MS = 5_000;

export class MissingStreams {
  /** The first and the last of the consecutive responses without the stream. */
  readonly #missing = new Map<string, { readonly fromMs: number; readonly toMs: number }>();

  /** @param isMissing  false also if the server did not respond */
  saw(who: string, isMissing: boolean, atMs: number): void {
    if (!isMissing) this.#missing.delete(who);
    else this.#missing.set(who, { fromMs: this.#missing.get(who)?.fromMs ?? atMs, toMs: atMs });
  }

  isLost(who: string): boolean {
    const span = this.#missing.get(who);
    return span !== undefined && span.toMs - span.fromMs >= MISSING_FOR_MS;
  }
}
