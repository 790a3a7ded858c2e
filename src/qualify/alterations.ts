/** Finds the messages that a stream gives back with other headers or another time than it took. */
import { counted, grouped } from '../base/text.js';
import { ID_HEADER, idHeaderOf, type Found, type Published } from './ledger.js';
import { CLOCK_SLACK_MS } from './limits.js';
import { proven, type Obstacle } from './symptoms.js';

const NS_PER_MS = 1_000_000n;

export class Alterations {
  /** Each with the sequence under which it was read. */
  readonly #altered = {
    headers: new Map<Published, number>(),
    timestamps: new Map<Published, number>(),
  };
  readonly #keepsOriginals: boolean;

  /** @param keepsOriginals  false: it has sources, and gives their messages new sequences and times */
  constructor(keepsOriginals: boolean) {
    this.#keepsOriginals = keepsOriginals;
  }

  get obstacles(): Obstacle[] {
    return Object.entries(this.#altered).flatMap(([part, seqs]) =>
      proven('changed', [...seqs.values()], (seq, amount) => {
        const what = `${counted(amount, 'message')} with other ${part}`;
        return `it gave back ${what}, the first is ${grouped(seq)}`;
      }).map((each) => ({ ...each, parts: [part] })),
    );
  }

  /** Call it whenever a replica or a consumer gives back a message. */
  note(message: Published, { seq, timestamp, header }: Found): void {
    // Under another sequence it is shifted or duplicated.
    if (this.#keepsOriginals && seq !== (message.seq ?? seq)) return;
    const storedMs = Number(timestamp / NS_PER_MS);
    const latestMs = (this.#keepsOriginals ? message.acknowledgedMs : null) ?? Date.now();
    const isInTime =
      storedMs >= message.sentMs - CLOCK_SLACK_MS && storedMs <= latestMs + CLOCK_SLACK_MS;
    const isSame = !this.#keepsOriginals || (message.timestamp ??= timestamp) === timestamp;
    if (!isInTime || !isSame) this.#altered.timestamps.set(message, seq);
    if (header(ID_HEADER) !== (idHeaderOf(message)[ID_HEADER] ?? null))
      this.#altered.headers.set(message, seq);
  }
}
