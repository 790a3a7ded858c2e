/** Where the replicas of a run keep their journals: in memory, in a temporary folder or in DIR. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import type { ExpectedJournal, SyncMode } from '../../core/journal/types.js';
import type { StartOptions } from '../../run/driver.js';
import { restartMsOf } from '../../scenario/faults/catalog.js';
import type { Plan } from '../../scenario/types.js';
import type { AcknowledgedFile } from './acknowledged-file.js';

/** Where one member keeps its journal, as its thread receives it. */
export interface JournalPlace {
  readonly folder: string;
  /** Null: the folder is removed after the run. */
  readonly sync: SyncMode | null;
  readonly expected?: ExpectedJournal | undefined;
}

export class Journals implements Disposable {
  readonly #folder: string;
  readonly #sync: SyncMode | null;
  readonly #acknowledged: AcknowledgedFile | undefined;

  private constructor(folder: string, sync: SyncMode | null, acknowledged?: AcknowledgedFile) {
    this.#acknowledged = acknowledged;
    this.#folder = folder;
    this.#sync = sync;
  }

  /** Null: journals are in memory, because no member has to come back. */
  static of(
    plan: Plan,
    { takesMore = false, journals }: StartOptions,
    acknowledged?: AcknowledgedFile,
  ): Journals | null {
    if (journals !== undefined) return new Journals(journals.dir, journals.sync, acknowledged);
    const comeBack = plan.faults.some(({ action }) => restartMsOf(action) !== null);
    if (!comeBack && !takesMore) return null;
    try {
      return new Journals(mkdtempSync(join(tmpdir(), 'lockstep-')), null);
    } catch (error) {
      if (!comeBack) return null;
      const { message } = toErrorData(error);
      const text =
        'restartAfter needs a folder for journals; set TMPDIR to one that can be written to';
      throw new LockstepError('usage', `${text} (${message})`);
    }
  }

  placeOf(member: Member): JournalPlace {
    const expected = this.#acknowledged?.expectedOf(member);
    return { folder: join(this.#folder, member), sync: this.#sync, expected };
  }

  /** What to tell the user when the real disk fails. */
  describeFailure(cause: string): string {
    const isFull = /\b(ENOSPC|EDQUOT|EFBIG)\b/.test(cause);
    const what = isFull
      ? 'has no room for the journals; make room'
      : `cannot keep the journals (${cause}); correct that`;
    return this.#sync === null
      ? `${dirname(this.#folder)} ${what}, or set TMPDIR to another folder`
      : `${this.#folder} ${what}, then repeat the command with --resume`;
  }

  /** The member never starts again. */
  discard(member: Member): void {
    rmSync(this.placeOf(member).folder, { recursive: true, force: true });
  }

  [Symbol.dispose](): void {
    if (this.#sync === null) rmSync(this.#folder, { recursive: true, force: true });
  }
}
