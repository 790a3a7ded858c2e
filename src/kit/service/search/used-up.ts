/** A source that only the start of a service reads cannot give work after a fault, wherever that comes. */
import { filtersOf } from '../../../testbed/client.js';
import { matches } from '../../../verify/selection.js';
import { inputsIn, type Step, type Traffic } from '../proxy/traffic.js';
import { configIn } from './consumers.js';
import type { FaultPoint } from './fault-point.js';
import { sourceNameOf } from './recovery.js';

/**
 * Whether the source of this step has had all that it gets without a fault, and no earlier point is to change that.
 *
 * @param earlier  the steps of its service without a fault
 * @internal
 */
export function isUsedUp(
  step: Step,
  traffic: Traffic,
  earlier: readonly Step[],
  point: Pick<FaultPoint, 'fault' | 'at'>,
): boolean {
  const { stream, consumer } = step;
  // Other consumers may have another name in each trial, so their filters tell them apart.
  const durableOf = ({ stream = '', consumer = '' }: Step): string =>
    traffic.earlierDurables.has(`${stream}.${consumer}`) ? consumer : '';
  const filters = filtersOf({ config: configIn(traffic, step) });
  const isAlike = (each: Step): boolean =>
    sourceNameOf(each) === sourceNameOf(step) &&
    durableOf(each) === durableOf(step) &&
    filters.some((filter) => matches(filter, each.subject));
  const usual = inputsIn(earlier).filter(isAlike);
  if (usual.every(({ isOfStart }) => isOfStart)) return true;
  const isDeleted =
    consumer !== undefined &&
    durableOf(step) === '' &&
    traffic.stream(stream!).consumer(consumer).isDeleted;
  const countOf = (inputs: readonly Step[]): number =>
    stream === undefined ? inputs.length : new Set(inputs.map(({ seq }) => seq)).size;
  const services = new Set(earlier.map(({ service }) => service));
  const own = inputsIn(traffic.steps).filter((each) => services.has(each.service) && isAlike(each));
  // One request before all work asks whether the service is up. Only a partition is worth moving before it.
  const first = inputsIn(earlier).find(({ isOfStart }) => isOfStart !== true);
  const isProbe =
    point.fault !== 'partition' &&
    first?.kind === 'request' &&
    usual.length === 1 &&
    usual[0] === first;
  return (point.at === 'ready' || isDeleted || isProbe) && countOf(own) >= countOf(usual);
}
