/**
 * Shortens the ack wait after a fault. If a consumer stands still, lockstep sends a negative
 * acknowledgement for each pending message that no connected client holds. The server then does
 * what it would do after the ack wait, which is 30 s by default.
 */
import { numberOf, objectOf } from '../../../base/json.js';
import { passes } from '../../../io/waits.js';
import type { JetStreamAdmin } from '../../../nats/jetstream/admin.js';
import { listConsumers } from '../kit-client.js';
import type { TestParts } from '../test-parts.js';

const LOOK_EVERY_MS = 150;
/** How many sequences above the ack floor one round covers. */
const SEQUENCES_MAX = 10_000;

/** Runs until the test is over. With TLS it does nothing, because it cannot see who holds what. */
export async function redeliverEarly({ client, traffic, signal }: TestParts): Promise<void> {
  const positions = new Map<string, string>();
  const round = async (admin: JetStreamAdmin): Promise<void> => {
    for (const { stream, name, info } of await listConsumers(admin)) {
      const pending = numberOf(info['num_ack_pending']);
      const floor = numberOf(objectOf(info['ack_floor'])['stream_seq']);
      const delivered = objectOf(info['delivered']);
      const deliveries = numberOf(delivered['consumer_seq']);
      const [key, position] = [`${stream}.${name}`, `${deliveries} ${pending}`];
      const isStill = positions.get(key) === position;
      positions.set(key, position);
      if (!isStill || pending === 0) continue;
      const record = traffic.stream(stream).consumer(name);
      const last = Math.min(numberOf(delivered['stream_seq']), floor + SEQUENCES_MAX);
      for (let seq = floor + 1; seq <= last; seq++) {
        // The server ignores a sequence that is not pending. Upstream: consumer.go, processNak.
        const subject = `$JS.ACK.${key}.1.${seq}.${deliveries}.0.0`;
        if (!record.isHeld(seq)) admin.connection.publish(subject, '-NAK');
      }
    }
  };
  while (!traffic.isOpaque && (await passes(LOOK_EVERY_MS, signal))) {
    // A round fails during an election. At worst the message then comes after the ack wait.
    await client.ask(round).catch(() => undefined);
  }
}
