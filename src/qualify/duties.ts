/** The duties of a stream in a run, such as its load and its deliveries, with each attempt and its outcome. */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import { counted } from '../base/text.js';
import { firstSeqOf, FULL_REFUSAL, hasSources, isQueue, limitOf, SIZE_REFUSAL } from './config.js';
import type { Outage, Span } from './disturbances.js';
import { SIZE_MIN, type Published } from './ledger.js';
import { SHORT_LIVED } from './publisher.js';
import { Room } from './room.js';
import { countBelow, windowOf, type Sighting } from './sightings.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import { NOTHING_TO_REMOVE } from './workloads/deletes.js';
import type { Attempt } from './workloads/workload.js';

/** Well beyond the longest ack wait of a run. */
export const DELIVERED_WITHIN_MS = 5_000;
/** A message that stays for this long is in a report of its replica. */
const SEEN_AGE_NS = 2e9;
const WHOLE = 'of its load';
const THROUGH = 'through ';

/** Work that must go on, with the symptom and the text for its stall. */
export interface Duty extends Omit<Obstacle, 'amount'> {
  readonly attempts: readonly Due[];
  /** Whether further attempts are sure to follow, unlike those on a single subject. */
  readonly isSteady?: boolean;
  /** Whether what is due at the end of the load may have to wait until limits are lifted. */
  readonly endsWithLoad?: boolean;
  /** Whether its attempts compete, so that some rightly fail with a conflict. */
  readonly competes?: boolean;
  /** Whether it may fail while any server is away. */
  readonly needsAllServers?: boolean;
}

export interface Due extends Attempt {
  /** Of a message that waits: whether it is known to stay due, also without a further attempt. */
  readonly staysDue?: boolean;
  /** Of such a message, in this stream; null: unknown. */
  readonly seq?: number | null;
  /** Of such a message: until when it has waited, whatever progress others have made; undefined: not known. */
  readonly doneMs?: number | undefined;
  /** Of a message of the load: when it was acknowledged, if it was. */
  readonly answeredMs?: number;
  /** Of a message of the load: whether it was refused as too large, or for a full stream. */
  readonly isOverLimit?: boolean;
}

/** The earliest time at which a sequence can be gone. */
export type RemovedMs = (seq: number) => number;

export interface Duties {
  readonly load: readonly Duty[];
  /** The same, and its share through each server. */
  loadByServer(): Duty[];
  /** The load that owes nothing to the servers which are away, and its share through each other one. */
  loadIn(outage: Outage): Duty[];
  readonly copying: readonly Duty[];
  /** The same, but only a message that was seen there is progress. A reader can stall by itself, so this proves no stall. */
  seenCopying(): Duty[];
  readonly workloads: readonly Duty[];
  readonly updates: readonly Duty[];
  /**
   * @param leadMs  for a copy that was stuck, whose consumers owe nothing while they wait for it:
   *   a message is due this long before the copy reported it. Null: it is due once it is sent.
   */
  consumers(leadMs: number | null): Duty[];
  /** Whether a copy lacked at this time what was due. With sources, only the count shows that. */
  wasBehindAt(atMs: number): boolean;
  /** Whether it lacks messages of this span at its end, also those that its origin can have removed first. */
  readonly mayLagAfter: (span: Span) => boolean;
}

export function dutiesOf(stream: TestedStream, removedMs: RemovedMs): Duties {
  const inputs = stream.origin === null ? [stream] : stream.origins;
  const isSelected = (message: Published): boolean => stream.subjectOf(message) !== null;
  const fitting = inputs.flatMap((each) => new Room(each).fitting).filter(isSelected);
  const stored = fitting.filter(({ seq }) => seq !== null);
  const own = new Room(stream);
  const updates = updatesOf(stream);
  if (stream.origin === null) {
    const answered = own.rightlyRefused;
    return {
      load: loadOf(stream, fitting, answered),
      loadByServer: () => loadOf(stream, fitting, answered, true),
      loadIn: ({ servers, untilMs }) => {
        const sent = fitting.filter(
          ({ through = '', acknowledgedMs = 0 }) =>
            !servers.includes(through) && acknowledgedMs <= untilMs,
        );
        return loadOf(stream, sent, answered, true);
      },
      copying: [],
      seenCopying: () => [],
      workloads: workloadsOf(stream, own),
      updates,
      consumers: () => consumersOf(stream, stored, removedMs),
      wasBehindAt: () => false,
      mayLagAfter: () => false,
    };
  }
  // A copy does not get past a message that it refuses, and its consumers wait with it.
  const selected = inputs.flatMap(({ ledger }) => ledger.messages).filter(isSelected);
  const blockedMs = Math.min(own.fullFromMs, own.tooLargeFromMs(selected));
  const due = stored.filter(({ sentMs }) => sentMs < blockedMs);
  const isKept = !inputs.some(({ mayLackMessages }) => mayLackMessages);
  const endsWithLoad = !isKept || blockedMs !== Infinity;
  const advances = advancesIn(stream);
  const lasts = advances.map(({ last }) => last);
  const heldMs = (seq: number): number | undefined => advances[countBelow(lasts, seq)]?.atMs;
  const inOrder = due.toSorted((one, other) => one.sentMs - other.sentMs);
  // A stream with sources has its own sequences, so only the count shows how far it has come. What it never got may lie anywhere.
  const firstSeq = firstSeqOf(stream.config);
  const missed = isKept ? 0 : Math.max(0, due.length - ((lasts.at(-1) ?? 0) - firstSeq + 1));
  const copiedMs = ({ seq }: Published, at: number): number | undefined => {
    const own = hasSources(stream.config) ? firstSeq + at - missed : seq!;
    const atMs = own < firstSeq ? undefined : heldMs(own);
    return atMs && Math.min(atMs, blockedMs);
  };
  const copying: Duty = {
    symptom: 'stuck',
    parts: ['pauses'],
    text: 'it copied nothing',
    attempts: owed(inOrder, [...advances.map(({ atMs }) => atMs), blockedMs], (message, at) => ({
      staysDue: isKept,
      doneMs: copiedMs(message, at),
    })),
    isSteady: due.length > 0,
    endsWithLoad,
  };
  const seenCopying = (): Duty[] => {
    if ((isKept && !stream.mayLackMessages) || !stream.watch.isTailed) return [];
    const held = [...stream.watch.held].sort((one, other) => one - other);
    const heldUpTo = (last = 0): number => countBelow(held, last + 1);
    const seen = advances.filter(({ last }, at) => heldUpTo(last) > heldUpTo(lasts[at - 1]));
    const progressMs = [...seen.map(({ atMs }) => atMs), blockedMs];
    return [{ ...copying, attempts: owed(due, progressMs, () => ({ staysDue: false })) }];
  };
  const consumers = (leadMs: number | null): Duty[] => {
    const dueMs = (seq = Infinity): number =>
      leadMs === null ? 0 : (heldMs(seq) ?? Infinity) - leadMs;
    const all = consumersOf(stream, due, removedMs, [blockedMs], dueMs);
    return all.map((duty) => ({ ...duty, endsWithLoad }));
  };
  const reachedAt = (atMs: number): number =>
    advances.findLast((each) => each.atMs <= atMs)?.last ?? firstSeqOf(stream.config) - 1;
  const mayLagAfter = ({ fromMs, untilMs }: Span): boolean => {
    const dueMs = untilMs - DELIVERED_WITHIN_MS;
    const seqs = due.flatMap(({ sentMs, seq }) => (sentMs >= fromMs && sentMs < dueMs ? seq! : []));
    const last = hasSources(stream.config) ? reachedAt(fromMs) + seqs.length : maxOf(seqs);
    return seqs.length > 0 && reachedAt(untilMs) < last;
  };
  const wasBehindAt = (untilMs: number): boolean =>
    isKept && mayLagAfter({ fromMs: -Infinity, untilMs });
  const noClients = { load: [], loadByServer: () => [], loadIn: () => [], workloads: [] };
  return {
    ...noClients,
    copying: [copying],
    seenCopying,
    updates,
    consumers,
    wasBehindAt,
    mayLagAfter,
  };
}

/** The whole load, and each of its subjects and sizes. A full stream answers with a refusal. */
function loadOf(
  { publisher }: TestedStream,
  fitting: readonly Published[],
  answered: ReadonlySet<Published>,
  isByServer = false,
): Duty[] {
  const sizes = new Set(publisher.acceptedSizes);
  const overLimit = new Set(
    publisher.refused.flatMap(({ message, response }) =>
      FULL_REFUSAL.test(response) || SIZE_REFUSAL.test(response) ? message : [],
    ),
  );
  const parts = new Map<string, Due[]>();
  const known = new Set<string>();
  const steady = new Set([WHOLE, ...Array.from(sizes, ofSize)]);
  for (const message of fitting) {
    const { subject, size, sentMs, seq, headerBytes, through } = message;
    const hasFailed = seq === null && !answered.has(message);
    if (headerBytes !== undefined) continue;
    // After the load, small messages ask whether it takes any.
    const ofOthers = size === SIZE_MIN && hasFailed ? [WHOLE] : [];
    const own = [WHOLE, `on ${subject}`, ofSize(size)];
    if (!known.has(subject)) own.push('on a new subject');
    if (isByServer && through !== undefined) own.push(`${THROUGH}${through}`);
    known.add(subject);
    const answeredMs = message.acknowledgedMs ?? sentMs;
    const attempt = { atMs: sentMs, answeredMs, hasFailed, isOverLimit: overLimit.has(message) };
    for (const part of sizes.has(size) ? own : ofOthers)
      getOrInsert(parts, part, () => []).push(attempt);
  }
  // No later message would end the failures on a subject that falls idle.
  return [...parts]
    .filter(([part, { length }]) => steady.has(part) || length > SHORT_LIVED.places.length)
    .map(([part, attempts]) => {
      // A comparison must not tell two runs apart by the server that happened to be left.
      const kind = part.startsWith(THROUGH) ? `${THROUGH}one server` : part;
      return {
        symptom: 'unavailable',
        parts: ['pauses', `pauses ${kind}`],
        text: `it took no message ${part}`,
        attempts,
        isSteady: steady.has(part),
      };
    });
}

function ofSize(size: number): string {
  return `of ${counted(size, 'byte')}`;
}

/** `lifecycle` publishes nothing, so no limit refuses it. */
function workloadsOf({ steps }: TestedStream, room: Room): Duty[] {
  const { fitsWorkloads, fullFromMs } = room;
  const isAnswered = ({ atMs, failure = '' }: Attempt): boolean => {
    const lacksRoom = FULL_REFUSAL.test(failure) || failure === NOTHING_TO_REMOVE;
    return fitsWorkloads(atMs)
      ? lacksRoom && atMs >= fullFromMs
      : lacksRoom || SIZE_REFUSAL.test(failure);
  };
  return [...steps].map(([name, own]) => {
    const attempts = own.map((each) =>
      name !== 'lifecycle' && isAnswered(each) ? { ...each, hasFailed: false } : each,
    );
    const parts = [`pauses of ${name}`];
    return {
      symptom: 'unavailable',
      parts,
      text: `${name} failed`,
      attempts,
      isSteady: true,
      competes: name === 'compareAndSet',
      needsAllServers: name === 'lifecycle',
    };
  });
}

/** A restart can give a replica the update that it has ignored. */
function updatesOf({ revisions, updates }: TestedStream): Duty[] {
  const lags = [...revisions.lags].map(([server, attempts]): Duty => {
    const text = `its copy on ${server} lacked a confirmed update`;
    return { symptom: 'outdated', parts: ['pauses'], text, attempts };
  });
  // The servers may be right to refuse an update that they never take.
  const attempts = [...updates.values()].filter((own) => own.at(-1)?.hasFailed === false).flat();
  const parts = ['pauses of updates'];
  return [...lags, { symptom: 'unavailable', parts, text: 'it took no update', attempts }];
}

/**
 * @param endsMs  from then on no message is due that was sent before
 * @param heldMs  before then a sequence is not due. Undefined: the consumer has not delivered the message.
 */
function consumersOf(
  { consumers, config }: TestedStream,
  due: readonly Published[],
  removedMs: RemovedMs,
  endsMs: readonly number[] = [],
  heldMs: (seq: number | undefined) => number = () => 0,
): Duty[] {
  const keepsSequences = !hasSources(config);
  return consumers.flatMap((consumer): Duty[] => {
    const { name, settings, worker } = consumer;
    const { firstsMs, seqs, acks } = worker.deliveries;
    const about = { consumer: name, parts: ['pauses'] };
    const own = due.filter(settings.selects);
    return [
      {
        ...about,
        symptom: 'undelivered',
        text: `its consumer ${name} delivered nothing new`,
        isSteady: own.length > 0,
        attempts: owed(own, [...firstsMs.values(), ...endsMs], (message) => {
          const deliveredMs = firstsMs.get(message);
          return {
            atMs: Math.max(message.sentMs, heldMs(seqs.get(message))),
            staysDue: seqs.has(message),
            doneMs: deliveredMs && minOf([deliveredMs, ...endsMs]),
          };
        }).map((each) => (keepsSequences ? each : { ...each, seq: null })),
      },
      ...Object.entries(worker.redeliveries).map(([cause, attempts]): Duty => ({
        ...about,
        symptom: 'undelivered',
        parts: [`pauses after ${cause}`],
        text: `its consumer ${name} delivered nothing again after ${cause}`,
        attempts: owedAgain(attempts, removedMs),
      })),
      {
        ...about,
        symptom: 'unavailable',
        text: `its consumer ${name} confirmed no acknowledgement`,
        attempts: acks,
      },
    ];
  });
}

/** Each message counts as a failure until there is progress. */
function owed(
  messages: readonly Published[],
  progressMs: readonly number[],
  factsOf: (message: Published, at: number) => Partial<Due>,
): Due[] {
  return [
    ...messages.map((each, at) => ({
      atMs: each.sentMs,
      hasFailed: true,
      seq: each.seq,
      ...factsOf(each, at),
    })),
    ...progressMs.map((atMs) => ({ atMs, hasFailed: false })),
  ];
}

/** A message that came again in the end was due all the time. Any other may have been removed or used up. */
function owedAgain(
  attempts: readonly (Attempt & { readonly seq: number })[],
  removedMs: RemovedMs,
): Due[] {
  // Their order decides, because a message can come again within the millisecond of its nak.
  const cameAt = new Map(attempts.flatMap((each, at) => (each.hasFailed ? [] : [[each.seq, at]])));
  return attempts.flatMap(({ seq, atMs, hasFailed }, at) => {
    const staysDue = (cameAt.get(seq) ?? 0) > at;
    const counts = !hasFailed || staysDue || removedMs(seq) > atMs + DELIVERED_WITHIN_MS;
    return counts ? { atMs, hasFailed, staysDue, seq } : [];
  });
}

/** When any copy was first seen with a later message that is no delete marker. A skip raises the last sequence too. */
function advancesIn(stream: TestedStream): Pick<Sighting, 'last' | 'atMs'>[] {
  const { watch, markers, revisions } = stream;
  const mayLookEmpty = revisions.configs.some(
    (config) => isQueue(config) || limitOf(config, 'max_age') < SEEN_AGE_NS,
  );
  const all = [...watch.sightings.values()]
    .flat()
    .filter(({ messages }) => mayLookEmpty || messages > 0)
    .sort((one, other) => one.atMs - other.atMs);
  const seqs = [...markers.keys()].sort((one, other) => one - other);
  const advances = [];
  let furthest = 0;
  for (const { last, atMs } of all) {
    const { from, to } = windowOf(seqs, { first: furthest + 1, last });
    if (last - furthest > to - from) advances.push({ last, atMs });
    furthest = Math.max(furthest, last);
  }
  return advances;
}
