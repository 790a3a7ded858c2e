/** A source that only the start of a service reads cannot give work after a fault, wherever that comes. */
import { inputsIn, type Step, type Traffic } from '../proxy/traffic.js';
import type { KnownService } from './baseline.js';
import { sourceNameOf } from './recovery.js';

/**
 * Whether the source of this step has had all that it gets without a fault, and no earlier point could change that.
 *
 * @param isEarliest  whether the fault came as soon as the service was ready
 * @internal
 */
export function isUsedUp(
  step: Step,
  traffic: Traffic,
  earlier: readonly Pick<KnownService, 'steps' | 'readyMs'>[],
  isEarliest: boolean,
): boolean {
  // Other consumers may have another name in each trial.
  const durableOf = ({ stream = '', consumer = '' }: Step): string =>
    traffic.earlierDurables.has(`${stream}.${consumer}`) ? consumer : '';
  const isAlike = (each: Step): boolean =>
    sourceNameOf(each) === sourceNameOf(step) && durableOf(each) === durableOf(step);
  const usual = earlier.flatMap(({ steps, readyMs = 0 }) =>
    inputsIn(steps)
      .filter(isAlike)
      .map(({ seq, atMs }) => ({ seq, isOfStart: atMs <= readyMs })),
  );
  if (usual.length === 0) return false;
  if (usual.every(({ isOfStart }) => isOfStart)) return true;
  const { stream, consumer } = step;
  const isDeleted =
    consumer !== undefined &&
    durableOf(step) === '' &&
    traffic.stream(stream!).consumer(consumer).isDeleted;
  const countOf = (inputs: readonly { readonly seq?: number | undefined }[]): number =>
    stream === undefined ? inputs.length : new Set(inputs.map(({ seq }) => seq)).size;
  return (
    (isEarliest || isDeleted) && countOf(inputsIn(traffic.steps).filter(isAlike)) >= countOf(usual)
  );
}
