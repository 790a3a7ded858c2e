/**
 * A function of the user's that runs in a thread, with the controls of a process: it is killed,
 * stopped and frozen, and its output goes to a log. The processes that it starts share its fate.
 */
import { appendFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { LockstepError } from '../../base/errors.js';
import { workerFile, workerFlags } from '../../io/workers.js';
import { STOP_WITHIN_MS, type Shutdown } from '../../nats/servers/owned-process.js';
import { ProcessTree } from '../../nats/servers/process-tree.js';
import { poll, settlesWithin } from '../../io/waits.js';
import { FREEZE, FROZEN, UNFINISHED, type ThreadOrder, type ThreadStart } from './thread-start.js';

const FREEZING = { withinMs: 10_000, everyMs: 1 };

export class OwnedThread {
  readonly #worker: Worker;
  readonly #freeze = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  readonly #tree: ProcessTree;
  /** Resolves when the thread has ended. */
  readonly gone: Promise<void>;
  #reason: string | null = null;
  #code: number | null = null;
  #isEndedByUs = false;
  #isUnfinished = false;

  /** @param log  file to which the output is appended, including the error that ends the thread */
  constructor(start: Omit<ThreadStart, 'freeze'>, log: string, env: NodeJS.ProcessEnv) {
    const workerData: ThreadStart = { ...start, freeze: this.#freeze };
    const write = (text: string | Uint8Array): void => appendFileSync(log, text);
    write('');
    this.#tree = ProcessTree.create(log);
    this.#worker = new Worker(workerFile('service'), {
      ...workerFlags(),
      workerData,
      env: this.#tree.marked(env),
      stdout: true,
      stderr: true,
    });
    for (const output of [this.#worker.stdout, this.#worker.stderr]) output.on('data', write);
    this.#worker.on('message', (said) => (this.#isUnfinished ||= said === UNFINISHED));
    this.#worker.on('error', (error: unknown) => {
      write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
      // The exit follows later, and until then the error could be taken for a text of the service.
      this.#reason ??= 'ended with code 1';
    });
    this.gone = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        this.#code = code;
        this.#reason ??= `ended with code ${code}`;
        resolve(this.#tree.kill());
      });
    });
  }

  /** Why the thread ended; null: it runs. */
  get ended(): string | null {
    return this.#reason;
  }

  /** Whether `end` was called while it ran. */
  get isEndedByUs(): boolean {
    return this.#isEndedByUs;
  }

  /** Whether it ended after the abort, while its function still waited for something. */
  get isUnfinished(): boolean {
    return this.#isUnfinished;
  }

  /** Whether it is outside the wait of its event loop. */
  get isRunnable(): boolean {
    const { performance } = this.#worker;
    const before = performance.eventLoopUtilization();
    return performance.eventLoopUtilization(before).idle === 0 || this.#tree.isRunnable;
  }

  /** Looks for the processes that it has started, as `OwnedProcess` does. It counts as one of them. */
  survey(): number {
    return this.#tree.survey().length + 1;
  }

  /**
   * Stops the thread at its next turn. Its connections stay open. Errors: timeout, if its function
   * does not return to the event loop.
   */
  async freeze(): Promise<void> {
    Atomics.store(this.#freeze, FREEZE, 1);
    this.#order('freeze');
    const isStill = (): boolean => Atomics.load(this.#freeze, FROZEN) !== 0 || this.ended !== null;
    if (await poll(FREEZING, isStill)) {
      this.#tree.freeze();
      return;
    }
    this.thaw();
    const text = 'a thread freezes between two turns of its event loop, and this one is in one';
    throw new LockstepError('timeout', text);
  }

  thaw(): void {
    this.#tree.thaw();
    Atomics.store(this.#freeze, FREEZE, 0);
    Atomics.notify(this.#freeze, FREEZE);
  }

  /** Resolves when the thread has ended. If it does not end in time, it is killed. */
  async end(signal: 'SIGTERM' | 'SIGKILL', withinMs = STOP_WITHIN_MS): Promise<Shutdown> {
    let isInTime = true;
    this.#isEndedByUs ||= this.#reason === null;
    if (signal === 'SIGTERM') {
      this.#order('stop');
      this.thaw();
      isInTime = await settlesWithin(withinMs, this.gone);
    }
    // The search for its processes takes milliseconds, in which the thread must not work.
    const terminated = this.#worker.terminate();
    // They stop now, and are killed once the thread can start no more.
    this.#tree.freeze();
    await terminated;
    await this.gone;
    if (!isInTime) return 'killed';
    return this.#code === 0 ? 'clean' : 'failed';
  }

  #order(order: ThreadOrder): void {
    this.#worker.postMessage(order);
  }
}
