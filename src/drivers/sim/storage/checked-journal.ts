/**
 * The real journal on a simulated file system, held to the promises of docs/journals.md: when it
 * acknowledges a write, and when it recovers after a crash.
 */
import { isDeepStrictEqual } from 'node:util';
import { toErrorData, type ErrorData } from '../../../base/errors.js';
import type { Hasher } from '../../../base/hasher.js';
import type { Prng } from '../../../base/prng.js';
import { FileJournal } from '../../../core/journal/file-journal.js';
import type { ExpectedJournal, SyncMode } from '../../../core/journal/types.js';
import type { Persist, RaftJournal } from '../../../core/raft/types.js';
import type { Tuning } from '../../../scenario/sim-block.js';
import { SimFileSystem, type Device, type FileWrite, type Survivors } from './file-system.js';
import { LogModel } from './log-model.js';

export interface CheckedJournalOptions {
  readonly prng: Prng;
  readonly hasher: Hasher;
  /** With settings, each crash also tries recoveries from worse: a power loss, a flipped bit. */
  readonly settings?: Tuning['journal'];
  /** The term of an applied entry that this journal may never have held. */
  readonly termOf: (index: number) => number;
  /** Receives each broken promise. */
  readonly violated: (text: string) => void;
}

/** A write that the replica has not seen complete. */
interface Pending {
  readonly write: Persist;
  readonly mustSync: boolean;
  /** Where it went; null until the flush. */
  place: FileWrite | null;
  /** The last write that was known to be synced before the flush. */
  vouchesFor: FileWrite | null;
  isAcknowledged: boolean;
}

const EMPTY: RaftJournal = { term: 0, vote: null, baseIndex: 0, baseTerm: 0, entries: [] };
/** In mode `50ms` a sync has begun by then. Repeated on purpose: the journal's value could be wrong. */
const SYNC_BEGUN_MS = 51;

export class CheckedJournal {
  /** The writes that completed, and all that were handed over. */
  durable: LogModel;
  written: LogModel;
  /** Why the journal stopped; null while it works. */
  error: ErrorData | null = null;
  readonly #options: CheckedJournalOptions;
  readonly #mode: SyncMode;
  readonly #files: SimFileSystem;
  readonly #trials: Prng;
  #journal: FileJournal;
  #recovered: RaftJournal | Error;
  #pending: Pending[] = [];
  #syncsRunning = 0;
  #watchesSync = false;
  #hasFailedSync = false;
  /** The last write that completed, that had to be synced, and that a completed one vouches for. */
  #completed: FileWrite | null = null;
  #synced: FileWrite | null = null;
  #vouched: FileWrite | null = null;
  /** What `--resume` would require after a reboot: the journal's own last word on what is synced. */
  #expected: ExpectedJournal | undefined;

  constructor(device: Device, options: CheckedJournalOptions) {
    this.#options = options;
    this.#mode = options.settings?.sync ?? 'always';
    this.#trials = options.prng.fork('trials');
    this.durable = new LogModel(options.termOf);
    this.written = new LogModel(options.termOf);
    const sync: Device['sync'] = (ended) => {
      this.#syncsRunning++;
      device.sync((error) => {
        this.#syncsRunning--;
        this.#hasFailedSync ||= error !== null;
        ended(error);
        if (this.#hasFailedSync && this.#syncsRunning === 0 && this.error === null)
          options.violated('ignores a failed sync');
      });
    };
    this.#files = new SimFileSystem({ ...device, sync }, options.prng);
    this.#journal = this.#open(this.#files);
    this.#recovered = tryRecovery(this.#journal);
  }

  /** What the journal found after the last crash. Errors: those of its recovery. */
  get recovered(): RaftJournal | null {
    if (this.#recovered instanceof Error) throw this.#recovered;
    return this.#recovered === EMPTY ? null : this.#recovered;
  }

  write(write: Persist): void {
    const mustSync = this.#mode === 'always' || isSyncedInEveryMode(write, this.written);
    this.written.add(write);
    this.#pending.push({
      write,
      mustSync,
      place: null,
      vouchesFor: this.#synced,
      isAcknowledged: false,
    });
    this.#journal.write(write);
  }

  flush(): void {
    if (this.#pending.at(-1)?.place !== null) return;
    this.#journal.flush();
    const pending = this.#pending;
    for (let at = pending.length - 1; at >= 0 && pending[at]!.place === null; at--) {
      pending[at]!.place = this.#files.lastWrite;
    }
    if (this.#mode === '50ms' && !this.#watchesSync) this.#watchSync();
  }

  /** Counts the oldest pending write as durable. False: the journal has not acknowledged it. */
  complete(): boolean {
    if (this.#pending[0]?.isAcknowledged !== true) return false;
    const { write, place, vouchesFor } = this.#pending.shift()!;
    this.durable.add(write);
    this.#completed = place;
    this.#vouched = vouchesFor;
    return true;
  }

  /**
   * Crashes and recovers. Returns whether a write was torn. Without `always`, raft is safe only if
   * processes die and the power stays, so completed writes are spared there.
   */
  crash(survivors: Survivors): boolean {
    if (this.#mode !== 'always') this.#tryPowerLoss();
    const isTorn = this.#files.losePower(
      survivors,
      this.#mode === 'always' ? null : this.#completed,
    );
    const triesDamage = this.#options.settings !== undefined && this.#vouched !== null;
    const damaged = triesDamage ? this.#files.clone(this.#trials, this.#vouched) : null;
    this.#journal = this.#open(this.#files, this.#expected);
    this.#recovered = tryRecovery(this.#journal);
    this.#checkRecovery(this.#recovered);
    if (damaged !== null) this.#tryDamage(damaged);
    this.written = this.durable.clone();
    this.#pending = [];
    this.#syncsRunning = 0;
    this.#hasFailedSync = false;
    this.#watchesSync = false;
    this.error = null;
    return isTorn;
  }

  #open(disk: SimFileSystem, expected?: ExpectedJournal): FileJournal {
    const { hasher, settings } = this.#options;
    return new FileJournal({
      disk,
      hasher,
      sync: this.#mode,
      expected,
      ...(settings?.segmentBytes !== undefined && { segmentBytesMax: settings.segmentBytes }),
      completed: (ticket, error) => {
        if (error === null) this.#acknowledge(ticket);
        else this.error = error;
      },
    });
  }

  #acknowledge(ticket: number): void {
    const { violated } = this.#options;
    if (this.error !== null) violated(`acknowledges write ${ticket} after a failure`);
    const { position } = this.#journal;
    if (position !== null && position.synced > 0)
      this.#expected = { id: position.id, writes: position.synced };
    for (const pending of this.#pending) {
      if (pending.write.ticket > ticket) return;
      pending.isAcknowledged = true;
      if (!pending.mustSync) continue;
      this.#synced = pending.place ?? this.#files.lastWrite;
      if (this.#synced === null || !this.#files.isDurable(this.#synced)) {
        violated(`acknowledges write ${pending.write.ticket} before it is synced`);
      }
    }
  }

  #watchSync(): void {
    const write = this.#files.lastWrite!;
    this.#watchesSync = true;
    this.#files.after(SYNC_BEGUN_MS, () => {
      this.#watchesSync = false;
      if (this.error !== null) return;
      if (this.#syncsRunning === 0 && !this.#files.isDurable(write)) {
        this.#options.violated('has begun no sync 50 ms after a write');
      } else if (!this.#files.isDurable(this.#files.lastWrite!)) this.#watchSync();
    });
  }

  /** The journal has to hold every completed write, and then any number of the pending ones. */
  #checkRecovery(found: RaftJournal | Error): void {
    const { violated } = this.#options;
    if (found instanceof Error) return violated(`cannot be read after a crash: ${found.message}`);
    const { lastWrite } = this.#files;
    if (lastWrite !== null && !this.#files.isDurable(lastWrite))
      violated('does not sync what it recovers');
    const model = this.durable.clone();
    for (let next = 0; !model.matches(found, this.#mode !== 'always'); next++) {
      const pending = this.#pending[next];
      if (pending === undefined) {
        const held = describe(found, found.baseIndex + found.entries.length);
        const owed = describe(this.durable, this.durable.lastIndex);
        return violated(`recovers a log that it was not given (${held}); it had completed ${owed}`);
      }
      model.add(pending.write);
    }
    this.durable = model.clone(found.baseIndex);
  }

  #tryPowerLoss(): void {
    const { violated } = this.#options;
    const files = this.#files.clone(this.#trials);
    files.losePower('random', null);
    const found = tryRecovery(this.#open(files, this.#expected));
    if (found instanceof Error)
      return violated(`could not be read after a power loss: ${found.message}`);
    const { term, vote } = this.durable;
    if (found.term < term || (found.term === term && vote !== null && found.vote !== vote)) {
      violated(`would forget term ${term} or its vote in a power loss`);
    }
  }

  /** Damage to a synced write is refused, unless it hit padding and changes nothing. */
  #tryDamage(files: SimFileSystem): void {
    const found = tryRecovery(this.#open(files));
    const isRight =
      found instanceof Error
        ? toErrorData(found).code === 'usage'
        : isDeepStrictEqual(found, this.#recovered);
    if (!isRight) this.#options.violated('would not refuse a flipped bit in a synced write');
  }
}

function tryRecovery(journal: FileJournal): RaftJournal | Error {
  try {
    return journal.recover() ?? EMPTY;
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}

/** A new term, a vote or a change of members. */
function isSyncedInEveryMode(
  { term, vote, cuts = [], entries }: Persist,
  before: LogModel,
): boolean {
  return (
    term !== before.term ||
    vote !== before.vote ||
    entries.some(({ kind }) => kind === 'config') ||
    cuts.some(({ commands, membership }) => commands !== null && membership !== undefined)
  );
}

function describe({ term, vote }: Pick<Persist, 'term' | 'vote'>, lastIndex: number): string {
  return `term ${term}, vote ${vote ?? 'none'}, ${lastIndex} entries`;
}
