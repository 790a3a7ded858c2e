/**
 * Finds the frame of a point by its message. Handlers can end in another order in each
 * trial, and then the count alone leads to the frame of another one.
 */
import type { Step } from '../proxy/traffic.js';
import { deliveryName } from './paths.js';

/** Takes each counted step in turn. Whether it is the point's; null: only the count can tell. */
export type FrameRule = (step: Step) => boolean | null;

/** @param known  the steps that the point counts in the trial without a fault */
export function frameRule(known: readonly Step[], nth: number): FrameRule {
  const names = known.map(deliveryName);
  const [all, aimed] = [new Set(names), names[nth - 1]];
  let left = names.slice(0, nth).filter((name) => name === aimed).length;
  return (step) => {
    const name = deliveryName(step);
    return all.has(name) ? name === aimed && --left === 0 : null;
  };
}
