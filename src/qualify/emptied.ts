/** Checks the info and a get of an empty stream against the reports of its replicas. */
import { maxOf, minOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { streamFacts } from '../verify/stream-facts.js';
import type { RecoveryOptions } from './stall-watch.js';
import type { Obstacle } from './symptoms.js';

/** Null: its info and a get agree with its replicas, or it is not empty. Errors: timeout, originRefused. */
export async function flawOfEmptied(
  name: string,
  { admin, monitor }: Pick<RecoveryOptions, 'admin' | 'monitor'>,
): Promise<Obstacle | null> {
  const copies = monitor.copiesOf(name);
  if (copies.get(monitor.leaderOf(name) ?? '')?.messages !== 0) return null;
  const { state } = streamFacts(await admin.streamInfo(name));
  const { messages, bytes, first_seq: first, last_seq: last } = state;
  const ends = Array.from(copies.values(), (copy) => copy.last);
  const end = Math.min(Math.max(last, minOf(ends)), maxOf(ends));
  if (last !== end) {
    const what = `its info ends at ${grouped(last)}, not at ${grouped(end)}`;
    return flaw('last sequence', Math.abs(end - last), what);
  }
  if (first > last + 1) {
    const what = `its info begins at ${grouped(first)} and ends at ${grouped(last)}`;
    return flaw('first sequence', first - last - 1, what);
  }
  if (messages > 0) return flaw('counts', messages, `its info has ${counted(messages, 'message')}`);
  if (bytes > 0) return flaw('bytes', bytes, `its info has ${counted(bytes, 'byte')}`);
  const isGiven = last > 0 && (await admin.messageAt(name, last)) !== null;
  return isGiven ? flaw('gets of removed messages', 1, `a get finds ${grouped(last)}`) : null;
}

function flaw(part: string, amount: number, what: string): Obstacle {
  return { symptom: 'misreported', amount, parts: [part], text: `it is empty, and ${what}` };
}
