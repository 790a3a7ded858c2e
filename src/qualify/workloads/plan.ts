/** Chooses the workloads of a stream. */
import { ruleError } from '../../base/errors.js';
import { originsOf, type StreamConfig } from '../config.js';
import type { StreamText } from '../schema.js';
import { WORKLOAD_NAMES, WORKLOADS, type WorkloadName } from './list.js';

export interface WorkloadsPlan {
  readonly workloads: readonly WorkloadName[];
  /** Those that it could have had too, if need be without its copies. */
  readonly unused: readonly WorkloadName[];
}

/**
 * Errors: usage, if one that is named does not fit.
 *
 * @param configs  the stream's configuration, and what each update makes of it
 */
export function planWorkloads(
  where: string,
  named: StreamText['workloads'] = [],
  configs: readonly StreamConfig[],
  isCopied: boolean,
): WorkloadsPlan {
  const whyNot = (name: WorkloadName, hasCopies = isCopied): string | null => {
    if (originsOf(configs[0]!).length > 0) return 'it copies another stream';
    const reasons = configs.map((config) => WORKLOADS[name].unfit(config, hasCopies));
    const later = reasons.find((reason) => reason !== null);
    return reasons[0] ?? (later === undefined ? null : `after an update ${later}`);
  };
  const fitting = WORKLOAD_NAMES.filter((name) => whyNot(name) === null);
  const wanted = named === 'all' ? fitting : named;
  const unfit = wanted.find((name) => !fitting.includes(name));
  if (unfit !== undefined)
    throw ruleError(where, `${unfit} does not fit this stream: ${whyNot(unfit)!}`);
  return {
    workloads: fitting.filter((name) => wanted.includes(name)),
    unused: WORKLOAD_NAMES.filter((name) => !wanted.includes(name) && whyNot(name, false) === null),
  };
}
