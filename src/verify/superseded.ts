/**
 * Applies `max_msgs_per_subject` of a mirror when not all of it was read in order. A missing
 * message is explained once that many later ones exist on its subject, at the mirror or at its
 * origin. All earlier ones are then explained too, so each subject is checked from its last missing
 * message backwards. A rollup explains all that came before it on its subject.
 */
import { getOrInsert } from '../base/collections.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { StoredMessage } from '../core/stream/types.js';
import { pendingOnSubjects } from './backlog.js';
import { headerOf, isAskable } from './record-compare.js';
import { Selection } from './selection.js';
import type { Reads, Side, Sides } from './resolve-streams.js';
import type { StreamFacts } from './stream-facts.js';

/** About 200 MB of kept sequences. Missing messages beyond this number are not checked. */
const SEQUENCES_MAX = 1_000_000;
/** Subjects checked concurrently. */
const AT_ONCE = 32;
/** Up to this limit, later messages are requested one by one, which is cheaper than a consumer. */
const SINGLY_MAX = 8;

/** Whether a later message can remove one from the mirror and leave it in the origin. */
export function mayReplace(mirror: StreamFacts): boolean {
  return mirror.maxPerSubject > 0 || rollsUpAlone(mirror);
}

/** A transform may join subjects, and a rollup then removes more than it did in the origin. */
function rollsUpAlone({ allowsRollup, mirror }: StreamFacts): boolean {
  return allowsRollup && !new Selection(mirror).keepsSubjects;
}

/** Missing messages by their subject at the origin. */
export class Superseded {
  readonly #bySubject = new Map<string, number[]>();
  #count = 0;

  /**
   * Call in rising order of sequence. False: the later messages on its subject cannot be checked.
   */
  missing({ seq, subject }: StoredMessage): boolean {
    const name = Buffer.from(subject).toString();
    if (this.#count === SEQUENCES_MAX || !isAskable(name)) return false;
    this.#count++;
    getOrInsert(this.#bySubject, name, () => []).push(seq);
    return true;
  }

  /** Reports the explained sequences to `explained`. Errors: timeout, originRefused. */
  async explain(
    reads: Reads,
    selection: Selection,
    explained: (seq: number) => void,
  ): Promise<void> {
    const subjects = this.#bySubject.entries();
    const ask = async (): Promise<void> => {
      for (const [subject, seqs] of subjects) {
        if (reads.pause()) return;
        const names = { origin: subject, mirror: selection.rewritten(subject) ?? subject };
        for (const seq of seqs.slice(0, await explainedUpTo(reads, names, seqs))) explained(seq);
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, ask));
  }
}

/** How many of these, from the first on, have enough later messages on their subject. */
async function explainedUpTo(
  { sides, facts }: Reads,
  subject: Readonly<Record<keyof Sides, string>>,
  seqs: readonly number[],
): Promise<number> {
  const limit = facts.mirror.maxPerSubject;
  const rollup = rollsUpAlone(facts.mirror) ? await rollupOn(sides.mirror, subject.mirror) : 0;
  const rolledUp = seqs.filter((seq) => seq < rollup).length;
  if (limit <= 0) return rolledUp;
  // The missing messages themselves count as later ones for those before them.
  const certain = Math.max(rolledUp, seqs.length - limit);
  for (let upTo = seqs.length; upTo > certain; upTo--) {
    for (const side of ['mirror', 'origin'] as const) {
      if (facts[side].retention !== 'limits') continue;
      if (await isSuperseded(sides[side], subject[side], seqs[upTo - 1]!, limit)) return upTo;
    }
  }
  return certain;
}

/** The sequence of the subject's first message if that is a rollup; otherwise 0. */
async function rollupOn({ access: { api }, stream }: Side, subject: string): Promise<number> {
  const first = await withRetries(() => api.messageFrom(stream, 1, subject));
  return first === null || headerOf(first.headers, 'Nats-Rollup') === null ? 0 : first.seq;
}

async function isSuperseded(
  { access: { api }, stream }: Side,
  subject: string,
  seq: number,
  limit: number,
): Promise<boolean> {
  if (limit > SINGLY_MAX) {
    return (await pendingOnSubjects(api, stream, seq + 1, [subject])) >= limit;
  }
  let last = seq;
  for (let later = 0; later < limit; later++) {
    const next = last + 1;
    const found = await withRetries(() => api.messageFrom(stream, next, subject));
    if (found === null) return false;
    last = found.seq;
  }
  return true;
}
