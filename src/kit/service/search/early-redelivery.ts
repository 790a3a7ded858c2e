/**
 * Shortens the ack wait after a fault. If a consumer stands still, lockstep sends a negative
 * acknowledgement for each pending message on which no process works. The server then does what it
 * would do after the ack wait, which is 30 s by default.
 */
import { numberOf, objectOf } from '../../../base/json.js';
import { duration } from '../../../base/text.js';
import { passes } from '../../../io/waits.js';
import type { JetStreamAdmin } from '../../../nats/jetstream/admin.js';
import { listConsumers, type ListedConsumer } from '../../../testbed/client.js';
import { matches } from '../../../verify/selection.js';
import { mayBeAtWork } from './holder.js';
import type { FaultTarget } from './injection.js';

const LOOK_EVERY_MS = 150;
/** How many sequences above the ack floor one round covers. */
const SEQUENCES_MAX = 10_000;
/** An election can lose the request. A repeat that crosses the delivery causes a second one. */
const REPEAT_AFTER_MS = 2_000;

export interface RedeliveryRules {
  /** The longest time that a handler is known to take; null: not known. */
  readonly slowestHandlerMs: number | null;
  /** Whether a consumer of this stream has to do without help for now. */
  readonly isOnItsOwn: (stream: string, isCumulative: boolean) => boolean;
  /** Told why a consumer keeps its ack wait; null: no consumer does. */
  readonly onWait: ((reason: string) => void) | null;
}

/**
 * Runs until the test is over. With TLS it does nothing, because it cannot see who holds what.
 *
 * @internal
 */
export async function redeliverEarly(
  { parts: { client, traffic, signal }, services }: FaultTarget,
  { slowestHandlerMs, isOnItsOwn, onWait }: RedeliveryRules,
): Promise<void> {
  const positions = new Map<string, string>();
  const askedMs = new Map<string, number>();
  const round = async (admin: JetStreamAdmin): Promise<void> => {
    for (const consumer of await listConsumers(admin)) {
      const { stream, name, info } = consumer;
      const pending = numberOf(info['num_ack_pending']);
      const floor = numberOf(objectOf(info['ack_floor'])['stream_seq']);
      const delivered = objectOf(info['delivered']);
      const deliveries = numberOf(delivered['consumer_seq']);
      const [key, position] = [`${stream}.${name}`, `${deliveries} ${pending}`];
      const isStill = positions.get(key) === position;
      positions.set(key, position);
      // The ack of a later message would cover the pending ones, so they have to come first.
      const isCumulative = objectOf(info['config'])['ack_policy'] === 'all';
      if (!(isStill || isCumulative) || pending === 0 || isOnItsOwn(stream, isCumulative)) continue;
      const reason =
        onWait && (await whyWait(consumer, [...traffic.subjectsWithIds.keys()], admin));
      if (reason !== null) {
        onWait?.(reason);
        continue;
      }
      const record = traffic.stream(stream).consumer(name);
      const last = Math.min(numberOf(delivered['stream_seq']), floor + SEQUENCES_MAX);
      const mayRepeat = Date.now() - (askedMs.get(key) ?? 0) > REPEAT_AFTER_MS;
      for (let seq = floor + 1; seq <= last; seq++) {
        if (record.hastened.has(seq) && !mayRepeat) continue;
        if (mayBeAtWork(record.holderOf(seq), slowestHandlerMs)) continue;
        record.hastened.add(seq, seq);
        askedMs.set(key, Date.now());
        // The server ignores a sequence that is not pending. Upstream: consumer.go, processNak.
        admin.connection.publish(`$JS.ACK.${key}.1.${seq}.${deliveries}.0.0`, '-NAK');
      }
    }
  };
  for (let ms = 0; !traffic.isOpaque && (await passes(ms, signal)); ms = LOOK_EVERY_MS) {
    // A service that awaits a response is still at work, and a second delivery could hide its mistake.
    if (services.some(({ proxies }) => proxies.observer.process.awaited !== null)) continue;
    // A round fails during an election. At worst the message then comes after the ack wait.
    await client.ask(round).catch(() => undefined);
  }
}

/**
 * A stream would drop the repeated publish of an early redelivery, but not that of a real one. And a
 * message may expire before a real one.
 */
async function whyWait(
  { stream: own, name, info }: ListedConsumer,
  withIds: readonly string[],
  admin: JetStreamAdmin,
): Promise<string | null> {
  const ackWaitMs = numberOf(objectOf(info['config'])['ack_wait']) / 1e6;
  const outlasts = (what: string, ms: number): string =>
    `the ack wait of ${name} (${duration(ackWaitMs)}) outlasts ${what} (${duration(ms)}), ` +
    "so it was not shortened; { redelivery: 'early' } does that";
  const ageMs = numberOf(objectOf((await admin.streamInfo(own))['config'])['max_age']) / 1e6;
  if (ageMs > 0 && ageMs <= ackWaitMs) return outlasts(`the max_age of ${own}`, ageMs);
  for (const stream of withIds.length === 0 ? [] : await admin.streamNames()) {
    const config = objectOf((await admin.streamInfo(stream))['config']);
    const { subjects = [] } = config as { subjects?: string[] };
    const windowMs = numberOf(config['duplicate_window']) / 1e6;
    const isUsed = subjects.some((pattern) => withIds.some((each) => matches(pattern, each)));
    if (isUsed && ackWaitMs >= windowMs)
      return outlasts(`the duplicate window of ${stream}`, windowMs);
  }
  return null;
}
