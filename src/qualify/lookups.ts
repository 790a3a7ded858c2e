/** Asks a stream for the last message of its subjects, as a KV bucket is read. Its index can differ from its store. */
import { spread } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import type { StoredMessage } from '../core/stream/types.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { subjectOf } from '../nats/jetstream/batches.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { Checked } from './check.js';
import { foundInStore, type Published } from './ledger.js';
import type { Copy } from './losses.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

/** Of the subjects that it holds, and again of those that it has emptied. */
const SUBJECTS_MAX = 100;

/** A read that the store refutes. */
interface Miss {
  readonly subject: string;
  readonly seq: number;
  /** The message was not found by its sequence either, which a removal can explain. */
  readonly isGone?: boolean;
}

export class Lookups {
  readonly #admin: Pick<JetStreamAdmin, 'lastMessage' | 'messageAt'>;
  readonly #stream: Pick<TestedStream, 'name' | 'ledger' | 'subjectOf' | 'identify'>;
  readonly #misses: Miss[] = [];

  constructor(
    admin: Pick<JetStreamAdmin, 'lastMessage' | 'messageAt'>,
    stream: Pick<TestedStream, 'name' | 'ledger' | 'subjectOf' | 'identify'>,
  ) {
    this.#admin = admin;
    this.#stream = stream;
  }

  /** Errors: timeout, originRefused. @param held  what its leader has just given back */
  async ask(held: Copy['held']): Promise<void> {
    const { ledger, subjectOf: storedAs } = this.#stream;
    const lasts = new Map<string, number>();
    for (const [seq, message] of held) {
      const subject = message && storedAs(message);
      if (subject !== null) lasts.set(subject, seq);
    }
    const sent = new Set(ledger.messages.flatMap((message) => storedAs(message) ?? []));
    const emptied = [...sent].filter((subject) => !lasts.has(subject));
    const seqs = new Map(Array.from(held, ([seq, message]) => [message, seq]));
    for (const [subject, seq] of spread([...lasts], SUBJECTS_MAX))
      await this.#askForHeld(subject, seq, seqs);
    for (const subject of spread(emptied, SUBJECTS_MAX))
      await this.#confirm(subject, await this.#last(subject));
  }

  /** @param removedMs  as it is known after the requests */
  obstacles(removedMs: Checked['removedMs']): Obstacle[] {
    const wrong = this.#misses.filter(({ seq, isGone }) => !isGone || removedMs(seq) === Infinity);
    return proven('misreported', wrong, ({ subject, seq }, amount) => {
      const example = `the first is ${grouped(seq)} on ${subject}`;
      return `it misreads the last message of ${counted(amount, 'subject')}: ${example}`;
    }).map((each) => ({ ...each, parts: ['subjects'] }));
  }

  async #askForHeld(
    subject: string,
    seq: number,
    seqs: ReadonlyMap<Published | null | undefined, number>,
  ): Promise<void> {
    const last = await this.#last(subject);
    if (last === null || last.seq < seq) {
      const own = await this.#at(seq);
      // A leader with other messages is a finding of its own.
      if (own === null || subjectOf(own) === subject)
        this.#misses.push({ subject, seq, isGone: own === null });
      return;
    }
    const message = this.#stream.identify(foundInStore(last));
    const isInPlace = seqs.get(message) === (last.seq === seq ? seq : undefined);
    if (subjectOf(last) !== subject || message === null || !isInPlace)
      this.#misses.push({ subject, seq });
    else if (last.seq > seq) await this.#confirm(subject, last);
  }

  /** A message that the reading did not show may have come since, and then it is found by its sequence too. */
  async #confirm(subject: string, last: StoredMessage | null): Promise<void> {
    if (last === null) return;
    const own = await this.#at(last.seq);
    if (own !== null && subjectOf(own) === subject) return;
    if ((await this.#last(subject))?.seq === last.seq)
      this.#misses.push({ subject, seq: last.seq });
  }

  #last(subject: string): Promise<StoredMessage | null> {
    return withRetries(() => this.#admin.lastMessage(this.#stream.name, subject));
  }

  #at(seq: number): Promise<StoredMessage | null> {
    return withRetries(() => this.#admin.messageAt(this.#stream.name, seq));
  }
}
