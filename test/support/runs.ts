/** LOCKSTEP_RUNS: how often the suites that repeat themselves play each of their runs. */
import { parseCount } from '../../src/base/units.js';

/** Nothing but a whole number from 1: none at all would pass with nothing played. */
export function runsIn(environment: NodeJS.ProcessEnv, otherwise: number): number {
  const text = environment['LOCKSTEP_RUNS'];
  return text === undefined || text === ''
    ? otherwise
    : parseCount('LOCKSTEP_RUNS', text, { min: 1 });
}
