/**
 * A log keeps to its bounds: on uncommitted bytes, on all entries, on applied entries, and on the
 * distance between two checkpoints. It drops what every replica holds, and within its bounds it
 * keeps what a follower may still need. src/base/limits.ts.
 */
import type { Persist } from '../../../core/raft/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife, type Life, type Say } from './invariant.js';
import { isOfLeader } from './messages.js';

export const logBounded = ofLife('log bounded', (life, say) => {
  let applied = 0;
  const bounds = new LogBounds(life, (text) => say(`${life.node.member} ${text}`));
  return {
    started: (replica) => bounds.started(replica),
    apply: ({ index }) => (applied = index),
    written: (write) => bounds.written(write, applied),
    propose: ({ refused }) => (bounds.hasAccepted ||= refused === null),
    reads(message, { log }) {
      if (!isOfLeader(message, log.term) || !('released' in message)) return;
      bounds.mayDrop = Math.max(bounds.mayDrop, message.released);
      if (message.type === 'heartbeat') bounds.mustDrop = message.released;
    },
    worked: (replica) => bounds.worked(replica),
  };
});

class LogBounds {
  /** Whether a proposal was accepted in this turn. */
  hasAccepted = false;
  /** Up to where leaders released the log: in any message, and in the last heartbeat. */
  mayDrop = 0;
  mustDrop = 0;
  readonly #life: Life;
  readonly #say: Say;
  /** The running sum of the entries' bytes, by index. */
  readonly #sums: number[] = [];
  #base = 0;
  #cut = 0;

  constructor(life: Life, say: Say) {
    this.#life = life;
    this.#say = say;
  }

  started({ log, applied }: Replica): void {
    this.#base = this.#cut = applied;
    for (let index = applied + 1; index <= log.lastIndex; index++) {
      this.#add(index, log.entry(index)!.bytes.length);
    }
  }

  written({ cuts = [], entries }: Persist, applied: number): void {
    for (const { index, commands } of cuts) {
      if (commands !== null) this.#base = index;
      else if (!this.#isCutDue(index) || this.#isCutDue(index - 1)) {
        this.#say(
          `checkpoints its log at ${this.#cut} and next at ${index}, not at the set distance`,
        );
      }
      this.#cut = index;
    }
    if (this.#life.run.hasRaft && applied > this.#cut && this.#isCutDue(applied)) {
      this.#say(`applied entry ${applied} and writes no checkpoint after ${this.#cut}`);
    }
    for (const { index, bytes } of entries) this.#add(index, bytes.length);
  }

  worked(replica: Replica): void {
    const { log, applied } = replica;
    const before = this.#base;
    while (this.#base < log.lastIndex && log.entry(this.#base + 1) === undefined) this.#base++;
    const base = this.#base;
    if (this.hasAccepted && log.role === 'leader') this.#accepted(replica);
    this.hasAccepted = false;
    if (!this.#life.run.hasRaft) return;
    if (log.role === 'leader') this.#leads(replica);
    if (base < applied && (base < this.mustDrop || !this.#mayKeep(base, applied))) {
      this.#say(`keeps the applied entries ${base + 1}..${applied}`);
    } else if (base > before && base > applied)
      this.#say(`dropped entry ${base} before applying it`);
    else if (base > before && base > this.mayDrop && this.#mayKeep(base - 1, applied)) {
      const { run, node } = this.#life;
      const lacks = run.votersOf(node).find(({ disk }) => disk.longest < base);
      if (lacks !== undefined) this.#say(`dropped entry ${base}, which ${lacks.member} lacks`);
    }
  }

  #leads({ log }: Replica): void {
    const { run, node, followers } = this.#life;
    let least = log.commit;
    for (const voter of run.votersOf(node)) {
      if (voter !== node) least = Math.min(least, followers.of(voter.member).holds);
    }
    this.mayDrop = Math.max(this.mayDrop, least);
  }

  #accepted({ log }: Replica): void {
    const { uncommittedBytesMax, logEntriesMax } = this.#life.run.limits;
    const bytes = this.#bytes(log.commit, log.lastIndex);
    const counted = log.status().uncommittedBytes;
    const entries = log.lastIndex - this.#base;
    if (counted !== bytes) this.#say(`counts ${counted} uncommitted bytes and has ${bytes}`);
    else if (bytes > uncommittedBytesMax) this.#say(`accepted ${bytes} uncommitted bytes`);
    else if (entries > logEntriesMax && log.entry(log.lastIndex)?.kind === 'batch') {
      this.#say(`let its log grow to ${entries} entries`);
    }
  }

  #mayKeep(after: number, last: number): boolean {
    const { keptEntriesMax, keptBytesMax, logEntriesMax } = this.#life.run.limits;
    const most = Math.min(keptEntriesMax, logEntriesMax / 2);
    return last - after <= most && this.#bytes(after, last) <= keptBytesMax;
  }

  #isCutDue(index: number): boolean {
    const { cutEntries, cutBytes } = this.#life.run.limits;
    return index - this.#cut >= cutEntries || this.#bytes(this.#cut, index) >= cutBytes;
  }

  #add(index: number, bytes: number): void {
    this.#sums[index] = (this.#sums[index - 1] ?? 0) + bytes;
  }

  #bytes(after: number, last: number): number {
    return (this.#sums[last] ?? 0) - (this.#sums[after] ?? 0);
  }
}
