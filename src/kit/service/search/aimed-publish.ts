/**
 * Finds the publish of a point by its subject and body. Handlers can end in another order in each
 * trial, and then the count alone leads to the publish of another one.
 */
import type { Step } from '../proxy/traffic.js';

/** Takes each counted step in turn. Whether it is the point's; null: only the count can tell. */
export type PublishRule = (step: Pick<Step, 'label'>) => boolean | null;

/** @param known  the steps that the point counts in the trial without a fault */
export function publishRule(known: readonly Pick<Step, 'label'>[], nth: number): PublishRule {
  const aimed = known[nth - 1]?.label;
  const labels = new Set(known.map(({ label }) => label));
  let left = known.slice(0, nth).filter(({ label }) => label === aimed).length;
  return ({ label }) => (labels.has(label) ? label === aimed && --left === 0 : null);
}
