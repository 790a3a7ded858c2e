/**
 * Plays a plan on a driver: starts the cluster, opens the origin, injects faults that are due,
 * waits until every living replica has caught up or the run must end, has the copies judged and
 * returns the result. The cluster is closed in any case.
 */
import { toErrorData } from '../base/errors.js';
import type { Hasher } from '../base/hasher.js';
import { planOn } from './required-faults.js';
import type { ClusterEvent, Driver, KeptJournals } from './driver.js';
import { loaded } from '../scenario/origins/module-origin.js';
import { RunRecord } from './record.js';
import { resultOf, Run, type Outcome, type PlayResult } from './run.js';
import type { Plan } from '../scenario/types.js';

export type { PlayResult } from './run.js';

export interface PlayOptions {
  readonly driver: Driver;
  readonly hasher: Hasher;
  /** The command that replays this run. */
  readonly replay: string;
  /** Ends the run early; the verdict is then inconclusive. */
  readonly signal?: AbortSignal;
  /**
   * Limit of real time for the run, even if the driver's clock is virtual. Default: the plan's time
   * limit, but at least ten minutes.
   */
  readonly realLimitMs?: number | undefined;
  /** On threads: where the replicas keep their journals. */
  readonly journals?: KeptJournals | undefined;
  /** Called for each event. */
  readonly onEvent?: (event: ClusterEvent) => void;
}

const REAL_LIMIT_MS = 600_000;

/**
 * Errors: usage, if the driver finds that the plan asks for something that does not exist; timeout,
 * if the cluster did not start in time; and any error of `onEvent`, once the cluster is closed.
 */
export async function play(given: Plan, options: PlayOptions): Promise<PlayResult> {
  const plan = await loaded(given);
  const onDriver = planOn(plan, options.driver.name);
  const record = new RunRecord(onDriver, options.driver, options.journals?.resume);
  const listener = new Listener(options.onEvent);
  const listen = (event: ClusterEvent): void => {
    record.add(event);
    listener.tell(event);
  };
  let outcome: Outcome | null = null;
  let begun = false;
  try {
    const { signal, journals } = options;
    signal?.throwIfAborted();
    if (onDriver.heal !== undefined && options.driver.playHealed !== undefined) {
      const { hasher } = options;
      const healed = await options.driver.playHealed(onDriver, { hasher, onEvent: listen });
      await record.healed(healed);
      listener.throwIfFailed();
      const { judgement } = healed;
      const judged = judgement === null ? null : { judgement, comparedInMs: 0 };
      return resultOf(record, judged, options.replay);
    }
    await using cluster = await options.driver.start(onDriver, listen, { signal, journals });
    begun = true;
    const { realLimitMs = Math.max(plan.timeLimitMs, REAL_LIMIT_MS) } = options;
    const run = new Run(onDriver, cluster, record, [signal, listener.failed], realLimitMs);
    await run.toItsEnd();
    outcome = await run.judged(options.hasher);
  } catch (error) {
    const isUnbegun = !begun && options.signal?.aborted === true;
    // There was no run, so none is reported.
    const { code } = toErrorData(error);
    if (!begun && !isUnbegun && (code === 'usage' || code === 'timeout')) throw error;
    if (isUnbegun) record.cutShort('ended by a signal before the run began');
    else record.failed(error);
  }
  listener.throwIfFailed();
  return resultOf(record, outcome, options.replay);
}

/** Passes events on. An error of the listener ends the run, and is thrown after that. */
class Listener {
  readonly #onEvent: ((event: ClusterEvent) => void) | undefined;
  readonly #failure = new AbortController();

  constructor(onEvent: ((event: ClusterEvent) => void) | undefined) {
    this.#onEvent = onEvent;
  }

  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  tell(event: ClusterEvent): void {
    if (this.failed.aborted) return;
    try {
      this.#onEvent?.(event);
    } catch (error) {
      this.#failure.abort(error);
    }
  }

  throwIfFailed(): void {
    this.failed.throwIfAborted();
  }
}
