/** Finds the damage that shows after the last reading of a stream, while a run checks other streams. */
import { maxOf, minOf } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { counted, grouped, listed } from '../base/text.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import type { Checked } from './check.js';
import { unnamedLosses } from './differences.js';
import { hasSources, isQueue, limitOf } from './config.js';
import type { Disturbances } from './disturbances.js';
import type { Copy } from './losses.js';
import { seenIn } from './reading.js';
import type { Recovery } from './recovery.js';
import type { Sightings } from './sightings.js';
import { CONFIRM_AFTER_MS, type JudgeOptions, type Reading } from './stream-copies.js';
import { symptomOf, undecided, type Reason } from './stream-result.js';
import type { TestedStream } from './stream.js';
import type { Seen } from './workloads/workload.js';
import { behindBy, proven, type Obstacle } from './symptoms.js';
import { UNCONFIRMED } from './untested.js';

/** A single report may come from a store that is being rebuilt. */
const REPORTS = 2;

export class LastLook {
  readonly #stream: TestedStream;
  readonly #recovery: Recovery;
  readonly #options: JudgeOptions;

  constructor(stream: TestedStream, recovery: Recovery, options: JudgeOptions) {
    this.#stream = stream;
    this.#recovery = recovery;
    this.#options = options;
  }

  /** Errors: interrupted. */
  async since({ check, copies, endMs }: Reading): Promise<Reason[]> {
    const { signal, disturbances } = this.#options;
    const read = seenIn(copies, check(), this.#stream);
    const isSuspect = (await this.#changes(read)).length > 0;
    const changes =
      isSuspect && (await passes(CONFIRM_AFTER_MS, signal)) ? await this.#changes(read) : [];
    refuseIfEnded(signal);
    if (isSuspect && changes.length === 0) this.#stream.untested.push(UNCONFIRMED);
    const checked = check();
    const seen = seenIn(copies, checked, this.#stream);
    const { replicas } = this.#recovery;
    const { overwritten } = replicas;
    const found = [
      ...this.#losses(endMs, copies, checked),
      ...setBacks(endMs, replicas.servers ?? [], this.#stream.watch.sightings),
      ...beyondLedger(this.#stream, replicas.servers ?? [], disturbances),
      ...goneAfterReading(this.#stream, copies, disturbances),
      ...this.#stream.consumers.flatMap((each) => (seen ? each.checks.wrongDeliveries(seen) : [])),
      ...this.#stream.alterations.obstacles,
      ...this.#stream.watch.order.obstacles(
        seen?.held.keys() ?? [],
        disturbances,
        checked.removedMs,
      ),
      ...(overwritten === null ? [] : [overwritten]),
    ];
    return [...changes, ...found.map(symptomOf)];
  }

  #losses(readMs: number, copies: readonly Copy[], { removedMs }: Checked): Obstacle[] {
    const { config, mayHoldMarkers, mayLackMessages, watch } = this.#stream;
    // A marker can remove the messages of its subject.
    if ((mayHoldMarkers && mayLackMessages) || copies.length === 0) return [];
    // The followers of a queue were not read, and have to keep what their leader has to.
    const all = isQueue(config)
      ? (this.#recovery.replicas.servers ?? []).map((server) => ({ ...copies[0]!, server }))
      : copies;
    const later = all.map((copy) => this.#withLater(copy, readMs));
    return lossesSince(
      readMs,
      later,
      watch.sightings,
      this.#keepsCount(copies) ? () => Infinity : removedMs,
    );
  }

  /** Adds what it has acknowledged since, and this copy has come to. */
  #withLater(copy: Copy, readMs: number): Copy {
    const { origin, ledger, watch } = this.#stream;
    const reports = (watch.sightings.get(copy.server) ?? []).slice(-REPORTS);
    const last = minOf(reports.map((each) => each.last));
    const later = (origin === null ? ledger.messages : []).flatMap((each) =>
      each.seq !== null && each.sentMs > readMs && each.seq <= last
        ? [[each.seq, each] as const]
        : [],
    );
    return { ...copy, held: new Map([...copy.held, ...later]) };
  }

  /** In a stream with sources, only time removes a message, or a new one. With `max_bytes` that can remove several. */
  #keepsCount(copies: readonly Copy[]): boolean {
    const { name, config, mayHaveAged } = this.#stream;
    const { last } = this.#options.monitor.furthest(name);
    const isStill = copies.every(({ held }) => held.has(last));
    const lacks = (key: string): boolean => limitOf(config, key) === Infinity;
    return (
      hasSources(config) && (!mayHaveAged || lacks('max_age')) && (isStill || lacks('max_bytes'))
    );
  }

  /** Finds missing replicas and consumers, and changed settings. If a server is silent, the runner reports that. */
  async #changes(seen: Seen | null): Promise<Reason[]> {
    const { monitor } = this.#options;
    const { name, consumers, workloads } = this.#stream;
    if (!monitor.answersEverywhere) return [];
    const { outdated, servers: all } = this.#recovery.replicas;
    const servers = all ?? [];
    const lacking = servers.filter((server) => !monitor.copiesOf(name).has(server));
    if (lacking.length > 0) return absenceOf('it', servers, lacking).map(symptomOf);
    const ofConsumers = consumers.map(async (consumer) => {
      const found = absenceOf(
        `its consumer ${consumer.name}`,
        servers,
        await consumer.checks.absentFrom(),
      );
      return found.map((each) => ({ ...each, consumer: consumer.name }));
    });
    const ofLifecycle = async (): Promise<Obstacle[]> => {
      const found = (seen && (await workloads.get('lifecycle')?.audit(seen))) ?? [];
      return found.map((each) => ({ ...each, workload: 'lifecycle' }));
    };
    const looks = await Promise.allSettled([...ofConsumers, ofLifecycle()]);
    const found = looks.flatMap((look) => (look.status === 'fulfilled' ? look.value : []));
    const failed = looks.find((look) => look.status === 'rejected');
    return [
      ...[...(outdated === null ? [] : [outdated]), ...found].map(symptomOf),
      ...(failed ? [undecided(`after it was read, ${toErrorData(failed.reason).message}`)] : []),
    ];
  }
}

/** The replicas whose last sequence has fallen since the reading. */
export function setBacks(
  readMs: number,
  servers: readonly string[],
  sightings: Sightings,
): Obstacle[] {
  return servers.flatMap((server): Obstacle[] => {
    const own = sightings.get(server) ?? [];
    const before = own.findLast(({ atMs }) => atMs <= readMs)?.last ?? 0;
    const latest = own.slice(-REPORTS).filter(({ atMs }) => atMs > readMs);
    const last = maxOf(latest.map((each) => each.last));
    const text = `${server} went back from ${grouped(before)} to ${grouped(last)} after it was read`;
    const hasFallen = latest.length === REPORTS && last < before;
    return hasFallen ? [{ symptom: 'behind', amount: 1, ...behindBy(before - last), text }] : [];
  });
}

/** @param readMs  when the reading ended, in milliseconds since 1970 */
export function lossesSince(
  readMs: number,
  copies: readonly Copy[],
  sightings: Sightings,
  removedMs: Checked['removedMs'],
): Obstacle[] {
  const losses = copies.map(({ server, held }) => {
    const latest = (sightings.get(server) ?? []).slice(-REPORTS);
    if (latest.filter(({ atMs }) => atMs > readMs).length < REPORTS) return [];
    const { length: required } = [...held.keys()].filter((seq) => removedMs(seq) === Infinity);
    const amount = required - maxOf(latest.map(({ messages }) => messages));
    const text = `${server} lost ${counted(amount, 'message')} after it was read`;
    return amount > 0 ? [{ amount, text }] : [];
  });
  return unnamedLosses(losses).flat();
}

/**
 * @param title  of a stream or a consumer
 * @param servers  those that had it when the stream was read
 */
function absenceOf(
  title: string,
  servers: readonly string[],
  absent: readonly string[],
): Obstacle[] {
  if (absent.length === 0) return [];
  const text = `${title} disappeared from ${listed(absent)} after it was checked`;
  const isGone = servers.every((server) => absent.includes(server));
  return [
    isGone
      ? { symptom: 'vanished', amount: 1, parts: ['every replica'], text }
      : { symptom: 'behind', amount: absent.length, parts: ['copies'], text },
  ];
}

/** The replicas that report a last sequence which no published message can have reached. */
export function beyondLedger(
  {
    config,
    hasMarkers,
    ledger,
    watch,
  }: Pick<TestedStream, 'config' | 'hasMarkers' | 'ledger' | 'watch'>,
  servers: readonly string[],
  { passedUntilMs }: Pick<Disturbances, 'passedUntilMs'>,
): Obstacle[] {
  const acknowledged = maxOf(ledger.acknowledged);
  const newest = ledger.messages.findLast(({ seq }) => seq === acknowledged);
  if (hasMarkers || hasSources(config) || newest === undefined) return [];
  // The workloads had ended before the last message was sent.
  const { length: open } = ledger.messages.filter(
    ({ seq, sentMs, isRejected, headers }) =>
      seq === null &&
      isRejected !== true &&
      headers === undefined &&
      passedUntilMs(sentMs) >= newest.sentMs,
  );
  return servers.flatMap((server): Obstacle[] => {
    const { last = 0 } = watch.sightings.get(server)?.at(-1) ?? {};
    const text = `${server} reports ${grouped(last)} as its last sequence, and the last acknowledged one is ${grouped(acknowledged)}`;
    const amount = last - acknowledged - open;
    return amount > 0 ? [{ symptom: 'misreported', amount, parts: ['last sequence'], text }] : [];
  });
}

/**
 * The unanswered messages that a consumer, a copy or a read has given back, and that no replica holds.
 * Where messages can be removed, the sequences under which they were read decide that.
 */
export function goneAfterReading(
  stream: Pick<TestedStream, 'origin' | 'ledger' | 'mayLackMessages'>,
  copies: readonly Copy[],
  { passedUntilMs }: Pick<Disturbances, 'passedUntilMs'>,
): Obstacle[] {
  if (stream.origin !== null || stream.mayLackMessages) return [];
  const held = new Set(copies.flatMap((copy) => [...copy.held.values()]));
  const newestMs = maxOf(Array.from(held, (message) => message?.sentMs ?? 0));
  const gone = stream.ledger.messages.filter(
    (message) =>
      message.wasRead === true &&
      message.seq === null &&
      !held.has(message) &&
      passedUntilMs(message.sentMs) < newestMs,
  );
  return proven('diverged', 'unanswered messages', gone, ({ subject }, amount) => {
    return `it lacks ${counted(amount, 'unanswered message')} that it gave out, the first on ${subject}`;
  });
}
