/** The messages between a test and the thread of a service. */

export interface ThreadStart {
  /** The path of the module. */
  readonly module: string;
  /** The name under which it exports the function. */
  readonly name: string;
  readonly urls: readonly string[];
  /** Shared: whether the thread must freeze, and whether it has frozen. */
  readonly freeze: Int32Array;
}

export type ThreadOrder = 'freeze' | 'stop';

/** From the thread: it had nothing left to do after the abort, and its function had not returned. */
export const UNFINISHED = 'unfinished';

/** Places in `freeze`. */
export const FREEZE = 0;
export const FROZEN = 1;
