/**
 * A process that lockstep owns. It is stopped by its own process id, and it also ends if lockstep
 * is killed: a shell holds the other end of a pipe, and kills the process when the pipe closes.
 * SIGKILL ends a frozen process too.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { attempt } from '../../base/errors.js';
import { poll, settlesWithin } from '../../io/waits.js';
import { watchGroup } from './process-group.js';

export const STOP_WITHIN_MS = 5_000;
/** Reads until the pipe closes, then kills the process. */
const WATCH = 'read -r _; kill -KILL "$1"';

const GROUP_EVERY_MS = 10;
/** The exit code with which a shell reports SIGTERM. */
const TERMINATED = 143;

/** How a program took the request to end: it did, it exited with an error, or it had to be killed. */
export type Shutdown = 'clean' | 'failed' | 'killed';

export interface ProcessOptions {
  /** Default: lockstep's own environment. */
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /**
   * Signals also reach the processes that it started, and they end with it: `npm start` runs
   * another.
   */
  readonly withChildren?: boolean;
}

export class OwnedProcess {
  readonly #process: ChildProcess;
  readonly #watcher: ChildProcess | null;
  /** Resolves when the process has ended. */
  readonly gone: Promise<void>;
  #reason: string | null = null;
  #code: number | null = null;
  #isCleanExit = false;
  /** How long its children may outlive it. This is above 0 only during a graceful shutdown. */
  #graceMs = 0;
  #frozen = false;
  #isEndedByUs = false;
  readonly #withChildren: boolean;

  /** @param log  file to which the output is appended, including the messages of a crash */
  constructor(binary: string, args: readonly string[], log: string, options: ProcessOptions = {}) {
    const { withChildren = false, ...place } = options;
    const out = openSync(log, 'a');
    this.#withChildren = withChildren;
    // A process group of its own, because an interrupt typed at a terminal is for lockstep.
    this.#process = spawn(binary, args, { stdio: ['ignore', out, out], detached: true, ...place });
    closeSync(out);
    const { pid } = this.#process;
    this.#watcher = pid === undefined ? null : watch(withChildren ? -pid : pid);
    this.gone = new Promise((resolve) => {
      const end = (reason: string): void => {
        this.#reason ??= reason;
        if (withChildren) this.#signalGroup('SIGKILL');
        // Only after the process: until then, its id cannot belong to another process.
        this.#watcher?.kill('SIGKILL');
        resolve();
      };
      this.#process.once('error', (error) => {
        end(error.message);
      });
      // If lockstep were killed, nothing would end an unwatched process. So it must not run.
      this.#watcher?.once('error', (error) => {
        this.#reason ??= `was ended, since it cannot be watched: ${error.message}`;
        this.#process.kill('SIGKILL');
      });
      this.#process.once('exit', (code, signal) => {
        this.#code = code;
        this.#isCleanExit = signal === 'SIGTERM' || code === 0 || code === TERMINATED;
        const reason = `ended with ${signal ?? `code ${code ?? 0}`}`;
        if (!withChildren || this.#graceMs === 0) return end(reason);
        // A wrapper such as `npm start` or `go run` ends at once, while its child still shuts down.
        const isRunning = watchGroup(this.pid);
        const grace = { withinMs: this.#graceMs, everyMs: GROUP_EVERY_MS };
        void poll(grace, () => !isRunning()).then(() => end(reason));
      });
    });
  }

  /** 0: the process never ran. */
  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Why the process ended; null: it runs. */
  get ended(): string | null {
    return this.#reason;
  }

  /** Whether the process exited by itself with an error code. */
  get refused(): boolean {
    return this.#code !== null && this.#code !== 0;
  }

  /** Whether `end` was called while it ran. */
  get isEndedByUs(): boolean {
    return this.#isEndedByUs;
  }

  get isFrozen(): boolean {
    return this.#frozen;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#reason !== null) return;
    if (this.#withChildren) this.#signalGroup(signal);
    else this.#process.kill(signal);
  }

  #signalGroup(signal: NodeJS.Signals): void {
    // This fails if no process of the group is left.
    if (this.pid > 0) attempt(() => process.kill(-this.pid, signal));
  }

  /** The process keeps its sockets and answers nothing. */
  freeze(): void {
    this.#frozen = true;
    this.signal('SIGSTOP');
  }

  thaw(): void {
    this.#frozen = false;
    this.signal('SIGCONT');
  }

  /** Resolves when the process has ended. If it does not end in time, it is killed. */
  async end(signal: NodeJS.Signals, withinMs = STOP_WITHIN_MS): Promise<Shutdown> {
    this.#graceMs = signal === 'SIGKILL' ? 0 : withinMs;
    this.#isEndedByUs ||= this.#reason === null;
    this.signal(signal);
    // A frozen process receives other signals only once it continues.
    if (this.#frozen && signal !== 'SIGKILL') this.thaw();
    const isInTime = await settlesWithin(withinMs, this.gone);
    if (!isInTime) this.signal('SIGKILL');
    await this.gone;
    if (!isInTime) return 'killed';
    return this.#isCleanExit ? 'clean' : 'failed';
  }
}

function watch(pid: number): ChildProcess {
  const watcher = spawn('/bin/sh', ['-c', WATCH, 'watch', String(pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  watcher.unref();
  return watcher;
}
