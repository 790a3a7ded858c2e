/**
 * Checks the info of a stream that changes while it is read. Its content then refutes no small error,
 * but between two equal infos its server has to report the same.
 */
import { grouped } from '../base/text.js';
import type { Obstacle } from './symptoms.js';

const ATTEMPTS_MAX = 10;
/** With their parts in a symptom. */
const FIELDS = [
  ['first', 'first sequence'],
  ['last', 'last sequence'],
  ['messages', 'counts'],
  ['bytes', 'bytes'],
] as const;

export type Counts = Readonly<Record<(typeof FIELDS)[number][0], number>>;

/** Each asks anew; null: there was no answer. */
interface Reporters {
  readonly info: () => Promise<Counts | null>;
  readonly own: () => Promise<Counts | null>;
}

export function areEqual(one: Counts, other: Counts): boolean {
  return FIELDS.every(([field]) => one[field] === other[field]);
}

/** Null: the stream never stood still for that long. */
export async function stillInfoFlaws(server: string, ask: Reporters): Promise<Obstacle[] | null> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const [told, own, later] = [await ask.info(), await ask.own(), await ask.info()];
    if (told === null || own === null || later === null) return null;
    if (!areEqual(told, later)) continue;
    return FIELDS.filter(([field]) => told[field] !== own[field]).map(([field, part]) => ({
      symptom: 'misreported',
      amount: Math.abs(told[field] - own[field]),
      parts: [part],
      text: `${server} reports ${grouped(told[field])} in the stream's info, and ${grouped(own[field])} in /jsz (${part})`,
    }));
  }
  return null;
}
