/** Finds the messages that a stream gives back with other content or another time than it took. */
import { isDeepStrictEqual } from 'node:util';
import { getOrInsert, sumOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { ttlMs } from '../verify/retention.js';
import type { Disturbances } from './disturbances.js';
import { sentHeadersOf, TTL_HEADER, type Found, type Published } from './ledger.js';
import { CLOCK_SLACK_MS } from './limits.js';
import { proven, type Obstacle } from './symptoms.js';

const NS_PER_MS = 1_000_000n;
/** Servers add, rewrite or remove their own headers, except for these. */
const OF_SERVERS = /^Nats-(?!Msg-Id$|Rollup$|TTL$|Marker-Reason$)/;

/** The sequence under which a message was read, and the replicas that are known to have altered it. */
interface Altered {
  readonly seq: number;
  readonly servers: Set<string>;
}

export class Alterations {
  readonly #altered = {
    headers: new Map<Published, Altered>(),
    timestamps: new Map<Published, Altered>(),
  };
  /** The sequences at which it gave back a payload or a subject that nobody published. */
  readonly #unpublished = new Set<number>();
  readonly #keepsOriginals: boolean;
  readonly #faults: Pick<Disturbances, 'overMs'>;
  readonly #origin: Alterations | null;
  readonly #markerLivesMs: () => readonly number[];
  /** Each message as it was first read. With sources: each sequence, after the faults. */
  readonly #firsts = new Map<Published | number, Pick<Found, 'seq' | 'timestamp'>>();

  /**
   * @param keepsOriginals  false: it has sources, and gives their messages new sequences and times
   * @param origin  of a mirror. Its times are the right ones, whichever stream is read first.
   * @param markerLivesMs  a server raises a shorter time to live to one of these
   */
  constructor(
    keepsOriginals: boolean,
    faults: Pick<Disturbances, 'overMs'>,
    origin: Alterations | null = null,
    markerLivesMs: () => readonly number[] = () => [],
  ) {
    this.#markerLivesMs = markerLivesMs;
    this.#origin = keepsOriginals ? origin : null;
    this.#faults = faults;
    this.#keepsOriginals = keepsOriginals;
  }

  /** Each replica counts toward the amount. */
  get obstacles(): Obstacle[] {
    const timestamps = new Map([...this.#unlikeOrigin(), ...this.#altered.timestamps]);
    return Object.entries({ ...this.#altered, timestamps }).flatMap(([part, all]) =>
      proven('changed', part, [...all.values()], ({ seq }, amount) => {
        const what = `${counted(amount, 'message')} with other ${part}`;
        return `it gave back ${what}, the first is ${grouped(seq)}`;
      }).map((each) => ({
        ...each,
        amount: sumOf([...all.values()], ({ servers }) => servers.size || 1),
      })),
    );
  }

  /** A later read may be right, and the message may be gone by the reading. */
  get unpublished(): Obstacle[] {
    return proven('changed', 'messages', [...this.#unpublished], (seq, amount) => {
      const what = `${counted(amount, 'message')} that nobody published`;
      return `it gave back ${what}, the first is ${grouped(seq)}`;
    });
  }

  noteUnpublished({ seq }: Found): void {
    this.#unpublished.add(seq);
  }

  /** Call it whenever a replica or a consumer gives back a message. */
  note(message: Published, { seq, timestamp, headers, server }: Found): void {
    // Under another sequence it is shifted or duplicated.
    if (this.#keepsOriginals && seq !== (message.seq ?? seq)) return;
    const addTo = (all: Map<Published, Altered>): void => {
      const { servers } = getOrInsert(all, message, () => ({ seq, servers: new Set<string>() }));
      if (server !== undefined) servers.add(server);
    };
    const storedMs = Number(timestamp / NS_PER_MS);
    const latestMs = (this.#keepsOriginals ? message.acknowledgedMs : null) ?? Date.now();
    const isInTime =
      storedMs >= message.sentMs - CLOCK_SLACK_MS && storedMs <= latestMs + CLOCK_SLACK_MS;
    if (!isInTime || this.#firstTimestamp(message, seq, timestamp) !== timestamp)
      addTo(this.#altered.timestamps);
    const sent = Object.entries(sentHeadersOf(message));
    const read = headers.map(([name, value]): [string, string] => [
      name,
      name === TTL_HEADER ? this.#ttlAsSent(value, message) : value,
    ]);
    if (!isDeepStrictEqual(linesOf(read), linesOf(sent))) addTo(this.#altered.headers);
  }

  /** The text that was sent, if a server may store this one for it. */
  #ttlAsSent(read: string, { headers }: Published): string {
    const sent = headers?.[TTL_HEADER] ?? read;
    const [readMs, sentMs] = [ttlMs(read) ?? 0, ttlMs(sent) ?? 0];
    const allowed = [0, ...this.#markerLivesMs()].map((ms) => Math.max(ms, sentMs));
    return allowed.includes(readMs) && readMs > 0 ? sent : read;
  }

  #firstTimestamp(message: Published, seq: number, timestamp: bigint): bigint {
    // After a crash it may fetch a message from its source again.
    if (!this.#keepsOriginals && this.#faults.overMs === 0) return timestamp;
    const own = getOrInsert(this.#firsts, this.#keepsOriginals ? message : seq, () => ({
      seq,
      timestamp,
    }));
    return this.#originalOf(message) ?? own.timestamp;
  }

  #originalOf(message: Published | number): bigint | undefined {
    return this.#origin === null ? undefined : this.#origin.#firsts.get(message)?.timestamp;
  }

  /** A mirror may give back a message before its origin does, and remove it before the next read. */
  #unlikeOrigin(): [Published | number, Altered][] {
    return [...this.#firsts]
      .filter(([message, { timestamp }]) => timestamp !== (this.#originalOf(message) ?? timestamp))
      .map(([message, { seq }]) => [message, { seq, servers: new Set() }]);
  }
}

/** Of whole seconds, with or without their unit. 0: it is another text. */
function linesOf(headers: Found['headers']): string[] {
  return headers
    .flatMap(([name, value]) => (OF_SERVERS.test(name) ? [] : `${name}: ${value}`))
    .sort();
}
