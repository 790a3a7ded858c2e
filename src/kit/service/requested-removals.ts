/** The purges and deletes that the proxies have seen. Those of the test are no finding. */
import { getOrInsert } from '../../base/collections.js';
import { attempt } from '../../base/errors.js';
import { numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { matches } from '../../verify/selection.js';
import type { StreamRecord } from './records.js';

const REMOVAL = /\.STREAM\.(PURGE|MSG\.DELETE)\.([^.]+)$/;
/** Clients purge a single deleted key, and the chunks of an old object. */
const HOUSEKEEPING = /^\$(KV|O\.[^.]+\.C)\.[^*>]+$/;

type Client = 'test' | 'service';

export class RequestedRemovals {
  readonly #recordOf: (stream: string) => StreamRecord;
  readonly #removed = new Map<`${Client} ${string}`, IntervalSet>();

  constructor(recordOf: (stream: string) => StreamRecord) {
    this.#recordOf = recordOf;
  }

  /** Takes any request that was answered. */
  add(
    client: Client,
    request: { readonly subject: string; readonly payload: Buffer },
    response: Buffer,
  ): void {
    const [, verb, stream] = REMOVAL.exec(request.subject) ?? [];
    if (stream === undefined) return;
    const [asked, { success, purged = 1 }] = [parse(request.payload), parse(response)];
    if (success !== true || (client === 'service' && HOUSEKEEPING.test(textOf(asked['filter']))))
      return;
    const selected = verb === 'PURGE' ? this.#selected(stream, asked) : [numberOf(asked['seq'])];
    // A service is not blamed for those that were gone before, which are mostly the oldest.
    const seqs = client === 'test' ? selected : selected.slice(0, numberOf(purged));
    const removed = this.by(client, stream);
    for (const seq of seqs.reverse()) removed.add(seq, seq);
  }

  by(client: Client, stream: string): IntervalSet {
    return getOrInsert(this.#removed, `${client} ${stream}` as const, () => new IntervalSet());
  }

  /** The known sequences that a purge covers, the newest first. */
  #selected(stream: string, { seq: below, filter, keep }: Json): number[] {
    return this.#recordOf(stream)
      .messages.filter(({ subject }) => matches(textOf(filter) || '>', subject))
      .map(({ seq }) => seq)
      .filter((seq) => seq < (numberOf(below) || Infinity))
      .sort((one, other) => other - one)
      .slice(numberOf(keep));
  }
}

function parse(payload: Buffer): Json {
  return objectOf(attempt((): unknown => JSON.parse(payload.toString())));
}
