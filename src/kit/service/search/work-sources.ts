/** Where the work of a service shows, and which of its publishes say that it works. */
import type { TimedStep } from '../proxy/traffic.js';

/** A piece of work that began and ended at these times. */
export interface Sign {
  readonly fromMs: number;
  readonly toMs: number;
}

/** What one instance took from one source, or published on one kind of subject. */
export interface Source {
  readonly service: string;
  readonly name: string;
  readonly key: string;
  readonly isOutput: boolean;
  count: number;
  last: TimedStep;
  /** False if the instance had left it when the fault began, as after one look at a bucket. */
  isLive: boolean;
  /** Whether it had all its messages by the end of the fault, so that no work can follow. */
  isSpent: boolean;
  /** Whether its messages have differed in their subject or body. */
  varies: boolean;
  /** Whether a stream has confirmed one of its publishes. */
  isStored: boolean;
  readonly arrivals: Sign[];
  /** Of an output: the publishes that a stream has confirmed for the first time. */
  readonly finished: Sign[];
}

/** A message that is sent more often than this, and no other like it, is no news. */
const REPEATS_MAX = 3;
/** Beside other work, this many core messages on subjects of their own may be mere notices. */
const NOTICES_MAX = 3;
const SINGLE = 'subjects that it uses once';

/** @param isNamed  whether the test or the subject itself calls it a heartbeat */
export function withoutHeartbeats(
  outputs: readonly Source[],
  isNamed: (output: Source) => boolean,
): Source[] {
  return outputs.filter((each) => !isNamed(each) && (each.varies || each.count <= REPEATS_MAX));
}

/**
 * Of the outputs of one instance, those that have to go on after a fault. Subjects that come once count
 * only together, because each may be a notice. Heartbeats count only if there is nothing else.
 */
export function tellingOutputs(
  outputs: readonly Source[],
  isNamed: (output: Source) => boolean,
): Source[] {
  const work = withoutHeartbeats(outputs, isNamed);
  const kinds = work.filter(({ varies }) => varies);
  const singles = work.filter(({ varies }) => !varies);
  const areWork =
    kinds.length === 0 || singles.length > NOTICES_MAX || singles.every(({ isStored }) => isStored);
  const telling = areWork && singles.length > 1 ? [...kinds, together(singles)] : kinds;
  return telling.length > 0 ? telling : outputs.filter(({ count }) => count > 1);
}

function together(singles: readonly Source[]): Source {
  const inOrder = (signs: Sign[]): Sign[] => signs.sort((one, other) => one.toMs - other.toMs);
  return {
    ...singles[0]!,
    name: SINGLE,
    key: SINGLE,
    arrivals: inOrder(singles.flatMap(({ arrivals }) => arrivals)),
    finished: inOrder(singles.flatMap(({ finished }) => finished)),
  };
}
