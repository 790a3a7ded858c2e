/**
 * Runs a plan on a driver: starts the cluster, opens the origin, injects faults that are due,
 * waits until every living replica has caught up or the run must end, has the copies checked and
 * returns the result. The cluster is closed in any case.
 */
import { toErrorData } from '../base/errors.js';
import type { Hasher } from '../base/hasher.js';
import { planOn } from './required-faults.js';
import type { ClusterEvent, Driver, KeptJournals, StartOptions } from './driver.js';
import { loadOrigin } from '../scenario/origins/module-origin.js';
import { RunRecord, type RecordOptions } from './record.js';
import { resultOf, Run, type Outcome, type PlayResult } from './run.js';
import type { Plan } from '../scenario/types.js';
import { RunLimits } from './limits.js';

export type { PlayResult } from './run.js';

/** The options of `play`. */
export interface PlayOptions extends Pick<StartOptions, 'onServerFile'> {
  /** What runs the cluster, such as `simDriver` or `threadsDriver`. */
  readonly driver: Driver;
  /** The result of `loadHasher()`. */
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
 * Runs a plan once on a driver, compares every replica with the origin, and returns the verdict.
 *
 * Errors: usage, if the driver finds that the plan asks for something that does not exist; timeout,
 * if the cluster did not start in time; and any error of `onEvent`, once the cluster is closed.
 */
export async function play(plan: Plan, options: PlayOptions): Promise<PlayResult> {
  const { record, outcome } = await execute(plan, options);
  return resultOf(record, outcome, options.replay);
}

/**
 * Runs a plan and returns its record, which alone gives the verdict. `play` turns the record into a
 * full result, and a sweep into the report of a seed.
 */
export async function execute(
  given: Plan,
  options: Omit<PlayOptions, 'replay'> & Pick<RecordOptions, 'measures'>,
): Promise<{ readonly record: RunRecord; readonly outcome: Outcome | null }> {
  const { driver, hasher, signal, journals, measures, onServerFile } = options;
  const plan = planOn(await loadOrigin(given), driver.name);
  const heals = plan.heal !== undefined && driver.playHealed !== undefined;
  const record = new RunRecord(plan, driver, { resumes: journals?.resume, heals, measures });
  const listener = new Listener(options.onEvent);
  const listen = (event: ClusterEvent): void => {
    record.add(event);
    listener.tell(event);
  };
  const limits = {
    timeLimitMs: record.enforces('timeLimit') ? plan.timeLimitMs : Infinity,
    realLimitMs: options.realLimitMs ?? Math.max(plan.timeLimitMs, REAL_LIMIT_MS),
    signals: [signal, listener.failed],
  };
  let outcome: Outcome | null = null;
  let begun = false;
  try {
    signal?.throwIfAborted();
    if (heals) {
      const healed = await driver.playHealed!(plan, {
        hasher,
        onEvent: listen,
        limits: new RunLimits(limits),
        onHealing: (atMs, living) => record.healing(atMs, living),
      });
      await record.healed(healed);
      outcome = healed.judgement && { judgement: healed.judgement, comparedInMs: 0 };
    } else {
      await using cluster = await driver.start(plan, listen, { signal, journals, onServerFile });
      begun = true;
      const run = new Run(cluster, record, new RunLimits(limits));
      await run.finish();
      outcome = await run.compare(hasher);
    }
  } catch (error) {
    const isUnbegun = !begun && signal?.aborted === true;
    // There was no run, so none is reported.
    const { code } = toErrorData(error);
    if (!begun && !isUnbegun && (code === 'usage' || code === 'timeout')) throw error;
    if (isUnbegun) record.cutShort('ended by a signal before the run began');
    else record.failed(error);
  }
  listener.throwIfFailed();
  return { record, outcome };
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
    if (this.#onEvent === undefined || this.failed.aborted) return;
    try {
      this.#onEvent(event);
    } catch (error) {
      this.#failure.abort(error);
    }
  }

  throwIfFailed(): void {
    this.failed.throwIfAborted();
  }
}
