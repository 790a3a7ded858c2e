/** Where the replicas of a run keep their journals: in memory, in a temporary folder or in DIR. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { Member } from '../../base/member.js';
import type { SyncMode } from '../../core/journal/types.js';
import type { StartOptions } from '../../run/driver.js';
import { restartMsOf } from '../../scenario/faults/catalog.js';
import type { Plan } from '../../scenario/types.js';

/** Where one member keeps its journal, as its thread receives it. */
export interface JournalPlace {
  readonly folder: string;
  /** Null: the folder is removed after the run. */
  readonly sync: SyncMode | null;
}

export class Journals implements Disposable {
  readonly #folder: string;
  readonly #sync: SyncMode | null;

  private constructor(folder: string, sync: SyncMode | null) {
    this.#folder = folder;
    this.#sync = sync;
  }

  /** Null: journals are in memory, because no member has to come back. */
  static of(plan: Plan, { takesMore = false, journals }: StartOptions): Journals | null {
    if (journals !== undefined) return new Journals(journals.dir, journals.sync);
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
    return { folder: join(this.#folder, member), sync: this.#sync };
  }

  /** The member never starts again. */
  discard(member: Member): void {
    rmSync(this.placeOf(member).folder, { recursive: true, force: true });
  }

  [Symbol.dispose](): void {
    if (this.#sync === null) rmSync(this.#folder, { recursive: true, force: true });
  }
}
