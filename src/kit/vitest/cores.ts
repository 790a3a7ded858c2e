/**
 * Shares the cores of this machine among everything that runs seeds in one run of vitest, however
 * vitest distributes the files. A worker takes a core, runs a few seeds and returns the core.
 *
 * A taken core is a local socket with a listener. The kernel closes the socket when its process or
 * thread ends for any reason, so a killed worker returns its cores. A worker that waits for a core
 * connects to its socket. The connection ends when the core is free. The owner sees the connection
 * and lets the waiting worker go first.
 */
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';
import type { CorePool } from '../../sweep/seed-pool.js';

/** Longer than a few seeds take. After this time a worker continues without a shared core. */
const WAIT_MS = 60_000;
/** How long to wait for one core before checking all of them again. */
const LOOK_MS = 1_000;
/** How long a worker may take from creating a socket to listening on it. */
const LISTENS_WITHIN_MS = 100;
/** How long a returned core is left to a worker that waited for it. */
const COURTESY_MS = 10;
/** The longest socket path in bytes that every system accepts. Longer paths are truncated. */
const PATH_MAX = 103;

export interface CoresOptions {
  /** Identifies the workers that share cores; default: those of this run of vitest. */
  readonly run?: string;
  /** Milliseconds. */
  readonly waitMs?: number;
}

export class SharedCores implements CorePool {
  readonly #count: number;
  readonly #run: string;
  readonly #waitMs: number;
  /** Extra cores, free and unknown to the other workers. */
  readonly #own: Disposable[] = [];
  #turn = 0;
  #courteousUntilMs = 0;

  /**
   * @param count  the number of shared cores; if workers pass different counts, the largest applies
   */
  constructor(count: number, { run = runOfVitest(), waitMs = WAIT_MS }: CoresOptions = {}) {
    this.#count = count;
    this.#run = run;
    this.#waitMs = waitMs;
  }

  async take(signal: AbortSignal): Promise<Disposable> {
    const own = this.#own.pop();
    if (own !== undefined) return own;
    const untilMs = performance.now() + this.#waitMs;
    const courtesyMs = this.#courteousUntilMs - performance.now();
    if (courtesyMs > 0) await sleep(courtesyMs);
    // Each waiting worker starts with a different core.
    for (let turn = this.#turn++; ; turn++) {
      const core = await this.#takeAny();
      if (core !== null) return core;
      signal.throwIfAborted();
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0) return this.#oneMore();
      await freed(this.#path(turn % this.#count), Math.min(LOOK_MS, leftMs), signal);
    }
  }

  /** Null: all cores are taken. */
  async #takeAny(): Promise<Disposable | null> {
    for (let at = 0; at < this.#count; at++) {
      const core = await this.#tryTake(this.#path(at));
      if (core !== null) return core;
    }
    return null;
  }

  async #tryTake(path: string): Promise<Disposable | null> {
    // Without a usable socket path, cores cannot be shared.
    if (Buffer.byteLength(path) > PATH_MAX) return this.#oneMore();
    const server = createServer();
    const waiting = new Set<Socket>();
    server.on('connection', (socket) => {
      waiting.add(socket.on('error', () => undefined).on('close', () => waiting.delete(socket)));
    });
    try {
      await once(server.listen(path), 'listening');
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EADDRINUSE' ? null : this.#oneMore();
    }
    server.unref();
    return { [Symbol.dispose]: () => this.#giveBack(server, waiting) };
  }

  #giveBack(server: Server, waiting: ReadonlySet<Socket>): void {
    if (waiting.size > 0) this.#courteousUntilMs = performance.now() + COURTESY_MS;
    server.close();
    for (const socket of waiting) socket.destroy();
  }

  /** Returns an extra core, as if this worker were alone. */
  #oneMore(): Disposable {
    const core = { [Symbol.dispose]: () => void this.#own.push(core) };
    return core;
  }

  #path(at: number): string {
    return join(tmpdir(), `lockstep-${this.#run}-core-${at}`);
  }
}

/** Resolves when nobody listens on the socket any more, or when the time is up. */
async function freed(path: string, limitMs: number, signal: AbortSignal): Promise<void> {
  const mark = markAt(path);
  const abort = AbortSignal.any([signal, AbortSignal.timeout(Math.ceil(limitMs))]);
  if (!(await refuses(path, abort)) || mark === null) return;
  // A new socket also refuses until its owner listens, so a second refusal has to follow.
  await sleep(LISTENS_WITHIN_MS);
  if (!(await refuses(path, abort))) return;
  // The owner was killed and its socket file remains. A different mark means that another worker
  // has taken the core since, so its file stays.
  if (markAt(path) === mark) rmSync(path, { force: true });
}

/** Whether nobody listens on the socket. Otherwise it resolves when its owner closes it. */
async function refuses(path: string, abort: AbortSignal): Promise<boolean> {
  const socket = connect(path);
  const code = await new Promise<string | undefined>((resolve) => {
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
    socket.on('close', () => resolve(undefined));
    abort.addEventListener('abort', () => resolve(undefined), { once: true });
  });
  socket.destroy();
  return code === 'ECONNREFUSED';
}

/** Distinguishes a socket from a later one at the same path; null: there is no socket. */
function markAt(path: string): string | null {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return stats === undefined ? null : `${stats.ino} ${stats.ctimeNs}`;
}

/**
 * Identifies this run by vitest's main process. Its workers are its threads or its child processes.
 */
function runOfVitest(): string {
  const user = process.getuid?.() ?? '';
  return `${user}-${isMainThread ? process.ppid : process.pid}`;
}
