/** Asks a stream for the last message of its subjects, as a KV bucket is read. Its index can lack what its store holds. */
import { spread } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { subjectOf } from '../nats/jetstream/batches.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { Copy } from './losses.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

const SUBJECTS_MAX = 100;

/** Errors: timeout, originRefused. */
export async function unfoundSubjects(
  admin: Pick<JetStreamAdmin, 'lastMessage' | 'messageAt'>,
  stream: Pick<TestedStream, 'name' | 'subjectOf'>,
  held: Copy['held'],
): Promise<Obstacle[]> {
  const lasts = new Map<string, number>();
  for (const [seq, message] of held) {
    const subject = message && stream.subjectOf(message);
    if (subject !== null) lasts.set(subject, seq);
  }
  const unfound: [string, number][] = [];
  for (const [subject, seq] of spread([...lasts], SUBJECTS_MAX)) {
    const last = await withRetries(() => admin.lastMessage(stream.name, subject));
    if (last !== null && last.seq >= seq && subjectOf(last) === subject) continue;
    // It may have been removed since it was read.
    if ((await withRetries(() => admin.messageAt(stream.name, seq))) !== null)
      unfound.push([subject, seq]);
  }
  return proven('misreported', unfound, ([subject, seq], amount) => {
    const example = `the first is ${grouped(seq)} on ${subject}`;
    return `it does not find the last message of ${counted(amount, 'subject')}: ${example}`;
  }).map((each) => ({ ...each, parts: ['subjects'] }));
}
