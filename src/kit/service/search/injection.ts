/** What an effect gets when its point is reached, and what it has to show afterwards. */
import { LockstepError, toErrorData } from '../../../base/errors.js';
import type { Dependency } from '../outside/dependency.js';
import type { Exchange } from '../outside/exchanges.js';
import type { Unfinished } from '../proxy/in-hand.js';
import type { Step, TimedStep } from '../proxy/traffic.js';
import type { ServerFaults } from '../server-faults.js';
import type { Service } from '../service.js';
import type { Stream } from '../stream.js';
import type { TestParts } from '../test-parts.js';
import type { Circumstances } from './circumstances.js';
import type { ArmOptions, FaultPoint } from './fault-point.js';
import type { Gate } from './gate.js';
import type { Recovery } from './recovery.js';

/** @internal */
export interface FaultTarget {
  readonly parts: TestParts;
  readonly servers: ServerFaults;
  readonly services: readonly Service[];
  readonly dependencies: readonly Dependency[];
  readonly stream: (name: string) => Stream;
  /** How many calls of `publish`, `request` and `fetch` are not over. */
  readonly sending: () => number;
  /** Whether the test awaits `settled()`. */
  readonly isSettling: () => boolean;
}

/** @internal */
export interface Hit {
  /** The instance that reached the point. */
  readonly service: Service;
  /** The step at which it did; null: it was a message of the test, or an idle moment. */
  readonly step: Step | null;
  /** The exchange that the fault withholds; null: none. */
  readonly exchange: Exchange | null;
}

/** @internal */
export interface Injection extends FaultTarget, Hit {
  readonly point: FaultPoint;
  readonly options: ArmOptions;
  /** The message of that step, if the service has to finish it. */
  readonly message: Unfinished | null;
  readonly triggeredMs: number;
  /** How long that step may have waited for lockstep's process. */
  readonly lagMs: number;
  readonly gate: Gate;
  readonly recovery: Recovery;
  readonly circumstances: Circumstances;
  /** Shows each step from now on, at the moment at which it passes. */
  readonly watchSteps: (see: (step: TimedStep) => void) => void;
  /** Begins to redeliver early although the fault is not over. */
  readonly helpNow: () => void;
  /** Waits until the service has a pull request open on this consumer. False: none came. */
  readonly untilPulled: (consumer: string) => Promise<boolean>;
  /** Gives what an ended process has left to its siblings, and waits for them; null: they need not take it. */
  readonly handOver: (() => Promise<void>) | null;
}

/** Those that a trial has made, and those that it has not, in words. */
export type Situations = Required<Pick<Proof, 'tested' | 'notTested'>>;

/** What every effect observes. */
export interface Observed {
  /** When the cause was gone, so that the service could recover. */
  readonly endedMs: number;
}

/** Why a trial tested nothing. It decides how the point is tried next. */
export type Miss = 'unreached' | 'late' | 'handlerDone' | 'noLaterWork' | 'noEffect';

/** Whether a fault made the situation for which it exists, according to what was observed. */
export interface Proof {
  /** Null: it did. */
  readonly miss: Miss | null;
  /** The observation. */
  readonly text: string;
  /** The nearby situations that it did not make. */
  readonly notTested: readonly string[];
  /** Those that it made, and that another trial may name as not made. */
  readonly tested?: readonly string[];
  /** The messages that services received after the fault. */
  readonly later?: readonly Step[];
  /** The delivery that it struck. At a publish: those that were in hand. */
  readonly deliveries?: readonly string[];
  /** It went by the count, and the frame of the point's message came later. */
  readonly metAnotherFrame?: true;
  /** Of a kill that races with the service: how long after its frame it may have come. */
  readonly lagMs?: number;
  /** How long the handler took, if it was done too soon. */
  readonly handlerMs?: number;
  /** What the service did calls for further trials, each at this point with these fields. */
  readonly further?: readonly Partial<FaultPoint>[];
}

/** A pass names a longer wait of lockstep's own that `recoverWithin` does not count. */
export const UNTIMED_MS_MAX = 500;

export function proved(text: string, notTested: readonly string[] = []): Proof {
  return { miss: null, text, notTested };
}

export function missed(miss: Miss, text: string): Proof {
  return { miss, text, notTested: [] };
}

/** For the steps of an effect whose failure says nothing about the service. Errors: harness. */
export async function asHarness<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw new LockstepError('harness', `it could not be injected: ${toErrorData(error).message}`);
  }
}

/**
 * The other instances that could take the messages of this one.
 *
 * @internal
 */
export function siblingsOf(service: Service, all: readonly Service[]): Service[] {
  const { observer } = service.proxies;
  return all.filter(
    (each) =>
      each !== service &&
      each.proxies.observer.sharesWorkWith(observer, each.group === service.group),
  );
}
