/** Finds the answers and reports of a stream that its own messages refute. */
import { maxOf, minOf, sumOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import type { StreamState } from '../core/stream/types.js';
import type { Disturbances } from './disturbances.js';
import type { Published, Refused } from './ledger.js';
import type { Copy } from './losses.js';
import { ANSWER_WITHIN_MS, EXPECTED_REVISION, isInBatch, type Publisher } from './publisher.js';
import type { Sightings } from './sightings.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';
import type { Seen } from './workloads/workload.js';

export function storedRefusals(refused: readonly Refused[], seqOf: Seen['seqOf']): Obstacle[] {
  const stored = refused.flatMap(({ message, response }) => {
    const seq = seqOf(message);
    return seq === null ? [] : { seq, response };
  });
  return proven('misreported', 'refusals', stored, ({ seq, response }, amount) => {
    return `it has stored ${counted(amount, 'message')} that it did not accept, the first as ${grouped(seq)} (${response})`;
  });
}

/**
 * The refused messages that a copy has given out, although no reader of its origin got them.
 *
 * @param seqOf  in the copy
 */
export function copiedRefusals(
  origins: readonly Pick<TestedStream, 'ledger' | 'places'>[],
  seqOf: (message: Published) => number | null,
): Obstacle[] {
  const copied = origins.flatMap(({ ledger, places }) =>
    ledger.messages.filter(
      (each) => each.isRejected === true && places.seqOf(each) === null && seqOf(each) !== null,
    ),
  );
  const isWrite = ({ headers = {} }: Published): boolean => EXPECTED_REVISION in headers;
  const textOf = (first: Published, amount: number): string =>
    `it has copied ${counted(amount, 'message')} that its origin did not accept, the first as ${grouped(seqOf(first)!)}`;
  return [
    ...proven('misreported', 'copied conflicts', copied.filter(isWrite), textOf),
    ...proven(
      'misreported',
      'copied refusals',
      copied.filter((each) => !isWrite(each)),
      textOf,
    ),
  ];
}

/** A client takes the answer "duplicate" for a success, and does not send the message again. */
export function falseDuplicates(refused: readonly Refused[], seqOf: Seen['seqOf']): Obstacle[] {
  const lost = refused.filter(({ message, isOriginal }) => isOriginal && seqOf(message) === null);
  return proven('lost', 'new messages', lost, ({ message }, amount) => {
    const what = `${counted(amount, 'new message')} that it called a duplicate`;
    return `it lacks ${what}, the first on ${message.subject}`;
  });
}

/** Clients reject an acknowledgement without a stream, and count on the flag of a duplicate. */
export function wrongAcknowledgements(
  { namedStreams, unflagged }: Pick<Publisher, 'namedStreams' | 'unflagged'>,
  stream: string,
): Obstacle[] {
  const others = [...namedStreams].filter(([name]) => name !== stream);
  const amount = sumOf(others, ([, count]) => count);
  const text = `it has not named itself in ${counted(amount, 'acknowledgement')}`;
  const misnamed: Obstacle = {
    symptom: 'misreported',
    amount,
    parts: ['names'],
    isFinal: true,
    text,
  };
  return [
    ...(amount === 0 ? [] : [misnamed]),
    ...proven('misreported', 'flags', unflagged, (seq, count) => {
      return `it has acknowledged ${counted(count, 'duplicate')} as new, the first as ${grouped(seq)}`;
    }),
  ];
}

/**
 * The acknowledgements that name a wrong sequence: one below the stream's first, or one above that of
 * a message that the same connection sent later.
 *
 * @param calmMs  since then no fault has held up a message
 */
export function misnumbered(
  messages: readonly Published[],
  firstSeq: number,
  calmMs: number,
): Obstacle[] {
  const early = messages.flatMap(({ seq }) => (seq !== null && seq < firstSeq ? seq : []));
  // A batch gets its sequences with its commit, so only the load counts.
  const seqs = messages.flatMap(({ seq, sentMs, headerBytes }) =>
    sentMs > calmMs && headerBytes === undefined ? (seq ?? []) : [],
  );
  let lowest = Infinity;
  const late = seqs
    .toReversed()
    .filter((seq) => seq > (lowest = Math.min(lowest, seq)))
    .reverse();
  return [
    ...proven('shifted', 'first_seq', early, (seq, amount) => {
      return `it has stored ${counted(amount, 'message')} below its first_seq, the first as ${grouped(seq)}`;
    }),
    ...proven('shifted', 'order', late, (seq, amount) => {
      const what = `${counted(amount, 'message')} behind a later one of the same connection`;
      return `it has stored ${what}, the first as ${grouped(seq)}`;
    }),
  ];
}

/**
 * Finds unacknowledged messages that were stored after much newer ones. In a stream that keeps one message
 * for each subject, they replace newer values.
 *
 * @param found  by one reading, so that no sequence has two messages
 */
export function storedLate(
  messages: readonly Published[],
  found: ReadonlyMap<Published, number>,
  { passedUntilMs }: Pick<Disturbances, 'passedUntilMs'>,
): Obstacle[] {
  // A batch gets its sequences with its commit.
  const placed = messages.flatMap((message) => {
    const seq = message.seq ?? found.get(message);
    return seq === undefined || isInBatch(message) ? [] : { message, seq };
  });
  const late: number[] = [];
  let latestMs = -Infinity;
  for (const { message, seq } of placed.sort((one, other) => one.seq - other.seq)) {
    if (message.seq !== null) latestMs = Math.max(latestMs, message.sentMs);
    else if (latestMs > passedUntilMs(message.sentMs + ANSWER_WITHIN_MS)) late.push(seq);
  }
  return proven('shifted', 'order', late, (seq, amount) => {
    const what = `${counted(amount, 'unacknowledged message')} behind much later ones`;
    return `it has stored ${what}, the first as ${grouped(seq)}`;
  });
}

/** Nothing acknowledges the messages of a stream with sources, so the reports of its replicas have to show their sequences. */
export function startedTooLow(sightings: Sightings, firstSeq: number): Obstacle[] {
  const filled = [...sightings.values()].flat().filter(({ messages }) => messages > 0);
  const first = minOf(filled.map((each) => each.first));
  if (first >= firstSeq) return [];
  const amount = Math.min(firstSeq, maxOf(filled.map(({ last }) => last + 1))) - first;
  const text = `it has stored ${counted(amount, 'message')} below its first_seq, the first as ${grouped(first)}`;
  return [{ symptom: 'shifted', amount, parts: ['first_seq'], isFinal: true, text }];
}

type Report = Pick<StreamState, 'first' | 'last' | 'messages'>;

/** What a server reported just before and after its copy was read. */
export interface Reports {
  readonly before: Report;
  readonly after: Report;
}

export interface ReportedCopy extends Copy, Reports {
  /** Those of the first report. */
  readonly bytes?: number;
  /** The subjects of its delete markers, by sequence. */
  readonly markers?: ReadonlyMap<number, string>;
  /** Of a leader: what clients got as the stream's info. */
  readonly toClients?: Reports & { readonly bytes?: number };
  /** What the server's own report refutes in the info of a stream that changed; null: it could not be compared. */
  readonly infoFlaws?: readonly Obstacle[] | null;
  /** The last sequence of that info, if the servers' own reports refute it. */
  readonly wrongLast?: number;
}

/**
 * @param mayRemove  whether some of its messages can have gone while it was read
 * @param hasMarkers  whether it counts delete markers, which can go at any time
 */
export function miscount(copy: ReportedCopy, mayRemove: boolean, hasMarkers: boolean): Obstacle[] {
  const own = refuted(copy, mayRemove, hasMarkers);
  const { toClients, wrongLast, before } = copy;
  const server = inInfo(copy);
  if (wrongLast !== undefined) {
    const text = `${server} reports ${grouped(wrongLast)} as its last sequence, and is at ${grouped(before.last)}`;
    const amount = Math.abs(wrongLast - before.last);
    return [...own, { symptom: 'misreported', amount, parts: ['last sequence'], text }];
  }
  const told = toClients ? refuted({ ...copy, ...toClients, server }, mayRemove, hasMarkers) : [];
  const isRepeated = ({ parts, amount }: Obstacle): boolean =>
    own.some((each) => each.parts[0] === parts[0] && each.amount === amount);
  const further = (copy.infoFlaws ?? []).filter(({ parts }) =>
    told.every((each) => each.parts[0] !== parts[0]),
  );
  return [...own, ...told.filter((each) => !isRepeated(each)), ...further];
}

/** What a message takes in a store. */
export interface Weights {
  readonly least: (message: Published) => number;
  readonly most: (message: Published) => number;
  /** The most that a delete marker takes. */
  readonly marker: number;
  /** Of any message, also one that is gone or that the server has written. */
  readonly smallest: number;
  readonly largest: number;
}

/** A copy that counts other bytes than it holds reaches `max_bytes` at the wrong time. */
export function misweighed(copy: ReportedCopy, weights: Weights): Obstacle[] {
  const own = wrongBytes(copy, weights);
  if (own.length > 0 || copy.toClients === undefined) return own;
  return wrongBytes({ ...copy, ...copy.toClients, server: inInfo(copy) }, weights);
}

function inInfo({ server }: ReportedCopy): string {
  return `${server}, in the stream's info,`;
}

function wrongBytes(
  { server, held, before, bytes, markers = new Map() }: ReportedCopy,
  { least, most, marker, smallest, largest }: Weights,
): Obstacle[] {
  const messages = [...held.values()].filter((each) => each !== null);
  if (bytes === undefined) return [];
  const unread = before.messages - held.size - markers.size;
  // A count that is too low may leave out any messages, and one that nobody published has any size.
  const low =
    sumOf(messages, least) + markers.size * smallest + unread * (unread < 0 ? largest : smallest);
  const high =
    messages.length < held.size
      ? Infinity
      : sumOf(messages, most) + markers.size * marker + Math.max(0, unread) * largest;
  if (bytes >= low && bytes <= high) return [];
  const holds = bytes < low ? `at least ${grouped(low)}` : `at most ${grouped(high)}`;
  const text = `${server} reports ${counted(bytes, 'byte')}, and holds ${holds}`;
  const amount = Math.max(low - bytes, bytes - high);
  return [{ symptom: 'misreported', amount, parts: ['bytes'], text }];
}

function refuted(
  { server, held: messages, markers, before, after }: ReportedCopy,
  mayRemove: boolean,
  hasMarkers: boolean,
): Obstacle[] {
  const held = new Set([...messages.keys(), ...(markers?.keys() ?? [])]);
  const first = Math.min(minOf(held), before.last + 1);
  const ofFirst: Obstacle[] = [];
  if (first < before.first) {
    const truth = held.has(first) ? `holds ${grouped(first)}` : `is at ${grouped(before.last)}`;
    const text = `${server} reports ${grouped(before.first)} as its first message, and ${truth}`;
    const amount = before.first - first;
    ofFirst.push({ symptom: 'misreported', amount, parts: ['first sequence'], text });
  }
  const stayed = mayRemove ? after.messages - (after.last - before.last) : before.messages;
  if (before.messages >= held.size && (hasMarkers || stayed <= held.size)) return ofFirst;
  const text = `${server} reports ${counted(before.messages, 'message')}, and holds ${grouped(held.size)}`;
  const amount = Math.abs(before.messages - held.size);
  return [...ofFirst, { symptom: 'misreported', amount, parts: ['counts'], text }];
}
