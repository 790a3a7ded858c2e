/** Plans of the work that comes with lockstep. */
import { planScenario } from '../scenario/parse.js';
import type { Plan } from '../scenario/types.js';

/** Pauses are measured, not checked: no pause is too long. Errors: usage. */
export function builtIn(fields: Readonly<Record<string, unknown>>): Plan {
  const raw = { version: 1, ...fields, expect: { stallAtMost: '10m' } };
  return planScenario(raw, '--messages and --size', () => {
    throw new Error('no file is needed');
  });
}
