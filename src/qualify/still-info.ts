/**
 * Checks the info of a stream that changes while it is read. Its content then refutes no small error,
 * but between two equal infos its server has to report the same, and so has an info between two equal reports.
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

/** A report of the server, and the infos that have followed it. */
interface Begun {
  readonly own: Counts;
  readonly infos: readonly Counts[];
}

/** Null: the stream never stood still for that long. */
export async function stillInfoFlaws(
  server: string,
  ask: Reporters,
  begun: Begun,
): Promise<Obstacle[] | null> {
  let { own: earlier, infos } = begun;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const [own, later] = [await ask.own(), await ask.info()];
    if (own === null || later === null) return null;
    if (areEqual(earlier, own))
      return flawsOf(server, infos.find((each) => !areEqual(each, own)) ?? own, own);
    if (areEqual(infos.at(-1)!, later)) return flawsOf(server, later, own);
    [earlier, infos] = [own, [later]];
  }
  return null;
}

function flawsOf(server: string, told: Counts, own: Counts): Obstacle[] {
  return FIELDS.filter(([field]) => told[field] !== own[field]).map(([field, part]) => ({
    symptom: 'misreported',
    amount: Math.abs(told[field] - own[field]),
    parts: [part],
    text: `${server} reports ${grouped(told[field])} in the stream's info, and ${grouped(own[field])} in /jsz (${part})`,
  }));
}
