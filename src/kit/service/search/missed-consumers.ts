/** The consumers that a fault for consumers did not meet, because they may begin later than its point. */
import { inputsIn } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import { expiryOf } from './effects/partition.js';
import { stepDownOf } from './effects/step-down.js';
import { longestExpiryMs } from './expiry.js';
import type { ArmOptions, FaultPoint } from './fault-point.js';
import type { Proof } from './injection.js';
import { sourcesIn } from './sites.js';

/** In words. Only those with a lasting name can be recognised in another trial. */
export function missedConsumers(
  point: FaultPoint,
  { services, streams }: Pick<Baseline, 'services' | 'streams'>,
  { tested = [] }: Proof,
  options: ArmOptions,
): string[] {
  const due = services.flatMap(({ name, steps, expiriesMs }) =>
    sourcesIn(inputsIn(steps), streams).flatMap(({ source: { stream, consumer } }) => {
      if (stream === undefined || consumer === undefined) return [];
      if (point.fault === 'consumerStepDown' && point.stream === stream)
        return stepDownOf(stream, consumer);
      const key = `${stream}.${consumer}`;
      const isAimed = point.fault === 'partition' && point.at === 'idle' && point.service === name;
      const expires = (expiriesMs.get(key) ?? Infinity) <= longestExpiryMs(options);
      return isAimed && expires ? expiryOf(key) : [];
    }),
  );
  return [...new Set(due)].filter((each) => !tested.includes(each));
}
