/** Finds the answers and reports of a stream that its own messages refute. */
import { counted, grouped } from '../base/text.js';
import type { Checked } from './check.js';
import type { Published } from './ledger.js';
import type { Copy } from './losses.js';
import { proven, type Obstacle } from './symptoms.js';

export function storedRefusals(refused: readonly Published[], found: Checked['found']): Obstacle[] {
  const seqs = refused.flatMap((message) => found.get(message) ?? []);
  return proven('misreported', seqs, (seq, amount) => {
    return `it has stored ${counted(amount, 'message')} that it refused, the first as ${grouped(seq)}`;
  }).map((each) => ({ ...each, parts: ['refusals'] }));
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
