/** The purges and deletes that the test's own clients have made. They are no finding. */
import { attempt } from '../../base/errors.js';
import { numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { matches } from '../../verify/selection.js';
import type { StreamMessage } from './messages.js';
import type { StreamRecord } from './records.js';

const REMOVAL = /\.STREAM\.(PURGE|MSG\.DELETE)\.([^.]+)$/;

export class OwnRemovals {
  readonly #recordOf: (stream: string) => StreamRecord;
  readonly #removed = new Map<string, IntervalSet>();

  constructor(recordOf: (stream: string) => StreamRecord) {
    this.#recordOf = recordOf;
  }

  /** Takes any request of the test that was answered. */
  add(request: { readonly subject: string; readonly payload: Buffer }, response: Buffer): void {
    const [, verb, stream] = REMOVAL.exec(request.subject) ?? [];
    if (stream === undefined || parse(response)['success'] !== true) return;
    const { seq, filter, keep } = parse(request.payload);
    const removed = this.of(stream);
    this.#removed.set(stream, removed);
    if (verb !== 'PURGE') {
      removed.add(numberOf(seq), numberOf(seq));
      return;
    }
    const isSelected = (message: StreamMessage): boolean =>
      matches(textOf(filter) || '>', message.subject) && message.seq < (numberOf(seq) || Infinity);
    const newestFirst = this.#recordOf(stream)
      .messages.filter(isSelected)
      .sort((one, other) => other.seq - one.seq);
    for (const each of newestFirst.slice(numberOf(keep)).reverse()) removed.add(each.seq, each.seq);
  }

  of(stream: string): IntervalSet {
    return this.#removed.get(stream) ?? new IntervalSet();
  }
}

function parse(payload: Buffer): Json {
  return objectOf(attempt((): unknown => JSON.parse(payload.toString())));
}
