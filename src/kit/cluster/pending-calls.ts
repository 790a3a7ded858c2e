/**
 * Tracks the calls that a test started, and finds those that it did not await. A forgotten promise
 * continues beside the test, and nobody sees its failure. So the code that ends the cluster can
 * list the forgotten calls here.
 */
import { fileURLToPath } from 'node:url';
import { LockstepError, toErrorData } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { checkKeys } from '../../io/usage-errors.js';

/** The time limit of a wait on a cluster. */
export interface WaitOptions {
  /** A duration of the driver's clock; default 30s. */
  readonly within?: string;
}

/** Errors: usage, if there is any other option. */
export function withinOf(where: string, options: WaitOptions): string | undefined {
  checkKeys(where, options, ['within']);
  return options.within;
}

/** A promise that records whether its outcome was requested: `await` calls `then`. */
class Wait<T> extends Promise<T> {
  isAwaited = false;

  /** Promises derived from it are ordinary ones. */
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  override then<V = T, E = never>(
    onValue?: ((value: T) => V | PromiseLike<V>) | null,
    onError?: ((error: unknown) => E | PromiseLike<E>) | null,
  ): Promise<V | E> {
    this.isAwaited = true;
    return super.then(onValue, onError);
  }

  /** Prevents an unhandled rejection. The failure is reported elsewhere. */
  quiet(): void {
    void super.then(undefined, () => undefined);
  }
}

interface Begun {
  readonly what: string;
  readonly wait: Wait<unknown>;
  state: string;
}

/** The folder of lockstep's own code. */
const OWN = fileURLToPath(new URL('../..', import.meta.url));

/** The frames of the call that the test made, without those of lockstep. */
function callFrames(what: string): string {
  const frames = framesOf(new Error(what)).split('\n');
  return frames.filter((frame) => !frame.includes(OWN)).join('\n');
}

/** A frame is indented by four spaces. A line of a message, such as `  at 5 ms: …`, is not. */
export function framesOf({ stack = '' }: { readonly stack?: string }): string {
  const from = stack.search(/^ {4}at /m);
  return from < 0 ? '' : stack.slice(from);
}

/** Returns the same error with the stack of the call in front of its own. */
function askedFrom(call: string, error: unknown): unknown {
  if (!(error instanceof Error) || error.stack?.includes(call) === true) return error;
  error.stack = `${error.name}: ${error.message}\n${call}\n${framesOf(error)}`;
  return error;
}

const WAITING = 'was still waiting when the test ended';

const CHECK_EVERY_MS = 50;

/** Something that the waits of a test need, such as a running service. */
export interface Dependency {
  /** Throws if waiting has become pointless. */
  check(): void;
  /** A fact that may explain a timeout; null: none. */
  remark(): string | null;
}

export class Waits {
  readonly #begun: Begun[] = [];
  readonly #dependencies: Dependency[] = [];
  /** Each one fails a guarded wait that is not over. */
  readonly #guarded = new Set<(error: unknown) => void>();
  #isReported = false;

  /**
   * From now on the caller reports forgotten calls, so their failures are not unhandled rejections.
   */
  tell(): void {
    this.#isReported = true;
  }

  dependOn(dependency: Dependency): void {
    this.#dependencies.push(dependency);
  }

  /** Waits for the work. If a dependency fails first, all guarded waits end with its error. */
  guard<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setInterval(() => this.#check(), CHECK_EVERY_MS).unref();
      const end = (): void => {
        clearInterval(timer);
        this.#guarded.delete(reject);
      };
      this.#guarded.add(reject);
      work.finally(end).then(resolve, (error: unknown) => reject(this.#explained(error) as Error));
    });
  }

  /**
   * Tracks and guards a call. A failure occurs in a later turn, without the test on the stack. So the error
   * gets the stack of this call, and a test runner shows the line that made it.
   *
   * @param what  the name that the test uses: `caughtUp`
   */
  add<T>(what: string, work: Promise<T>): Promise<T> {
    const outcome = this.guard(work);
    const call = callFrames(what);
    const wait = new Wait<T>((resolve, reject) => {
      outcome.then(resolve, (error: unknown) => reject(askedFrom(call, error) as Error));
    });
    const begun: Begun = { what, wait, state: WAITING };
    outcome.then(
      () => (begun.state = 'was over in time, but nobody waited for it'),
      (error: unknown) => (begun.state = `failed (${plain(toErrorData(error).message)})`),
    );
    if (this.#isReported) wait.quiet();
    this.#begun.push(begun);
    return wait;
  }

  /** Returns one line for each call that was not awaited, in the order of the calls. */
  forgotten(): string[] {
    const left = this.#begun.filter(({ wait }) => !wait.isAwaited);
    return left.map(({ what, state }) => `${what} ${state}: await it`);
  }

  /** Returns one line for each awaited call that was still pending when the test's time was up. */
  unfinished(): string[] {
    const left = this.#begun.filter(({ wait, state }) => wait.isAwaited && state === WAITING);
    return left.map(({ what }) => `${what} ${WAITING}`);
  }

  #check(): void {
    // A failure counts as reported once it is thrown, so a wait must be there to take it.
    if (this.#guarded.size === 0) return;
    try {
      for (const dependency of this.#dependencies) dependency.check();
    } catch (error) {
      for (const fail of this.#guarded) fail(error);
      this.#guarded.clear();
    }
  }

  #explained(error: unknown): unknown {
    if (!(error instanceof LockstepError) || error.code !== 'timeout') return error;
    const remarks = this.#dependencies.flatMap((dependency) => dependency.remark() ?? []);
    const added = remarks.filter((remark) => !error.message.includes(remark));
    if (added.length === 0) return error;
    return new LockstepError('timeout', [error.message, ...added].join('. '));
  }
}
