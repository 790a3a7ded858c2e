/** Asks a stream for single messages, by subject as a KV bucket is read, and by sequence. Its index can differ from its store. */
import { countsBy, spread } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import type { StoredMessage } from '../core/stream/types.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { subjectOf } from '../nats/jetstream/batches.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { Checked } from './check.js';
import { hasSources } from './config.js';
import { foundInStore } from './ledger.js';
import type { Copy } from './losses.js';
import type { ReportedCopy } from './misreports.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

/** Of each of these: the subjects with several messages, those with one, and those that it has emptied. */
const SUBJECTS_MAX = 100;
/** Of the messages that it holds, and again of those that it has removed. */
const SEQUENCES_MAX = 20;

type Admin = Pick<JetStreamAdmin, 'lastMessage' | 'messageAt'>;
type Stream = Pick<TestedStream, 'name' | 'config' | 'ledger' | 'sent' | 'subjectOf' | 'identify'>;

/** A read that the store refutes. */
interface Miss {
  readonly subject: string;
  readonly seq: number;
  /** `wrong`: no such message was stored. `gone`: it is not found by its sequence either, which a removal can explain. */
  readonly kind: 'wrong' | 'stale' | 'gone';
}

export class Lookups {
  readonly #admin: Admin;
  readonly #stream: Stream;
  readonly #misses: Miss[] = [];
  /** The sequences of held messages that a get has denied. */
  readonly #denied: number[] = [];
  /** The sequences for which a get has given another message. */
  readonly #swapped: number[] = [];
  /** The sequences that the reading lacked, and that a get has found. */
  readonly #revived: number[] = [];

  constructor(admin: Admin, stream: Stream) {
    this.#admin = admin;
    this.#stream = stream;
  }

  /** Errors: timeout, originRefused. @param copy  what its leader has just given back, up to the sequence `end` */
  async ask(copy: Pick<ReportedCopy, 'held' | 'markers'>, end: number): Promise<void> {
    await this.#askBySubject(copy, end);
    for (const [seq, message] of spread([...copy.held], SEQUENCES_MAX)) {
      const stored = await this.#at(seq);
      if (stored === null) this.#denied.push(seq);
      else if (stored.seq !== seq || this.#stream.identify(foundInStore(stored)) !== message)
        this.#swapped.push(seq);
    }
    const gaps = [...copy.held.keys(), end + 1].map((seq) => seq - 1);
    const absent = [...new Set([...gaps, ...this.#stream.ledger.acknowledged])]
      .filter(
        (seq) => seq > 0 && seq <= end && !copy.held.has(seq) && copy.markers?.has(seq) !== true,
      )
      .sort((one, other) => one - other);
    for (const seq of spread(absent, SEQUENCES_MAX)) {
      const stored = await this.#at(seq);
      if (stored === null) continue;
      const message = this.#stream.identify(foundInStore(stored));
      (stored.seq === seq && this.#mayBeAt(seq, message) ? this.#revived : this.#swapped).push(seq);
    }
  }

  #mayBeAt(seq: number, message: ReturnType<Stream['identify']>): boolean {
    return message !== null && (hasSources(this.#stream.config) || (message?.seq ?? seq) === seq);
  }

  async #askBySubject(
    { held, markers = new Map() }: Pick<ReportedCopy, 'held' | 'markers'>,
    end: number,
  ): Promise<void> {
    const { subjectOf: storedAs } = this.#stream;
    const lasts = new Map<string, number>();
    for (const [seq, message] of held) {
      const subject = message && storedAs(message);
      if (subject !== null) lasts.set(subject, seq);
    }
    for (const [seq, subject] of markers)
      lasts.set(subject, Math.max(seq, lasts.get(subject) ?? 0));
    const sent = countsBy(this.#stream.sent, storedAs);
    const isBusy = (subject: string): boolean => (sent.get(subject) ?? 0) > 1;
    const groups = [
      [...lasts.keys()].filter(isBusy),
      [...lasts.keys()].filter((subject) => !isBusy(subject)),
      [...sent.keys()].filter((subject) => subject !== null).filter((each) => !lasts.has(each)),
    ];
    for (const subject of groups.flatMap((all) => spread(all, SUBJECTS_MAX))) {
      const [seq = 0, last] = [lasts.get(subject), await this.#last(subject)];
      const isEarlier = last !== null && last.seq < seq && this.#isOf(subject, last);
      const isRevived = isEarlier && !held.has(last.seq) && !markers.has(last.seq);
      const found =
        last === null || isEarlier
          ? await this.#missing(seq)
          : await this.#judge(subject, last, held, end);
      const kind = isRevived ? 'stale' : found;
      // A marker expires by itself.
      if (kind === null || (kind === 'gone' && markers.has(seq))) continue;
      this.#misses.push({ subject, seq: Math.max(seq, last?.seq ?? 0), kind });
    }
  }

  /**
   * @param removedMs  as it is known after the requests
   * @param isLeaders  whether the reading is of the replica that has answered. Another one may remove a message sooner.
   */
  obstacles(removedMs: Checked['removedMs'], isLeaders = true): Obstacle[] {
    const wrong = this.#misses.filter(({ kind }) => kind === 'wrong');
    const stale = this.#misses.filter(
      ({ seq, kind }) => kind === 'stale' || (kind === 'gone' && removedMs(seq) === Infinity),
    );
    const denied = this.#denied.filter((seq) => removedMs(seq) === Infinity);
    const textOf =
      (what: string) =>
      ({ subject, seq }: Miss, amount: number): string =>
        `${what} of ${counted(amount, 'subject')}: the first is ${grouped(seq)} on ${subject}`;
    return [
      ...proven(
        'changed',
        'subjects',
        wrong,
        textOf('it gives a message that it never stored as the last'),
      ),
      ...proven('misreported', 'subjects', stale, textOf('it misreads the last message')),
      ...proven('changed', 'gets', this.#swapped, (seq, amount) => {
        return `it answers ${counted(amount, 'get')} with another message, the first is for ${grouped(seq)}`;
      }),
      ...proven(
        'misreported',
        'gets of removed messages',
        isLeaders ? this.#revived : [],
        (seq, amount) => {
          return `a get finds ${counted(amount, 'message')} that it does not hold, the first is ${grouped(seq)}`;
        },
      ),
      ...proven('misreported', 'gets', denied, (seq, amount) => {
        return `a get does not find ${counted(amount, 'message')} that it holds, the first is ${grouped(seq)}`;
      }),
    ];
  }

  #isOf(subject: string, last: StoredMessage): boolean {
    return this.#stream.identify(foundInStore(last)) !== null && subjectOf(last) === subject;
  }

  /** @param seq  of the message that the read should have given; 0: none */
  async #missing(seq: number): Promise<Miss['kind'] | null> {
    if (seq === 0) return null;
    return (await this.#at(seq)) === null ? 'gone' : 'stale';
  }

  async #judge(
    subject: string,
    last: StoredMessage,
    held: Copy['held'],
    end: number,
  ): Promise<Miss['kind'] | null> {
    const { seq } = last;
    const message = this.#stream.identify(foundInStore(last));
    // The check of the copies judges what the reading has shown.
    if (held.has(seq) && held.get(seq) === message && subjectOf(last) === subject) return null;
    if (!this.#mayBeAt(seq, message) || subjectOf(last) !== subject || held.has(seq))
      return 'wrong';
    if (seq <= end && message !== undefined) return 'stale';
    // A marker, or a message that has come since, is found by its sequence too, or has gone again.
    const own = await this.#at(seq);
    if (own !== null && subjectOf(own) === subject) return null;
    return (await this.#last(subject))?.seq === seq ? 'stale' : null;
  }

  #last(subject: string): Promise<StoredMessage | null> {
    return withRetries(() => this.#admin.lastMessage(this.#stream.name, subject));
  }

  #at(seq: number): Promise<StoredMessage | null> {
    return withRetries(() => this.#admin.messageAt(this.#stream.name, seq));
  }
}
