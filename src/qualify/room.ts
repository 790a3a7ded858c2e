/** Whether a stream has room for a message. A server that refuses too soon may count wrongly, so the ledger bounds its counts. */
import { maxOf } from '../base/collections.js';
import { numberOf, type Json } from '../base/json.js';
import { mayRefuse } from './config.js';
import { bytesOf, type Published } from './ledger.js';
import { MARKER_BYTES, RECORD_BYTES, RECORD_BYTES_MAX } from './limits.js';
import type { TestedStream } from './stream.js';

/** @param state  as the stream reports it */
export function mayBeFull(
  { ledger, publisher, subjectOf, hasMarkers, possibleConfigs }: TestedStream,
  state: Json,
  next: Pick<Published, 'subject' | 'size'>,
): boolean {
  const refused = new Set(publisher.refused);
  const taken = ledger.messages.filter((message) => !refused.has(message));
  const sizes = taken.map((message) => bytesOf(message, subjectOf(message)));
  const largest = maxOf([hasMarkers ? MARKER_BYTES : 0, ...sizes]) + RECORD_BYTES.file;
  const subject = subjectOf({ ...next, id: -1, sentMs: 0, seq: null });
  const onSubject = taken.filter((each) => subjectOf(each) === subject).length + Number(hasMarkers);
  const [held, ofMessage] = [numberOf(state['messages']), next.size + RECORD_BYTES_MAX];
  const usage = {
    messages: held + 1,
    bytes: Math.min(numberOf(state['bytes']), held * largest) + ofMessage,
    ofSubject: Math.min(held, onSubject) + 1,
    ofMessage,
  };
  return possibleConfigs.some((config) => mayRefuse(config, usage));
}
