/** Shrinking as a task of plain data, so that another thread or machine can do it. */
import type { Hasher } from '../../base/hasher.js';
import type { Scenario } from '../../scenario/schema.js';
import { shrinkScenario, type ShrunkScenario } from './scenario.js';
import { noFile } from '../seeds.js';

export interface ShrinkTask {
  /** A failing scenario with its seed, which needs no other file. */
  readonly scenario: Scenario;
  readonly limitMs: number;
}

/** Null: the scenario does not fail, or the task was not completed. */
export type Shrinker = (task: ShrinkTask) => Promise<ShrunkScenario | null>;

export function shrinkTask(
  { scenario, limitMs }: ShrinkTask,
  hasher: Hasher,
): Promise<ShrunkScenario | null> {
  const untilMs = performance.now() + limitMs;
  const isOver = (): boolean => performance.now() >= untilMs;
  return shrinkScenario(scenario, { hasher, readFile: noFile, isOver });
}
