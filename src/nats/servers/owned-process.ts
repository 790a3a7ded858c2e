/**
 * A process that lockstep owns. It is stopped by its own process id, and it also ends if lockstep
 * is killed: a shell holds the other end of a pipe, and kills the process when the pipe closes.
 * SIGKILL ends a frozen process too.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { plain } from '../../base/one-line.js';
import { settlesWithin } from '../../io/waits.js';
import { workerFile } from '../../io/workers.js';
import { ProcessTree, send } from './process-tree.js';

export const STOP_WITHIN_MS = 5_000;
/** Reads until the pipe closes. Then it runs its other arguments, if any, and kills the process. */
const WATCH = 'read -r _; target=$1; shift; "$@"; kill -KILL "$target"';

/** The exit code with which a shell reports SIGTERM. */
const TERMINATED = 143;

/** How a program took the request to end: it did, it exited with an error, or it had to be killed. */
export type Shutdown = 'clean' | 'failed' | 'killed';

export interface ProcessOptions {
  /** Default: lockstep's own environment. */
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /**
   * Kills and freezes also reach all processes that it started, and they end with it: `npm start`
   * runs another. Other signals go to its group.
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
  #hasExited = false;
  #isCleanExit = false;
  /** How long its children may outlive it. This is above 0 only during a graceful shutdown. */
  #graceMs = 0;
  #frozen = false;
  #isEndedByUs = false;
  readonly #tree: ProcessTree | null;

  /** @param log  file to which the output is appended, including the messages of a crash */
  constructor(binary: string, args: readonly string[], log: string, options: ProcessOptions = {}) {
    const { withChildren = false, env = process.env, cwd } = options;
    const reaper = withChildren ? [process.execPath, fileURLToPath(workerFile('reaper'))] : [];
    const out = openSync(log, 'a');
    const tree = withChildren ? ProcessTree.create(log) : null;
    this.#tree = tree;
    const place = { cwd, env: tree?.marked(env) ?? env };
    // A process group of its own, because an interrupt typed at a terminal is for lockstep.
    this.#process = spawn(binary, args, { stdio: ['ignore', out, out], detached: true, ...place });
    closeSync(out);
    const { pid } = this.#process;
    if (tree !== null) tree.group = pid ?? null;
    if (pid === undefined) this.#watcher = null;
    else if (tree === null) this.#watcher = watch(pid);
    else this.#watcher = watch(-pid, [...reaper, tree.marks.variable, tree.marks.log, String(pid)]);
    this.gone = new Promise((resolve) => {
      const end = async (reason: string): Promise<void> => {
        this.#hasExited = true;
        if (tree !== null) {
          // A wrapper such as `npm start` or `go run` ends at once, while its child still shuts down.
          if (this.#graceMs > 0) await tree.drain(this.#graceMs);
          await tree.kill();
        }
        this.#reason ??= reason;
        // Only after the process: until then, its id cannot belong to another process.
        this.#watcher?.kill('SIGKILL');
        resolve();
      };
      this.#process.once('error', (error) => void end(startFailure(binary, error)));
      // If lockstep were killed, nothing would end an unwatched process. So it must not run.
      this.#watcher?.once('error', (error) => {
        this.#reason ??= `was ended, since it cannot be watched: ${error.message}`;
        this.#process.kill('SIGKILL');
      });
      this.#process.once('exit', (code, signal) => {
        this.#code = code;
        this.#isCleanExit = signal === 'SIGTERM' || code === 0 || code === TERMINATED;
        void end(`ended with ${signal ?? `code ${code ?? 0}`}`);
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

  /** Whether the process ended with an exit code, and not by a signal. */
  get hasExitCode(): boolean {
    return this.#code !== null;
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

  /** Whether a process that the last survey found uses a processor, or waits for one. */
  get isRunnable(): boolean {
    return this.#tree?.isRunnable ?? false;
  }

  /** Looks for the processes that it has started, so that a kill or a freeze reaches them at once. Returns the number of all its processes. */
  survey(): number {
    return this.#tree?.survey().length ?? 1;
  }

  signal(signal: NodeJS.Signals): void {
    const tree = this.#tree;
    if (this.#reason !== null) return;
    if (tree === null) this.#process.kill(signal);
    else if (signal === 'SIGKILL') void tree.kill();
    else if (signal === 'SIGSTOP') tree.freeze();
    else if (signal === 'SIGCONT') tree.thaw();
    else if (tree.group !== null) send(-tree.group, signal);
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

  /**
   * Resolves when the process has ended. If it does not end in time, it is killed. A launcher that
   * SIGTERM ends no longer shows its children, so call `survey` first, unless the signal cannot wait.
   */
  async end(signal: NodeJS.Signals, withinMs = STOP_WITHIN_MS): Promise<Shutdown> {
    this.#graceMs = signal === 'SIGKILL' ? 0 : withinMs;
    this.#isEndedByUs ||= !this.#hasExited;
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

function watch(target: number, command: readonly string[] = []): ChildProcess {
  const watcher = spawn('/bin/sh', ['-c', WATCH, 'watch', String(target), ...command], {
    // NODE_OPTIONS may name a loader or a debugger that is meant for the test.
    env: { ...process.env, NODE_OPTIONS: '' },
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  watcher.unref();
  return watcher;
}

function startFailure(file: string, { code, message }: NodeJS.ErrnoException): string {
  if (code !== 'ENOENT') return `did not start: ${message}`;
  const advice = /\s/.test(file) ? ', so write each word of the command as an item of its own' : '';
  return `did not start: the program "${plain(file)}" or its folder does not exist${advice}`;
}
