/**
 * The folder of a farm: one replay of each broken property, from the seed that fails fastest. A
 * file changes only as a whole, so that neither a signal nor a full disk loses a replay. Replays
 * that hold in this version stay, and a new failure gets a file of its own.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Hasher } from '../../base/hasher.js';
import type { Claim } from '../../io/directory-lock.js';
import { isKept, keptName } from '../../io/layout.js';
import { cannotWrite, causeOf, replaceFile } from '../../io/output-file.js';
import { claimFolder } from '../../io/output-folder.js';
import { canShrink } from '../replay/replay-files.js';
import type { Replayable } from '../replay/replay.js';
import type { KeptReplay } from './summary.js';
import { isFinding } from '../summary.js';
import type { SeedFailure, SeedReport } from '../../run/seed-report.js';

export interface KeptOptions {
  readonly dir: string;
  /** The scenario's name; null: generated runs. */
  readonly scenario: string | null;
  /** Reads a replay or a scenario. Errors: usage. */
  readonly read: (path: string) => Replayable;
  /** The text of the file that runs a failed seed. */
  readonly textOf: (seed: number, failure: SeedFailure) => string;
  /** Receives one line if a replay cannot be written. */
  readonly onWarning: (text: string) => void;
}

interface Kept {
  readonly replay: KeptReplay;
  /** Virtual milliseconds until the failure. */
  readonly failsAtMs: number;
}

export class KeptReplays implements Disposable {
  readonly #options: KeptOptions;
  readonly #claim: Claim;
  readonly #runs: ReadonlyMap<string, Replayable>;
  readonly #kept = new Map<string, Kept>();
  /** Texts that could not be written, by file name. */
  readonly #unwritten = new Map<string, string>();
  #hasWarned = false;

  private constructor(options: KeptOptions, claim: Claim, runs: ReadonlyMap<string, Replayable>) {
    this.#options = options;
    this.#claim = claim;
    this.#runs = runs;
  }

  /** Errors: usage, if the folder is in use or not writable, or if a replay cannot be read. */
  static async open(options: KeptOptions): Promise<KeptReplays> {
    const { dir, read } = options;
    const claim = await claimFolder('--keep', dir);
    try {
      const names = readdirSync(dir).filter(isKept).sort();
      const runs = new Map(names.map((name) => [name, read(join(dir, name))]));
      return new KeptReplays(options, claim, runs);
    } catch (error) {
      claim[Symbol.dispose]();
      throw cannotWrite('--keep', dir, error);
    }
  }

  /** Without replays that could not be written. */
  get list(): readonly KeptReplay[] {
    const written = [...this.#kept].filter(([name]) => !this.#unwritten.has(name));
    return written.map(([, { replay }]) => replay);
  }

  /** Runs what earlier farms kept. Ends early after the signal. */
  async check(
    hasher: Hasher,
    signal: AbortSignal,
    onReplay: (replay: KeptReplay) => void,
  ): Promise<void> {
    for (const [name, run] of this.#runs) {
      if (signal.aborted) return;
      const { failure, simulatedMs } = await run.play(hasher, { onEvent: () => undefined });
      const replay: KeptReplay = {
        file: join(this.#options.dir, name),
        seed: run.seed,
        failure: failure !== null && isFinding(failure) ? failure : null,
        isNew: false,
      };
      this.#kept.set(name, { replay, failsAtMs: simulatedMs });
      onReplay(replay);
      // A run of minutes would hold up signals and timers.
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Keeps the seed if no other one fails faster on the same property. */
  offer({ seed, failure, simulatedMs }: SeedReport): void {
    if (failure === null || !isFinding(failure) || !canShrink(failure)) return;
    const name = this.#fileOf(failure.property);
    const known = this.#kept.get(name);
    if (known !== undefined && known.failsAtMs <= simulatedMs) return;
    const replay = { file: join(this.#options.dir, name), seed, failure, isNew: true };
    this.#kept.set(name, { replay, failsAtMs: simulatedMs });
    this.#unwritten.set(name, this.#options.textOf(seed, failure));
    this.#write();
  }

  [Symbol.dispose](): void {
    this.#write();
    this.#claim[Symbol.dispose]();
  }

  /** The first file of this property that is free or still fails. */
  #fileOf(property: string): string {
    const { scenario } = this.#options;
    for (let nth = 1; ; nth++) {
      const name = keptName(property, scenario, nth);
      const known = this.#kept.get(name);
      if (known === undefined ? !this.#runs.has(name) : known.replay.failure !== null) return name;
    }
  }

  #write(): void {
    for (const [name, text] of this.#unwritten) {
      const path = join(this.#options.dir, name);
      try {
        replaceFile(path, text, true);
        this.#unwritten.delete(name);
      } catch (error) {
        const text = `--keep: ${path}: not written (${causeOf(error)})`;
        if (!this.#hasWarned) this.#options.onWarning(text);
        this.#hasWarned = true;
      }
    }
  }
}
