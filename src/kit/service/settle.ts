/** The wait until the faults are over and the services have finished their work. */
import { decideOn } from '../../base/decision.js';
import { checkWord } from '../../base/errors.js';
import { numberOf, objectOf } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { parsePositiveDuration } from '../../base/units.js';
import { checkKeys, checkTexts } from '../../io/usage-errors.js';
import { hasReader, isDurable, listConsumers, type ListedConsumer } from '../../testbed/client.js';
import { MET, seenInError, type Look } from '../../testbed/until.js';
import { lookAtAbandoned } from './abandoned.js';
import type { Consumer, DrainOptions } from './consumer.js';
import { feedsCopy, lookAtCopies } from './copies.js';
import { Heartbeats } from './heartbeats.js';
import type { Traffic } from './proxy/traffic.js';
import { Quiet, QUIET_MS } from './quiet.js';
import { DEFAULT_ACK_WAIT_MS } from './records.js';
import { isReliedOn } from './search/consumers.js';
import type { Service } from './service.js';
import type { TestParts } from './test-parts.js';

/** The options of `nats.settled()`. */
export interface SettleOptions extends DrainOptions {
  /** How long to wait before failing. Default: 60s, or 2m after an armed outage or broken connection, not counting the time of the fault. */
  readonly within?: string;
  /**
   * How long the services must have sent and received nothing. Choose more than the longest pause
   * in their work. Default 300ms.
   */
  readonly quiet?: string;
  /** The names of consumers that need not be drained, such as one for dead letters. */
  readonly ignore?: readonly string[];
  /**
   * Subjects whose messages are not work, such as `status.>`. Without it, lockstep needs some
   * seconds to recognise a frequent heartbeat, and does not recognise every one.
   */
  readonly heartbeats?: readonly string[];
}

/** @internal */
export interface Settling {
  readonly parts: TestParts;
  readonly services: readonly Service[];
  /** What the test itself is still doing; null: nothing. */
  readonly busyWith: () => string | null;
  readonly consumer: (listed: ListedConsumer) => Consumer;
}

const LOOK_EVERY_MS = 50;
/** Of the time of the wait, a quarter at most goes to services that are held up. */
const HELD_UP = { msMax: 5_000, share: 1 / 4 };
/** And as much to what they send through TLS, which may be only a heartbeat. */
const HIDDEN = { msMax: 10_000, share: 1 / 4 };
const PATTERN = /^([^\s.>]+\.)*([^\s.>]+|>)$/;

/** @internal */
export async function settle(test: Settling, options: SettleOptions): Promise<void> {
  checkKeys('settled', options, ['within', 'quiet', 'ignore', 'heartbeats', 'unacknowledged']);
  const { quiet = `${QUIET_MS}ms`, ignore = [], heartbeats = [], unacknowledged } = options;
  checkWord('settled: unacknowledged', unacknowledged, 'allowed');
  checkTexts('settled: ignore', ignore, 'the name of a consumer');
  checkTexts('settled: heartbeats', heartbeats, "a subject such as 'status.>'", PATTERN);
  const quietMs = parsePositiveDuration('settled: quiet', quiet);
  const { client, traffic, patience, pausedMsOf, defaultWithin } = test.parts;
  traffic.quietMs = Math.max(traffic.quietMs ?? 0, quietMs);
  for (const name of ignore) traffic.ignoredConsumers.add(name);
  for (const subject of heartbeats) traffic.heartbeats.add(subject);
  const within = options.within ?? defaultWithin();
  const withinMs = parsePositiveDuration('within', within);
  const inHandMsMax = Math.min(DEFAULT_ACK_WAIT_MS, withinMs / 2);
  const silence = new Quiet({
    quietMs,
    heldUpMsMax: Math.min(HELD_UP.msMax, HELD_UP.share * withinMs),
    gapMsMax: 2 * LOOK_EVERY_MS,
  });
  const beats = new Heartbeats(traffic, heartbeats);
  let hiddenUntilMs: number | null = null;
  let busyMs = Date.now();
  let laggedMs = 0;
  const look = async (): Promise<Look<void>> => {
    const busy = test.busyWith() ?? (await unreadyService(test.services));
    if (busy !== null) {
      busyMs = Date.now();
      return { seen: busy };
    }
    const activity = beats.lastWork();
    const active = beats.describe();
    const sinceMs = Math.max(busyMs, activity.atMs);
    const isHeldUp = test.services.some((service) => service.isHeldUp);
    if (!silence.hasLasted({ atMs: Date.now(), sinceMs, isHeldUp })) return active;
    const copies = await client.ask((admin) => lookAtCopies(admin, sinceMs)).catch(seenInError);
    if ('seen' in copies) {
      laggedMs = Date.now();
      return copies;
    }
    // A copy that has just found its origin again does not know its lag yet.
    if (Date.now() - laggedMs < quietMs) return { seen: 'a stream has only just caught up' };
    const found = await lookAtConsumers(test, options, inHandMsMax).catch(seenInError);
    if (beats.lastWork() !== activity || test.busyWith() !== null) return active;
    if ('seen' in found || Date.now() - traffic.opaqueSentMs >= quietMs) return found;
    hiddenUntilMs ??= Date.now() + Math.min(HIDDEN.msMax, HIDDEN.share * withinMs);
    return Date.now() < hiddenUntilMs ? { seen: 'a service is sending through TLS' } : found;
  };
  const pausedMs = pausedMsOf(options);
  await patience.until('everything to settle', { within }, look, {
    everyMs: LOOK_EVERY_MS,
    pausedMs,
  });
  traffic.settledMs = Date.now();
}

async function unreadyService(services: readonly Service[]): Promise<string | null> {
  for (const service of services) {
    const look = await service.lookSettled();
    if ('seen' in look) return `${service.name}: ${look.seen}`;
  }
  return null;
}

async function lookAtConsumers(
  test: Settling,
  options: SettleOptions,
  inHandMsMax: number,
): Promise<Look<void>> {
  const { ignore = [] } = options;
  const { client, traffic } = test.parts;
  const all = (await client.ask(listConsumers)).filter(({ info }) => !feedsCopy(info));
  const subscribed = test.services.flatMap(({ proxies: { observer } }) =>
    observer.consuming.map((feed) => ({ ...feed, observer })),
  );
  // A process that has ended leaves its ephemeral consumers behind for a while.
  const required = new Set(
    all.filter((each) => isDurable(each) || hasReader(each) || isReliedOn(each, traffic)),
  );
  for (const { stream, consumer, observer } of subscribed) {
    const ofStream = all.filter((each) => each.stream === stream);
    const own = ofStream.find(({ name }) => name === consumer);
    const isReplaced = ofStream.some(
      (each) => !isDurable(each) && hasReader(each) && observer.reads(stream, each.name),
    );
    if (isReplaced || ignore.includes(consumer)) continue;
    if (own === undefined) {
      return { seen: `a service waits on consumer ${plain(consumer)} of ${stream}, which is gone` };
    }
    required.add(own);
  }
  const checked = [...required].filter(({ name }) => !ignore.includes(name));
  for (const listed of checked) {
    const look = await test.consumer(listed).lookDrained(listed, options);
    if ('seen' in look)
      return { seen: `consumer ${listed.name} of ${listed.stream}: ${look.seen}` };
  }
  const busy = all.find(
    (each) =>
      !required.has(each) &&
      !ignore.includes(each.name) &&
      isBetweenPulls(each, traffic, inHandMsMax),
  );
  if (busy !== undefined)
    return {
      seen: `a service has a message of consumer ${plain(busy.name)} of ${busy.stream} in hand`,
    };
  const abandoned = await lookAtAbandoned([...required], test.parts, options);
  if ('seen' in abandoned) return abandoned;
  const used = checked.filter(({ info }) => objectOf(info['delivered'])['consumer_seq'] !== 0);
  const examined = used.length + traffic.steps.length + traffic.replies;
  const { outcome } = decideOn([{ unit: 'signs of work', required: 1, examined, violations: 0 }]);
  if (outcome === 'passed') return MET;
  const advice = test.parts.isUnderFault()
    ? 'the fault may have stopped it before its first one'
    : 'compare its subjects and filters with those of the test';
  return { seen: `no service was seen to receive or send a message: ${advice}` };
}

/** A client that fetches has no pull request waiting while it works. One that only looks never acknowledges. */
function isBetweenPulls(
  { stream, name, info }: ListedConsumer,
  traffic: Traffic,
  msMax: number,
): boolean {
  const ackWaitMs = numberOf(objectOf(info['config'])['ack_wait']) / 1e6;
  const fromMs = Date.now() - Math.min(ackWaitMs, msMax);
  const record = traffic.stream(stream).consumer(name);
  return numberOf(info['num_ack_pending']) > 0 && record.isInHandSince(fromMs);
}
