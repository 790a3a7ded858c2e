/**
 * The control plane: comlink over a worker's own port. Each call returns a value or an error. It
 * never hangs, because the worker's exit and a deadline end it too.
 */
import { Worker, type Transferable, type WorkerOptions } from 'node:worker_threads';
import * as Comlink from 'comlink/dist/esm/comlink.mjs';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { LockstepError, type Reply } from '../../base/errors.js';
import { workerFlags } from '../../io/workers.js';

/** For a call that has no work of its own to wait for. */
export const CALL_DEADLINE_MS = 10_000;

type Calls<T> = {
  readonly [K in keyof T]: T[K] extends (
    ...args: infer A
  ) => Reply<infer R> | Promise<Reply<infer R>>
    ? { args: A; value: R }
    : never;
};

/** How a worker ended. */
export interface WorkerExit {
  readonly code: number;
  /** The error that ended the worker, if any: an uncaught throw, or memory beyond its limit. */
  readonly error: string | null;
}

export class ControlledWorker<T extends object> {
  readonly name: string;
  readonly #worker: Worker;
  readonly #remote: Comlink.Remote<T>;
  readonly #exited: Promise<WorkerExit>;
  /** Reject the pending calls if the worker ends before it answers. */
  readonly #abandon = new Set<() => void>();
  #exit: WorkerExit | null = null;
  #error: string | null = null;

  constructor(name: string, file: URL, options: WorkerOptions = {}) {
    this.name = name;
    this.#worker = new Worker(file, { ...workerFlags(), ...options, name });
    this.#remote = Comlink.wrap<T>(nodeEndpoint(this.#worker));
    this.#worker.on('error', (error) => {
      this.#error = error instanceof Error ? crashText(error) : String(error);
    });
    this.#exited = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        this.#exit = { code, error: this.#error };
        for (const abandon of this.#abandon) abandon();
        resolve(this.#exit);
      });
    });
  }

  get threadId(): number {
    return this.#worker.threadId;
  }

  /** Set once the worker ended. */
  get exit(): WorkerExit | null {
    return this.#exit;
  }

  /** Resolves when the worker ends, for whatever reason. */
  get exited(): Promise<WorkerExit> {
    return this.#exited;
  }

  /** Errors: timeout (outcome unknown), workerExited, and any code that the worker returns. */
  async call<K extends keyof T & string>(
    method: K,
    args: Calls<T>[K]['args'],
    options: {
      readonly deadlineMs: number;
      readonly transfer?: Transferable[];
    },
  ): Promise<Calls<T>[K]['value']> {
    if (this.#exit !== null) throw this.#gone(method);
    const sent = options.transfer === undefined ? args : withTransfer(args, options.transfer);
    const remote = this.#remote as unknown as Record<
      string,
      (...all: unknown[]) => Promise<unknown>
    >;
    let giveUp: (error: LockstepError) => void;
    const unanswered = new Promise<never>((_, reject) => {
      giveUp = reject;
    });
    const timer = setTimeout(() => {
      const text = `${this.name}: no answer to ${method} within ${options.deadlineMs} ms`;
      giveUp(new LockstepError('timeout', text, { worker: this.name, method }));
    }, options.deadlineMs);
    // Not a reaction to `exited`: each call would keep one in memory until the worker ends.
    const abandon = (): void => giveUp(this.#gone(method));
    this.#abandon.add(abandon);
    try {
      // oxlint-disable-next-line lockstep/no-unbounded-spread -- the parameters of one method
      const call = remote[method]!(...sent) as Promise<Reply<Calls<T>[K]['value']>>;
      const reply = await Promise.race([call, unanswered]);
      if (reply.ok) return reply.value;
      throw new LockstepError(reply.error.code, reply.error.message, reply.error.detail);
    } finally {
      clearTimeout(timer);
      this.#abandon.delete(abandon);
    }
  }

  /** Ends the worker and waits until it is gone. Idempotent. */
  async terminate(): Promise<void> {
    await this.#worker.terminate();
    await this.#exited;
  }

  #gone(method: string): LockstepError {
    const exit = this.#exit;
    const why = exit?.error ?? `code ${exit?.code ?? 0}`;
    return new LockstepError('workerExited', `${this.name} ended before ${method}: ${why}`, {
      worker: this.name,
      method,
    });
  }
}

function withTransfer(args: unknown[], transfer: Transferable[]): unknown[] {
  const [first, ...rest] = args;
  return [Comlink.transfer(first, transfer), ...rest];
}

/** The error and the place that threw it, in one line: `TypeError: x, at f (file:1:2)`. */
export function crashText({ message, stack = message }: Error): string {
  const [head = '', place] = stack.split(/\n +at /);
  return place === undefined ? head : `${head}, at ${place}`;
}
