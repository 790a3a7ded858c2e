/**
 * acknowledged.json, beside the journals: which journals belong to the run, and how much they must
 * hold at least. A journal that lost its end looks whole, so `--resume` cannot ask the journals.
 *
 * The main thread records only what has already happened. An old version of the file is therefore
 * a weaker bound, never a wrong one.
 */
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { decideOn, type Decision } from '../../base/decision.js';
import type { Member } from '../../base/member.js';
import { jsonFile } from '../../base/text.js';
import type { ExpectedJournal, JournalPosition } from '../../core/journal/types.js';
import { removeQuietly, textIn } from '../../io/directory.js';
import { replaceFile } from '../../io/output-file.js';
import type { KeptJournals } from '../../run/driver.js';
import { readKeptFile } from './roster-file.js';

export const ACKNOWLEDGED_FILE = 'acknowledged.json';
/** The least time between two saves. */
const SAVE_EVERY_MS = 100;

/** `written` outlives a killed process, `synced` also a power loss. */
const bounds = z.object({ written: z.int().min(0), synced: z.int().min(0) });
const schema = z.object({
  format: z.literal(1),
  /** The boot of the machine in which `written` holds. Empty: the system does not name its boots. */
  boot: z.string(),
  /** The last sequence that a leader applied. */
  sequence: bounds,
  /** By member: the identity of its journal, and the number of its last write. */
  journals: z.record(z.string(), bounds.extend({ id: z.string() })),
});

type Acknowledged = z.infer<typeof schema>;

/** Writes the file of a run that has not begun. */
export function createAcknowledgedFile(dir: string): void {
  replaceFile(join(dir, ACKNOWLEDGED_FILE), jsonFile(nothingAcknowledged()), true);
}

export class AcknowledgedFile implements AsyncDisposable {
  /** False: the run resumes a folder without this file, as releases before it left them. */
  readonly hasBounds: boolean;
  /** The sequence up to which the replicas must hold everything at the start. */
  readonly requiredSequence: number;
  readonly #file: string;
  readonly #syncsAlways: boolean;
  readonly #onFailure: (error: unknown) => void;
  readonly #atStart: Acknowledged;
  readonly #state: Acknowledged;
  #saving = Promise.resolve();
  /** Set from when a save is planned until it has ended. */
  #timer: NodeJS.Timeout | null = null;
  #isChanged = false;
  #isSaving = false;
  #isClosed = false;

  /** Errors: usage, if the file is damaged. */
  constructor({ dir, sync, resume }: KeptJournals, onFailure: (error: unknown) => void) {
    this.#onFailure = onFailure;
    this.#file = join(dir, ACKNOWLEDGED_FILE);
    this.#syncsAlways = sync === 'always';
    const found = resume ? readKeptFile(this.#file, schema) : nothingAcknowledged();
    const boot = bootId();
    this.hasBounds = found !== null;
    this.#state = { ...(found ?? nothingAcknowledged()), boot };
    if (boot === '' || found?.boot !== boot) this.#forgetUnsynced();
    this.#atStart = structuredClone(this.#state);
    this.requiredSequence = this.#atStart.sequence.written;
  }

  /** Undefined: nothing is known of this member's journal. */
  expectedOf(member: Member): ExpectedJournal | undefined {
    const known = this.#atStart.journals[member];
    if (known === undefined || known.written === 0) return undefined;
    return { id: known.id, writes: known.written };
  }

  /** Checks the sequence from which a resumed mirror continues. */
  judgeResume(last: number): Decision {
    const required = this.hasBounds ? this.requiredSequence : null;
    const violations = Math.max(0, this.requiredSequence - last);
    return decideOn([{ unit: 'sequences', required, examined: last, violations }]);
  }

  /** Called once all journals were accepted: a refused start leaves the file as it found it. */
  startSaving(): void {
    this.#isSaving = true;
    this.#saveSoon();
  }

  recordJournal(member: Member, position: JournalPosition): void {
    if (this.#isClosed) return;
    this.#state.journals[member] = { ...position };
    this.#saveSoon();
  }

  /** A leader applied everything up to this sequence, so a majority has acknowledged it. */
  recordApplied(last: number): void {
    const { sequence } = this.#state;
    if (this.#isClosed || last <= sequence.written) return;
    sequence.written = last;
    if (this.#syncsAlways) sequence.synced = last;
    this.#saveSoon();
  }

  /** A disk that fails may take as much as a power loss. Nothing is recorded after this. */
  recordDiskFailure(): void {
    this.#forgetUnsynced();
    this.#isChanged = true;
    this.#isClosed = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#saving;
    if (this.#isSaving && this.#isChanged) await this.#save();
  }

  #forgetUnsynced(): void {
    const { sequence, journals } = this.#state;
    for (const each of [sequence, ...Object.values(journals)]) each.written = each.synced;
  }

  #saveSoon(): void {
    this.#isChanged = true;
    if (!this.#isSaving) return;
    this.#timer ??= setTimeout(() => {
      this.#saving = this.#save().then(() => {
        this.#timer = null;
        if (this.#isChanged && !this.#isClosed) this.#saveSoon();
      });
    }, SAVE_EVERY_MS);
  }

  /** Does not block: the main thread elects leaders. After a failure the last version stays. */
  async #save(): Promise<void> {
    const part = `${this.#file}.part`;
    this.#isChanged = false;
    try {
      await writeFile(part, jsonFile(this.#state), { flush: true });
      await rename(part, this.#file);
    } catch (error) {
      removeQuietly(part);
      this.#onFailure(error);
    }
  }
}

function nothingAcknowledged(): Acknowledged {
  return { format: 1, boot: '', sequence: { written: 0, synced: 0 }, journals: {} };
}

function bootId(): string {
  return textIn('/proc/sys/kernel/random/boot_id').trim();
}
