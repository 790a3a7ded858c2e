/**
 * Waits until a stream has caught up with each of its sources, which a new message of each shows. A
 * further one is published only if the awaited one can have been removed.
 */
import { sumOf } from '../base/collections.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import type { Published } from './ledger.js';
import type { Copy } from './losses.js';
import type { TestedStream } from './stream.js';

/** A message that its source has held for this long was not just late. */
const LATE_MS = 1_000;

export class Arrivals {
  /** The last sequence of the stream that was read. */
  end = 0;
  /** How many of the messages that were read are older than this wait. */
  backlog = 0;
  readonly #beganMs = Date.now();
  readonly #stream: TestedStream;
  readonly #admin: JetStreamAdmin;
  /** By source of which none has arrived: the awaited messages, the newest last. */
  readonly #awaited: Map<TestedStream, Published[]>;
  readonly #read = new Set<Published | null>();

  constructor(stream: TestedStream, admin: JetStreamAdmin) {
    this.#stream = stream;
    this.#admin = admin;
    this.#awaited = new Map(stream.origins.map((origin) => [origin, []]));
  }

  get missing(): string[] {
    return [...this.#awaited.keys()].map(({ name }) => name);
  }

  /** How many stored messages of the missing sources come after the last one that was read. */
  get lacking(): number {
    const counts = [...this.#awaited.keys()].map(({ ledger }) => {
      const due = ledger.messages.filter(
        (each) => each.seq !== null && this.#stream.subjectOf(each) !== null,
      );
      return due.length - 1 - due.findLastIndex((each) => this.#read.has(each));
    });
    return sumOf(counts, (count) => count);
  }

  /**
   * @param held  the stream's messages after `end`, up to `last`
   * @param markers  how many delete markers it has there
   */
  async note(held: Copy['held'], last: number, markers = 0): Promise<void> {
    const hasHoles = held.size + markers < last - this.end;
    const arrived = new Set(held.values());
    for (const each of arrived) this.#read.add(each);
    this.end = last;
    this.backlog += [...arrived].filter((each) => (each?.sentMs ?? 0) < this.#beganMs).length;
    const renewals = [...this.#awaited].map(async ([origin, awaited]) => {
      if (awaited.some((message) => arrived.has(message))) return void this.#awaited.delete(origin);
      if (!hasHoles && (await holds(origin, awaited.at(-1), this.#admin))) return;
      if (!hasHoles && isLate(awaited.at(-1))) awaited.length = 0;
      const { publisher } = origin;
      if (!(await publisher.mark())) return;
      const newest = publisher.markers.findLast((each) => this.#stream.subjectOf(each) !== null);
      if (newest !== undefined) awaited.push(newest);
    });
    await Promise.all(renewals);
  }
}

/** Whether an origin still gives out a message. */
export async function holds(
  { name }: TestedStream,
  message: Published | undefined,
  admin: JetStreamAdmin,
): Promise<boolean> {
  if (message === undefined) return false;
  return (await admin.messageAt(name, message.seq!).catch(() => null)) !== null;
}

export function isLate(message: Published | undefined): boolean {
  return Date.now() - (message?.sentMs ?? 0) > LATE_MS;
}
