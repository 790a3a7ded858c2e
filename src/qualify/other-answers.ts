/** Compares the answers through another server with those of the run's own connection, which the readings check. */
import { isDeepStrictEqual } from 'node:util';
import { toErrorData } from '../base/errors.js';
import { numberOf, objectOf } from '../base/json.js';
import { grouped } from '../base/text.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';

const GETS_MAX = 20;

type Admin = Pick<JetStreamAdmin, 'streamInfo' | 'messageAt'>;

export interface OtherAnswer {
  readonly text: string;
  /** No later answer makes up for a message that is not stored there. */
  readonly kind: 'failure' | 'difference' | 'wrongMessage';
}

/** Null: no answer differs. */
export function otherAnswer(name: string, own: Admin, other: Admin): Promise<OtherAnswer | null> {
  return differenceOf(name, own, other).catch((error: unknown) => ({
    text: toErrorData(error).message,
    kind: 'failure',
  }));
}

/** Errors: timeout, originRefused. */
async function differenceOf(name: string, own: Admin, other: Admin): Promise<OtherAnswer | null> {
  const stateBy = async (admin: Admin): Promise<Record<'first' | 'last' | 'messages', number>> => {
    const { first_seq, last_seq, messages } = objectOf((await admin.streamInfo(name))['state']);
    return { first: numberOf(first_seq), last: numberOf(last_seq), messages: numberOf(messages) };
  };
  const differs = (text: string): OtherAnswer => ({ text, kind: 'difference' });
  const [before, state, after] = [await stateBy(own), await stateBy(other), await stateBy(own)];
  if (state.last < before.last || state.last > after.last)
    return differs(`its info ends at ${grouped(state.last)}, not at ${grouped(after.last)}`);
  // Without a new message, the count can only fall.
  const counts = [before, state, after].map(({ messages }) => messages);
  const hasRisen = state.messages > before.messages || after.messages > state.messages;
  if (before.last === after.last && hasRisen)
    return differs(`three infos in a row count ${counts.map(grouped).join(', then ')}`);
  for (const seq of sampleOf(after.first, after.last)) {
    const stored = await own.messageAt(name, seq);
    const given = await other.messageAt(name, seq);
    if (isDeepStrictEqual(given, stored)) continue;
    const get = `a get of ${grouped(seq)} finds`;
    if (given !== null)
      return {
        text: `${get} ${stored === null ? 'a removed' : 'another'} message`,
        kind: 'wrongMessage',
      };
    // It may have been removed between the two gets.
    if ((await own.messageAt(name, seq)) !== null) return differs(`${get} no message`);
  }
  return null;
}

/** An empty stream begins after its last sequence, which is asked for all the same. */
function sampleOf(first: number, last: number): number[] {
  const from = Math.min(first, last);
  const all = Array.from({ length: GETS_MAX }, (_, at) =>
    Math.round(from + (at * (last - from)) / (GETS_MAX - 1)),
  );
  return [...new Set(all)].filter((seq) => seq > 0);
}
