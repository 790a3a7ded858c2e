/**
 * The state machine of one replica: its store, and how far the log was applied to it. It starts
 * from the last cut of its journal, and sends parts of itself to followers that lack compacted
 * entries.
 */
import { invariant } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { CUT_BYTES, KEPT_ENTRIES_MAX } from '../../base/limits.js';
import { decodeMembership, type Membership } from '../../base/membership.js';
import type { Chunk, Cut, Entry, RaftJournal, StateMachine } from '../raft/types.js';
import { chainHash, Store } from '../stream/store.js';
import type { ApplyOutcome } from '../stream/types.js';
import { Cuts, type CutLimits, type Reached } from './checkpoints.js';

export interface MachineOptions {
  readonly hasher: Hasher;
  readonly limits: Partial<CutLimits>;
  readonly journal: RaftJournal | null;
  /** Returns zeroed bytes that are never reused. */
  readonly allocate: (size: number) => Uint8Array;
}

export class Machine implements StateMachine {
  readonly store: Store;
  readonly #hasher: Hasher;
  readonly #allocate: MachineOptions['allocate'];
  readonly #cuts: Cuts;
  #applied = 0;
  #term = 0;
  #hash = 0n;
  #stored = 0;
  #membership: Membership | undefined;
  /** The entry after which the store knew its origin. Infinite: it does not know it yet. */
  #namedAt = Infinity;

  constructor({ hasher, limits, journal, allocate }: MachineOptions) {
    this.store = new Store({ hasher });
    this.#hasher = hasher;
    this.#allocate = allocate;
    this.#cuts = new Cuts({
      cutBytes: limits.cutBytes ?? CUT_BYTES,
      cutEntries: limits.cutEntries ?? KEPT_ENTRIES_MAX,
    });
    for (const { index, term, hash, membership, commands } of journal?.applied ?? []) {
      for (const { bytes, count } of commands) this.#take(bytes, count);
      this.#membership = membership;
      this.#reach(index, term, hash);
      this.#cuts.add(this.#state);
    }
    invariant(this.#applied === (journal?.baseIndex ?? 0), 'the journal holds the applied state');
  }

  /** The last applied entry, and its term. */
  get applied(): number {
    return this.#applied;
  }

  get term(): number {
    return this.#term;
  }

  /** Chained over every applied entry: equal on all replicas at an equal applied index. */
  get hash(): bigint {
    return this.#hash;
  }

  /** Messages that the store took, skips not counted. */
  get stored(): number {
    return this.#stored;
  }

  /** The last membership that was applied. Undefined: still that of the founders. */
  get membership(): Membership | undefined {
    return this.#membership;
  }

  get position(): number {
    return this.store.lastSeq;
  }

  /** Checks every command of the entry and never stops in the middle of it. */
  apply({ kind, bytes, count, index, term }: Entry): ApplyOutcome {
    if (kind === 'config') this.#membership = decodeMembership(bytes);
    // Hashing first streams the bytes into the cache. The store's walk would miss at each record.
    const hash = this.#hasher.hash64(bytes, this.#hash);
    const outcome = this.#take(bytes, count);
    this.#reach(index, term, chainHash(hash, outcome, this.#hasher));
    return outcome;
  }

  /** Takes the leader's commands in place of the entries that led to them. */
  install({ index, term, hash, membership, commands }: Chunk): ApplyOutcome {
    this.#membership = membership;
    const outcome = this.#take(commands.bytes, commands.count);
    this.#reach(index, term, hash);
    this.#cuts.add(this.#state);
    return outcome;
  }

  /** Makes the last applied entry a cut if one is due. Null: none is. */
  cut(): Cut | null {
    if (!this.#cuts.isDue(this.#applied)) return null;
    this.#cuts.add(this.#state);
    return this.#here;
  }

  chunkAfter(from: number, after: number, bytes = 0): Chunk | null {
    if (from >= this.#applied) return null;
    const { index, term, hash, membership, last } = this.#cuts.after(from, this.#state, bytes);
    const range = { after, last, isNamed: index >= this.#namedAt };
    const commands = this.store.commandsBetween(range, this.#allocate);
    return { index, term, hash, membership, after, commands };
  }

  get #here(): Cut {
    return {
      index: this.#applied,
      term: this.#term,
      hash: this.#hash,
      membership: this.#membership,
    };
  }

  get #state(): Reached {
    const { index, term, hash, membership } = this.#here;
    return { index, term, hash, membership, last: this.store.lastSeq };
  }

  #take(bytes: Uint8Array, count: number): ApplyOutcome {
    const outcome = this.store.apply(bytes, count);
    this.#stored += outcome.stored;
    this.#cuts.took(bytes.length, outcome.stored);
    return outcome;
  }

  #reach(index: number, term: number, hash: bigint): void {
    this.#applied = index;
    this.#term = term;
    this.#hash = hash;
    if (this.#namedAt === Infinity && this.store.identity !== null) this.#namedAt = index;
  }
}
