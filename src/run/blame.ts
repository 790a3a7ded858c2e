/**
 * The party to blame if a run goes wrong. The cluster: the run is violated. The machine: the run is
 * inconclusive. lockstep: the run says nothing about the cluster.
 */
import { toErrorData } from '../base/errors.js';
import type { Reason } from './types.js';

export type Blamed = 'cluster' | 'machine' | 'lockstep';

export const VERDICTS: Readonly<Record<Blamed, Reason['verdict']>> = {
  cluster: 'violated',
  machine: 'inconclusive',
  lockstep: 'harness',
};

/** After a timeout or a failure of the real disk the outcome is unknown: the run is inconclusive. */
export function reasonOf(error: unknown): Reason {
  const { code, message } = toErrorData(error);
  const isOfMachine = code === 'timeout' || code === 'writeFailed';
  return { verdict: VERDICTS[isOfMachine ? 'machine' : 'lockstep'], text: message };
}
