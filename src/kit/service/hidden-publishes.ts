/** With TLS, only the streams show that services still publish. */
import { numberOf, objectOf } from '../../base/json.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { MET, type Look } from '../../testbed/until.js';

type Admin = Pick<JetStreamAdmin, 'streamNames' | 'streamInfo'>;

/**
 * Returns a look that is met once no stream has stored a message for `quietMs`.
 *
 * @param msMax  from the first look. Messages that go on for longer are taken for a heartbeat.
 */
export function quietStreams(
  quietMs: number,
  msMax: number,
): (admin: Admin) => Promise<Look<void>> {
  let untilMs: number | null = null;
  let latest = { stored: -1, atMs: 0 };
  return async (admin) => {
    const askedMs = Date.now();
    untilMs ??= askedMs + msMax;
    let stored = 0;
    for (const name of await admin.streamNames())
      stored += numberOf(objectOf((await admin.streamInfo(name))['state'])['last_seq']);
    if (stored !== latest.stored) latest = { stored, atMs: Date.now() };
    const isOver = askedMs >= Math.min(latest.atMs + quietMs, untilMs);
    return isOver ? MET : { seen: 'the streams may still be getting messages' };
  };
}
