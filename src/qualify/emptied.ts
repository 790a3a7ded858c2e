/** What clients learn of a stream whose replicas all report that they are empty. */
import { counted, grouped } from '../base/text.js';
import { streamFacts } from '../verify/stream-facts.js';
import type { RecoveryOptions } from './stall-watch.js';
import type { Obstacle } from './symptoms.js';

/**
 * Null: its info and a get agree with them, or it has messages again. Errors: timeout, originRefused.
 *
 * @param end  the last sequence that it has to keep; 0: none
 */
export async function flawOfEmptied(
  name: string,
  end: number,
  { admin, monitor }: Pick<RecoveryOptions, 'admin' | 'monitor'>,
): Promise<Obstacle | null> {
  const { messages, bytes, last_seq: last } = streamFacts(await admin.streamInfo(name)).state;
  const isGiven = last > 0 && (await admin.messageAt(name, last)) !== null;
  if ([...monitor.copiesOf(name).values()].some((copy) => copy.messages > 0)) return null;
  if (last < end) {
    const what = `its info has ${grouped(last)} as the last sequence, instead of ${grouped(end)}`;
    return flaw('last sequence', end - last, what);
  }
  if (messages > 0) return flaw('counts', messages, `its info has ${counted(messages, 'message')}`);
  if (bytes > 0) return flaw('bytes', bytes, `its info has ${counted(bytes, 'byte')}`);
  return isGiven ? flaw('gets of removed messages', 1, `a get finds ${grouped(last)}`) : null;
}

function flaw(part: string, amount: number, what: string): Obstacle {
  return { symptom: 'misreported', amount, parts: [part], text: `it is empty, and ${what}` };
}
