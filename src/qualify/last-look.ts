/** Finds the losses that show after the last reading of a stream, while a run checks other streams. */
import { maxOf } from '../base/collections.js';
import { counted, grouped, listed } from '../base/text.js';
import type { Checked } from './check.js';
import { hasSources } from './config.js';
import type { Disturbances } from './disturbances.js';
import type { Copy } from './losses.js';
import type { Sightings } from './sightings.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

/** A single report may come from a store that is being rebuilt. */
const REPORTS = 2;

/** @param readMs  when the reading ended, in milliseconds since 1970 */
export function lossesSince(
  readMs: number,
  copies: readonly Copy[],
  sightings: Sightings,
  removedMs: Checked['removedMs'],
): Obstacle[] {
  return copies.flatMap(({ server, held }): Obstacle[] => {
    const latest = (sightings.get(server) ?? []).slice(-REPORTS);
    if (latest.filter(({ atMs }) => atMs > readMs).length < REPORTS) return [];
    const { length: required } = [...held.keys()].filter((seq) => removedMs(seq) === Infinity);
    const amount = required - maxOf(latest.map(({ messages }) => messages));
    const text = `${server} lost ${counted(amount, 'message')} after it was read`;
    return amount > 0 ? [{ symptom: 'lost', amount, text }] : [];
  });
}

/**
 * @param title  of a stream or a consumer
 * @param servers  those that had it when the stream was read
 */
export function absenceOf(
  title: string,
  servers: readonly string[],
  absent: readonly string[],
): Obstacle[] {
  if (absent.length === 0) return [];
  const text = `${title} disappeared from ${listed(absent)} after it was checked`;
  const isGone = servers.every((server) => absent.includes(server));
  return [
    isGone ? { symptom: 'vanished', text } : { symptom: 'behind', amount: absent.length, text },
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
  const { length: open } = ledger.messages.filter(
    ({ seq, sentMs }) => seq === null && passedUntilMs(sentMs) >= newest.sentMs,
  );
  return servers.flatMap((server): Obstacle[] => {
    const { last = 0 } = watch.sightings.get(server)?.at(-1) ?? {};
    const text = `${server} reports ${grouped(last)} as its last sequence, and the last acknowledged one is ${grouped(acknowledged)}`;
    const amount = last - acknowledged - open;
    return amount > 0 ? [{ symptom: 'misreported', amount, parts: ['counts'], text }] : [];
  });
}

/**
 * The unanswered messages that a consumer, a copy or a read has given back, and that no replica holds.
 * Where messages can be removed, the sequences under which they were read decide that.
 */
export function goneAfterReading(
  stream: Pick<TestedStream, 'origin' | 'ledger' | 'mayLackMessages' | 'mayForget'>,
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
      passedUntilMs(message.sentMs) < newestMs &&
      !stream.mayForget(message.sentMs, newestMs),
  );
  return proven('diverged', gone, ({ subject }, amount) => {
    return `it lacks ${counted(amount, 'unanswered message')} that it gave out, the first on ${subject}`;
  });
}
