/**
 * A folder belongs to one running command at a time. Each command claims it with a file whose name
 * identifies its process, so a claim is complete as soon as it exists. No claim outlasts a crash:
 * the next command that finds the claim of a dead process removes it.
 *
 * A command first makes its own claim and then looks for others. So if two start at once, at least
 * one sees the other. A command that sees another claim withdraws its own and tries again a little
 * later.
 */
import { createHash, randomBytes } from 'node:crypto';
import { closeSync, openSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clearInterval, setInterval } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt } from '../base/errors.js';
import { removeQuietly } from './directory.js';
import { isRunning, thisProcess } from './owner.js';

/** `.lock-SPACE-PID-START-RANDOM`. START is empty if the system does not report it. */
const CLAIM = /^\.lock-([0-9a-f]{8})-(\d+)-(\d*)-[0-9a-f]{8}$/;
const TRIES = 5;
/** Two commands that got in each other's way wait for different, random times. */
const RETRY_MS = 30;
/**
 * How often a claim is renewed, for processes that cannot be looked up from here, such as a
 * container's.
 */
const RENEW_MS = 2_000;
const SILENT_MS = 10_000;
const LOOK_MS = 250;

/** The process that holds a folder. */
export interface Holder {
  readonly pid: number;
}

export class Claim implements Disposable {
  readonly #path: string;
  readonly #renewal: NodeJS.Timeout;

  private constructor(dir: string, name: string) {
    this.#path = join(dir, name);
    closeSync(openSync(this.#path, 'wx'));
    this.#renewal = setInterval(() => renew(this.#path), RENEW_MS).unref();
  }

  /** Returns the claim, or the process that holds the folder. Errors: those of the file system. */
  static async take(dir: string): Promise<Claim | Holder> {
    for (let tries = 1; ; tries++) {
      const name = ownName();
      const claim = new Claim(dir, name);
      try {
        const holder = await otherHolder(dir, name);
        if (holder === null) return claim;
        claim[Symbol.dispose]();
        if (tries === TRIES) return holder;
      } catch (error) {
        claim[Symbol.dispose]();
        throw error;
      }
      await sleep(Math.random() * tries * RETRY_MS);
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#renewal);
    removeQuietly(this.#path);
  }
}

function ownName(): string {
  const { pid, started, space } = thisProcess();
  const random = randomBytes(4).toString('hex');
  return `.lock-${digest(space)}-${pid}-${started ?? ''}-${random}`;
}

function digest(space: string): string {
  return createHash('sha256').update(space).digest('hex').slice(0, 8);
}

async function otherHolder(dir: string, own: string): Promise<Holder | null> {
  const nowMs = renewedMs(join(dir, own)) ?? 0;
  for (const name of readdirSync(dir)) {
    const [, space, pid, started] = CLAIM.exec(name) ?? [];
    if (space === undefined || name === own) continue;
    const path = join(dir, name);
    const owner = { pid: Number(pid), started: started === '' ? null : started! };
    if (await isHeld(path, { ...owner, isHere: space === digest(thisProcess().space) }, nowMs)) {
      return { pid: owner.pid };
    }
    rmSync(path, { force: true });
  }
  return null;
}

/** @param nowMs  the time on the clock that stamps the files of this folder */
async function isHeld(
  path: string,
  owner: { readonly pid: number; readonly started: string | null; readonly isHere: boolean },
  nowMs: number,
): Promise<boolean> {
  if (owner.isHere) {
    if (!isRunning(owner)) return false;
    if (owner.started !== null) return true;
  }
  const seenMs = renewedMs(path);
  if (seenMs === null) return false;
  for (let silentMs = nowMs - seenMs; silentMs < SILENT_MS; silentMs += LOOK_MS) {
    await sleep(LOOK_MS);
    const renewed = renewedMs(path);
    if (renewed !== seenMs) return renewed !== null;
  }
  return false;
}

/** Null: the claim is gone. */
function renewedMs(path: string): number | null {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? null;
}

/** If the folder or its disk is gone, writes to its files report that. */
function renew(path: string): void {
  // Written, not touched: the time is then that of the machine that has the disk.
  attempt(() => writeFileSync(path, '\n', { flag: 'r+' }));
}
