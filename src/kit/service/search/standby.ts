/** Finds the instance that stands by while another does the work. It may still answer health checks, or watch a lease. */
import { groupBy } from '../../../base/collections.js';
import { INPUTS, type TimedStep } from '../proxy/traffic.js';
import { sourceNameOf } from './recovery.js';

/** Fewer messages of a kind can have reached one instance by chance. */
const WORK_MIN = 3;

/**
 * The first instance that has finished no message while another has, or lacks a kind of work. From 1; 0: none.
 *
 * @param names  of the instances, in the order of their start
 */
export function standbyAmong(names: readonly string[], steps: readonly TimedStep[]): number {
  const finishing = steps.filter(({ handling }) => handling !== undefined);
  const kinds = [...byKindOfWork(steps).values()].filter(({ length }) => length >= WORK_MIN);
  const lacks = (name: string, work: readonly TimedStep[]): boolean =>
    work.length > 0 && work.every(({ service }) => service !== name);
  return names.findIndex((name) => [finishing, ...kinds].some((work) => lacks(name, work))) + 1;
}

/** Returns whether several instances have had the kind of work of a step. */
export function sharedWorkRule(steps: readonly TimedStep[]): (step: TimedStep) => boolean {
  const kinds = byKindOfWork(steps);
  return (step) => (kinds.get(kindOf(step)) ?? []).some(({ service }) => service !== step.service);
}

function byKindOfWork(steps: readonly TimedStep[]): Map<string, TimedStep[]> {
  return groupBy(
    steps.filter(({ kind }) => kind === 'publish' || INPUTS.includes(kind)),
    kindOf,
  );
}

function kindOf(step: TimedStep): string {
  return `${step.kind} ${sourceNameOf(step)}`;
}
