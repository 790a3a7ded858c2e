/** Finds the answers and reports of a stream that its own messages refute. */
import { counted, grouped } from '../base/text.js';
import type { Checked } from './check.js';
import type { Published } from './ledger.js';
import type { Copy } from './losses.js';
import { proven, type Obstacle } from './symptoms.js';

export function storedRefusals(refused: readonly Published[], found: Checked['found']): Obstacle[] {
  const seqs = refused.flatMap((message) => found.get(message) ?? []);
  return proven('misreported', seqs, (seq, amount) => {
    return `it has stored ${counted(amount, 'message')} that it refused or called a duplicate, the first as ${grouped(seq)}`;
  }).map((each) => ({ ...each, parts: ['refusals'] }));
}

/**
 * The acknowledgements that name a wrong sequence: one below the stream's first, or one above that of
 * a message that the same connection sent later.
 *
 * @param calmMs  since then no fault has held up a message
 */
export function misnumbered(
  messages: readonly Published[],
  firstSeq: number,
  calmMs: number,
): Obstacle[] {
  const early = messages.flatMap(({ seq }) => (seq !== null && seq < firstSeq ? seq : []));
  // A batch gets its sequences with its commit, so only the load counts.
  const seqs = messages.flatMap(({ seq, sentMs, headerBytes }) =>
    sentMs > calmMs && headerBytes === undefined ? (seq ?? []) : [],
  );
  const late = seqs.filter((seq, at) => seq > (seqs[at + 1] ?? Infinity));
  return [
    ...proven('shifted', early, (seq, amount) => {
      return `it has stored ${counted(amount, 'message')} below its first_seq, the first as ${grouped(seq)}`;
    }),
    ...proven('shifted', late, (seq, amount) => {
      const what = `${counted(amount, 'message')} behind a later one of the same connection`;
      return `it has stored ${what}, the first as ${grouped(seq)}`;
    }),
  ];
}

/**
 * @param reported  the number of its messages, just before it was read
 * @param mayRemove  whether some of them can have gone since
 */
export function miscount({ server, held }: Copy, reported: number, mayRemove: boolean): Obstacle[] {
  if (reported === held.size || (mayRemove && reported > held.size)) return [];
  const text = `${server} reports ${counted(reported, 'message')}, and holds ${grouped(held.size)}`;
  return [
    { symptom: 'misreported', amount: Math.abs(reported - held.size), parts: ['counts'], text },
  ];
}
