/**
 * `--dir`: the folder in which the replicas of a run keep their journals. Its file run.json
 * describes the run, and `--resume` accepts only the same run.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { attempt, LockstepError, ruleError } from '../../base/errors.js';
import { jsonFile } from '../../base/text.js';
import type { Claim } from '../../io/directory-lock.js';
import { claimFolder } from '../../io/output-folder.js';
import { cannotWrite, checkName, replaceFile } from '../../io/output-file.js';
import { requirePosix } from '../../io/platform.js';
import type { SyncMode } from '../../core/journal/types.js';
import type { Driver, KeptJournals } from '../../run/driver.js';
import { factsOf } from '../../scenario/faults/catalog.js';
import type { Plan } from '../../scenario/types.js';
import {
  ACKNOWLEDGED_FILE,
  createAcknowledgedFile,
} from '../../drivers/threads/acknowledged-file.js';
import { checkMemory } from '../../drivers/threads/memory-guard.js';
import { ADVICE, MEMBER_NAME, ROSTER_FILE } from '../../drivers/threads/roster-file.js';
import { wordOf } from '../flag-choices.js';

export interface JournalFlags {
  readonly dir?: string;
  readonly resume?: boolean;
  readonly replace?: string;
  readonly sync?: string;
}

const RUN_FILE = 'run.json';
const FORMAT = 1;

/** The content of run.json. */
interface KeptRun {
  readonly format: number;
  readonly replicas: number;
  readonly seed: number;
  /** The plan of the origin, without its rate. */
  readonly origin: Readonly<Record<string, unknown>>;
  /** The folder has an acknowledged.json. Earlier releases wrote none. */
  readonly acknowledged?: boolean | undefined;
  /** Shown to a user who may have forgotten it. */
  readonly command: string;
}

export class JournalFolder implements Disposable {
  readonly kept: KeptJournals;
  readonly #claim: Claim;

  private constructor(kept: KeptJournals, claim: Claim) {
    this.kept = kept;
    this.#claim = claim;
  }

  /**
   * Null: the journals are not kept after the run. Errors: usage.
   *
   * @param command  plays the run again
   */
  static async open(
    flags: JournalFlags,
    plan: Plan,
    drivers: readonly Driver[],
    command: string,
  ): Promise<JournalFolder | null> {
    const { dir, resume = false } = flags;
    if (dir?.startsWith('--') === true) {
      throw ruleError('--dir', `the folder is missing before ${dir}; write --dir DIR ${dir}`);
    }
    const replace = flags.replace?.split(',').map((slot) => slot.trim());
    if (replace !== undefined && !resume)
      throw new LockstepError('usage', '--replace requires --resume');
    if (dir === undefined) {
      if (!resume && flags.sync === undefined) return null;
      throw new LockstepError('usage', `${resume ? '--resume' : '--sync'} belongs to --dir`);
    }
    requirePosix('--dir');
    const kept = {
      dir,
      resume,
      replace,
      sync: wordOf('--sync', flags.sync ?? 'always') as SyncMode,
    };
    checkKeepable(plan, drivers);
    checkName('--dir', dir, 'folder');
    checkMemory(plan, true);
    if (resume && !existsSync(dir)) throw noRunIn(dir);
    const claim = await claimFolder('--dir', dir);
    try {
      begin(kept, { ...runOf(plan), command });
      return new JournalFolder(kept, claim);
    } catch (error) {
      claim[Symbol.dispose]();
      throw cannotWrite('--dir', dir, error);
    }
  }

  /** If no replica began a journal, the run did not start, and its description is removed. */
  [Symbol.dispose](): void {
    const { dir, resume } = this.kept;
    if (!resume && !holdsJournals(dir)) {
      for (const name of [RUN_FILE, ACKNOWLEDGED_FILE]) rmSync(join(dir, name), { force: true });
    }
    this.#claim[Symbol.dispose]();
  }
}

/**
 * Removes the demand that every fault strikes. Faults are injected again after a resume, and the
 * state they need may already have passed.
 */
export function withOptionalFaults(plan: Plan): Plan {
  const faults = plan.faults.map((fault) => ({ ...fault, optional: true as const }));
  return { ...plan, faults, expect: { ...plan.expect, covered: [] } };
}

/** A resumed run creates its origin again, so the origin must be reproducible. */
function checkKeepable({ origin, faults }: Plan, drivers: readonly Driver[]): void {
  if (drivers.some(({ name }) => name !== 'threads')) {
    throw new LockstepError('usage', '--dir requires --on threads: others keep no journals');
  }
  if (origin.kind === 'nats') {
    const text = '--dir: a run of a live origin cannot be resumed; use a synthetic or rebuilt one';
    throw new LockstepError('usage', text);
  }
  const change = faults.find(({ action }) => factsOf(action.kind).changesContent === true);
  if (change === undefined) return;
  const text = `${change.action.kind} changes the origin, so the run cannot be resumed`;
  throw new LockstepError('usage', `--dir: ${text}; leave the fault or --dir out`);
}

function begin({ dir, resume }: KeptJournals, run: KeptRun): void {
  const file = join(dir, RUN_FILE);
  if (!existsSync(file)) {
    if (holdsJournals(dir)) {
      throw new LockstepError(
        'usage',
        `--dir: ${dir} holds journals, but no ${RUN_FILE}; ${ADVICE}`,
      );
    }
    if (resume) throw noRunIn(dir);
    createAcknowledgedFile(dir);
    replaceFile(file, jsonFile({ ...run, acknowledged: true }), true);
    return;
  }
  const before = keptRun(file);
  if (!resume) {
    const text = 'holds the journals of an earlier run; add --resume, or name another folder';
    throw new LockstepError('usage', `--dir: ${dir} ${text}`);
  }
  if (!isSame(before, run)) {
    throw new LockstepError('usage', `--resume: ${dir} belongs to another run: ${before.command}`);
  }
  const bounds = join(dir, ACKNOWLEDGED_FILE);
  if (before.acknowledged === true && !existsSync(bounds)) {
    throw new LockstepError('usage', `${bounds}: is missing; ${ADVICE}`);
  }
}

function holdsJournals(dir: string): boolean {
  return readdirSync(dir).some((name) => MEMBER_NAME.test(name) || name === ROSTER_FILE);
}

function noRunIn(dir: string): LockstepError {
  return new LockstepError(
    'usage',
    `--resume: ${dir} holds no run; check the name, or leave --resume out`,
  );
}

function keptRun(file: string): KeptRun {
  const kept = attempt(() => JSON.parse(readFileSync(file, 'utf8')) as Partial<KeptRun> | null);
  const { format = 0, replicas, seed, origin, command, acknowledged } = kept ?? {};
  if (format > FORMAT) {
    const text = `a later lockstep wrote it (format ${format}; this one reads ${FORMAT})`;
    throw new LockstepError('usage', `${file}: ${text}`);
  }
  if (replicas === undefined || seed === undefined || !origin || command === undefined) {
    throw new LockstepError('usage', `${file}: does not describe a run of lockstep`);
  }
  return { format, replicas, seed, origin, command, acknowledged };
}

function runOf({ replicas, seed, origin }: Plan): Omit<KeptRun, 'command'> {
  const { rate: _rate, ...content } = origin;
  const text = JSON.stringify(content, (_key, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
  const plain = JSON.parse(text) as Record<string, unknown>;
  return { format: FORMAT, replicas, seed, origin: plain };
}

/** Compares only the fields in the earlier file, so that later versions can add fields to plans. */
function isSame(before: KeptRun, run: KeptRun): boolean {
  const { replicas, seed, origin } = before;
  const isOrigin = Object.keys(origin).every((key) =>
    isDeepStrictEqual(origin[key], run.origin[key]),
  );
  return isOrigin && replicas === run.replicas && seed === run.seed;
}
