/**
 * Shortens the ack wait after a fault. If a consumer stands still, lockstep sends a negative
 * acknowledgement for each pending message on which no process works. The server then does what it
 * would do after the ack wait, which is 30 s by default.
 */
import { numberOf, objectOf, type Json } from '../../../base/json.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { passes } from '../../../io/waits.js';
import type { JetStreamAdmin } from '../../../nats/jetstream/admin.js';
import { listConsumers, type ListedConsumer } from '../../../testbed/client.js';
import type { Step } from '../proxy/traffic.js';
import { QUIET_MS } from '../quiet.js';
import { DEFAULT_ACK_WAIT_MS, type ConsumerRecord } from '../records.js';
import type { Service } from '../service.js';
import { actsAsDurable } from './consumers.js';
import { mayBeAtWork } from './holder.js';
import type { FaultTarget } from './injection.js';
import { timeLimitsOf, whyNotYet, whyWait } from './time-limits.js';

const LOOK_EVERY_MS = 150;
/** How many sequences above the ack floor one round covers. */
const SEQUENCES_MAX = 10_000;
/** An election can lose the request. A repeat that crosses the delivery causes a second one. */
const REPEAT_AFTER_MS = 2_000;
/** A nak that overtook an ack would bring back a message that is done. A later ack counts as lost. */
const ACK_ARRIVES_WITHIN_MS = 2_000;
/** After this time a real redelivery would come first, too. */
const NEWER_FIRST_MS = DEFAULT_ACK_WAIT_MS;
/** For how long a new message may take to pass the stages before a consumer, and again to take effect. */
const OTHER_STAGES_MS = 10_000;

export interface RedeliveryRules {
  /** The longest time that a handler is known to take; null: not known. */
  readonly slowestHandlerMs: number | null;
  /** Whether a handler that has failed may still report progress. That takes long to rule out. */
  readonly awaitsReports: boolean;
  /** Whether messages that were not delivered yet go first. */
  readonly letsNewerPass: boolean;
  /** Whether the test is about to send further messages, which may be for this stream. */
  readonly isFed: (stream: string) => boolean;
  /** Whether the fault goes on, so that the cause of a nak may too. */
  readonly isAmidFault: () => boolean;
  /** Whether a consumer of this stream has to do without help for now. */
  readonly isOnItsOwn: (stream: string, isCumulative: boolean) => boolean;
  /** Calls `ask` when the server is to hear of a message: at once, or later. */
  readonly schedule: (message: Pick<Step, 'stream' | 'consumer' | 'seq'>, ask: () => void) => void;
  /** Told of a consumer that is helped although newer messages wait for it. */
  readonly onBacklog: (consumer: ListedConsumer) => void;
  /** Told of each wait that it cuts short. */
  readonly onHastened: (waitMs: number) => void;
  /** Told why a message keeps its wait; null: none does. */
  readonly onWait: ((reason: string) => void) | null;
}

/**
 * Runs until the test is over. With TLS it does nothing, because it cannot see who holds what.
 *
 * @internal
 */
export async function redeliverEarly(
  { parts: { client, traffic, signal, defaultWithin }, services }: FaultTarget,
  {
    slowestHandlerMs,
    awaitsReports,
    letsNewerPass,
    isFed,
    isAmidFault,
    isOnItsOwn,
    schedule,
    onBacklog,
    onHastened,
    onWait,
  }: RedeliveryRules,
): Promise<void> {
  const positions = new Map<string, { readonly text: string; readonly sinceMs: number }>();
  /** When each consumer last had a newer message to come. */
  const fedMs = new Map<string, number>();
  const lastSeqs = new Map<string, number>();
  const askedMs = new Map<string, number>();
  const fromMs = Date.now();
  const round = async (admin: JetStreamAdmin): Promise<void> => {
    const lookedMs = Date.now();
    const consumers = await listConsumers(admin);
    const durables = consumers.filter((each) => actsAsDurable(each, traffic.earlierConsumers));
    for (const consumer of consumers) {
      const { stream, name, info } = consumer;
      const config = objectOf(info['config']);
      const pending = numberOf(info['num_ack_pending']);
      const floor = numberOf(objectOf(info['ack_floor'])['stream_seq']);
      const delivered = objectOf(info['delivered']);
      const deliveries = numberOf(delivered['consumer_seq']);
      const [key, position] = [`${stream}.${name}`, `${deliveries} ${pending}`];
      const isStill = positions.get(key)?.text === position;
      if (!isStill) positions.set(key, { text: position, sinceMs: Date.now() });
      const lastSeq = numberOf(delivered['stream_seq']);
      // With few slots, a consumer is full at each look, though newer messages pass.
      if (lastSeq > (lastSeqs.get(key) ?? lastSeq)) fedMs.set(key, Date.now());
      lastSeqs.set(key, lastSeq);
      // The ack of a later message would cover the pending ones, so they have to come first.
      const isCumulative = config['ack_policy'] === 'all';
      if (!(isStill || isCumulative) || pending === 0 || isOnItsOwn(stream, isCumulative)) continue;
      const hasNewer = hasNewerToDeliver(info) || (isFed(stream) && !isFull(info));
      const mayBeOvertaken = letsNewerPass && !isCumulative && Date.now() < fromMs + NEWER_FIRST_MS;
      if (hasNewer) fedMs.set(key, Date.now());
      if (mayBeOvertaken && hasNewer) continue;
      const record = traffic.stream(stream).consumer(name);
      const last = Math.min(lastSeq, floor + SEQUENCES_MAX);
      if (mayBeOvertaken && Date.now() < (fedMs.get(key) ?? fromMs) + OTHER_STAGES_MS) {
        const quietMs = traffic.quietMs ?? 0;
        const mayActLater =
          quietMs > QUIET_MS && Date.now() < positions.get(key)!.sinceMs + quietMs;
        const underWay = countUnderWay(record, config, floor, last);
        if (mayActLater || (underWay > 0 && underWay < pending)) continue;
      }
      const mayWait = letsNewerPass && !isCumulative && Date.now() < fromMs + OTHER_STAGES_MS;
      if (mayWait && services.some((each) => worksElsewhere(each, consumer, durables, fromMs)))
        continue;
      const times = onWait && (await timeLimitsOf(stream, traffic, admin));
      const withinMs = parsePositiveDuration('within', defaultWithin());
      // The last one may have gone to a dying connection, and a cumulative ack would soon cover it.
      const isUnread =
        isCumulative && services.every(({ proxies }) => proxies.observer.connections.length === 0);
      const mayRepeat = isUnread || Date.now() - (askedMs.get(key) ?? 0) > REPEAT_AFTER_MS;
      for (let seq = floor + 1; seq <= last; seq++) {
        if (record.hastened.has(seq) && !mayRepeat) continue;
        if (record.isFinishedSince(seq, lookedMs - ACK_ARRIVES_WITHIN_MS)) continue;
        if (mayBeAtWork(record.holderOf(seq), slowestHandlerMs, awaitsReports)) continue;
        const wait = record.waitOf(seq, config, deliveries);
        // Deliveries in quick succession would use up a limit that the delay makes last.
        const isLimited = numberOf(config['max_deliver']) > 0;
        if (wait.cause === 'nak delay' && isLimited && isAmidFault()) continue;
        const reason =
          times &&
          (whyWait(name, wait, times.limits, withinMs) ??
            (isCumulative
              ? null
              : whyNotYet(name, wait, times.expiries, Date.now() - fromMs, isLimited)));
        if (reason !== null) {
          onWait?.(reason);
          continue;
        }
        if (numberOf(info['num_pending']) > 0) onBacklog(consumer);
        record.hastened.add(seq, seq);
        onHastened(wait.ms);
        askedMs.set(key, Date.now());
        // The server ignores a sequence that is not pending. Upstream: consumer.go, processNak.
        const subject = `$JS.ACK.${key}.1.${seq}.${deliveries}.0.0`;
        schedule({ stream, consumer: name, seq }, () => admin.connection.publish(subject, '-NAK'));
      }
    }
  };
  for (let ms = 0; !traffic.isOpaque && (await passes(ms, signal)); ms = LOOK_EVERY_MS) {
    // A service that awaits a response is still at work, and a second delivery could hide its mistake.
    const processes = services.map(({ proxies }) => proxies.observer.process);
    if (processes.some(({ isEnded, awaited }) => !isEnded && awaited !== null)) continue;
    // A round fails during an election. At worst the message then comes after the ack wait.
    await client.ask(round).catch(() => undefined);
  }
}

/** How many messages a connected process has in hand or has put off briefly. They end long before an ack wait does. */
function countUnderWay(record: ConsumerRecord, config: Json, floor: number, last: number): number {
  let count = 0;
  for (let seq = floor + 1; seq <= last; seq++) {
    const holder = record.holderOf(seq);
    if (holder?.connection.isOpen !== true || holder.process.isEnded) continue;
    const { cause, ms } = record.waitOf(seq, config);
    const hasFailed = holder.process.lostDependencyMs >= holder.sinceMs;
    if (cause === 'nak delay' ? ms < OTHER_STAGES_MS : !hasFailed) count++;
  }
  return count;
}

/** Whether a service has new work from another source, which may lead to a message for this consumer. */
function worksElsewhere(
  { proxies: { observer } }: Service,
  own: ListedConsumer,
  durables: readonly ListedConsumer[],
  sinceMs: number,
): boolean {
  const { current } = observer.process.inHand;
  const isOwn = current?.step.stream === own.stream && current.step.consumer === own.name;
  return (
    (current !== null && !isOwn && current.beganMs! >= sinceMs) ||
    durables.some(
      (each) =>
        each !== own && observer.reads(each.stream, each.name) && hasNewerToDeliver(each.info),
    )
  );
}

/** Such a consumer only waits for its reader, and after a real crash those messages overtake the pending ones. */
function hasNewerToDeliver(info: Json): boolean {
  return numberOf(info['num_pending']) > 0 && !isFull(info);
}

function isFull(info: Json): boolean {
  const slots = numberOf(objectOf(info['config'])['max_ack_pending']);
  return slots > 0 && numberOf(info['num_ack_pending']) >= slots;
}
