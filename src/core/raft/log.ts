/**
 * The log in memory: entries above a base, whose index and term are kept for the consistency check
 * of section 5.3. Everything at or below the base was applied by this member.
 *
 * The membership is that of the last config entry, committed or not (dissertation, section 4.1).
 */
import { invariant } from '../../base/errors.js';
import { decodeMembership, type Membership } from '../../base/membership.js';
import type { Entry } from './types.js';

/** Released entries are cut off in blocks, so that releasing costs O(1) amortised. */
const CUT_AT = 1_024;

interface Config {
  readonly index: number;
  readonly membership: Membership;
}

export class Log {
  #entries: Entry[] = [];
  /** Released entries at the front of the array that were not cut off yet. */
  #released = 0;
  #baseIndex: number;
  #baseTerm: number;
  /** Bytes of all entries above the base. */
  #bytes = 0;

  /** The membership at the base, then that of each config entry after it. */
  #configs: Config[];

  constructor(baseIndex: number, baseTerm: number, membership: Membership) {
    this.#baseIndex = baseIndex;
    this.#baseTerm = baseTerm;
    this.#configs = [{ index: baseIndex, membership }];
  }

  /** The membership in force, and the index from which on it is. */
  get config(): Config {
    return this.#configs[this.#configs.length - 1]!;
  }

  get baseIndex(): number {
    return this.#baseIndex;
  }

  get lastIndex(): number {
    return this.#baseIndex + this.size;
  }

  get lastTerm(): number {
    return this.size === 0 ? this.#baseTerm : this.#entries.at(-1)!.term;
  }

  get size(): number {
    return this.#entries.length - this.#released;
  }

  get bytes(): number {
    return this.#bytes;
  }

  entry(index: number): Entry | undefined {
    if (index <= this.#baseIndex) return undefined;
    return this.#entries[index - this.#baseIndex - 1 + this.#released];
  }

  /** The term at an index; undefined below the base and beyond the last. */
  termAt(index: number): number | undefined {
    if (index === this.#baseIndex) return this.#baseTerm;
    return this.entry(index)?.term;
  }

  append(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, `entry ${entry.index} follows the last`);
    this.#entries.push(entry);
    this.#bytes += entry.bytes.length;
    if (entry.kind !== 'config') return;
    this.#configs.push({ index: entry.index, membership: decodeMembership(entry.bytes) });
  }

  /** Drops the entry at this index and all after it. */
  truncateFrom(index: number): void {
    invariant(index > this.#baseIndex, `entry ${index} was not released`);
    for (let at = index; at <= this.lastIndex; at++) this.#bytes -= this.entry(at)!.bytes.length;
    this.#entries.length = index - this.#baseIndex - 1 + this.#released;
    while (this.config.index >= index) this.#configs.pop();
  }

  /** Drops every entry. The log continues after this index. */
  restart(baseIndex: number, baseTerm: number, membership: Membership): void {
    this.#configs = [{ index: baseIndex, membership }];
    this.#entries = [];
    this.#released = 0;
    this.#bytes = 0;
    this.#baseIndex = baseIndex;
    this.#baseTerm = baseTerm;
  }

  /** Entries from an index on, at least one, up to a number of bytes. */
  slice(from: number, bytesMax: number): Entry[] {
    const { lastIndex } = this;
    let bytes = 0;
    let end = from;
    for (; end <= lastIndex; end++) {
      bytes += this.entry(end)!.bytes.length;
      if (bytes > bytesMax && end > from) break;
    }
    const first = from - this.#baseIndex - 1 + this.#released;
    return this.#entries.slice(first, first + end - from);
  }

  /** The largest index at or below `index` whose term is at most `term` (fast backtracking). */
  lastAtMost(index: number, term: number): number {
    let at = Math.min(index, this.lastIndex);
    while (at > this.#baseIndex && this.termAt(at)! > term) at--;
    return at;
  }

  /** Drops the oldest entries up to `index` while those up to there exceed a bound. */
  keep(index: number, entriesMax: number, bytesMax: number): void {
    if (index <= this.#baseIndex) return;
    let bytes = this.#bytes;
    for (let at = index + 1; at <= this.lastIndex; at++) bytes -= this.entry(at)!.bytes.length;
    let base = this.#baseIndex;
    while (base < index && (index - base > entriesMax || bytes > bytesMax)) {
      bytes -= this.entry(++base)!.bytes.length;
    }
    this.releaseTo(base);
  }

  releaseTo(index: number): void {
    if (index <= this.#baseIndex) return;
    this.#baseTerm = this.termAt(index)!;
    for (let at = this.#baseIndex + 1; at <= index; at++) {
      this.#bytes -= this.entry(at)!.bytes.length;
    }
    this.#released += index - this.#baseIndex;
    this.#baseIndex = index;
    while (this.#configs.length > 1 && this.#configs[1]!.index <= index) this.#configs.shift();
    if (this.#released < CUT_AT && this.#released < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#released);
    this.#released = 0;
  }
}
