/** A service may begin to read a consumer or a subscription only after a later message, when the usual points of server faults are over. */
import { maxOf } from '../../../base/collections.js';
import { inputsIn, type Step } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint } from './fault-point.js';
import type { Point, PointFinder } from './goal.js';
import { begunWith, idleBefore } from './idle-points.js';
import type { Proof } from './injection.js';
import { numbersOf } from './sends.js';
import { isAt, isDurableIn, siteText, sourcesIn } from './sites.js';
import { workPoint } from './work-points.js';

/** @param variants  what the added points of a service differ in */
export function alsoAfterEachSource(
  find: PointFinder,
  variants: (baseline: Baseline) => readonly Point[] = () => [{}],
): PointFinder {
  return (setting) => {
    const goals = find(setting);
    if ('cause' in goals) return goals;
    const { baseline } = setting;
    const late = baseline.services.flatMap((service) => latePoint(service, baseline));
    const added = late.flatMap((point) =>
      variants(baseline).map((each) => ({ ...point, ...each })),
    );
    return [...goals, ...added.map((point) => ({ points: [point] }))];
  };
}

/** Each source needs a message after the fault, or nothing shows that it works again. */
function latePoint(service: KnownService, baseline: Baseline): Point[] {
  const [early] = workPoint(service, baseline);
  if (early === undefined || early.at !== undefined || service.isUnconnected) return [];
  const numberOf = numbersOf(baseline.services, baseline.sends);
  const sources = sourcesIn(inputsIn(service.steps), baseline.streams);
  const number = maxOf(
    sources.map(({ steps }) => begunWith(steps[0]!, early.nth!, service, baseline)),
  );
  const point = idleBefore(number + 1, service, baseline);
  const goOn = sources.every(({ steps }) => steps.some((step) => (numberOf(step) ?? 0) > number));
  return goOn && point.at === 'idle' && point.nth! > early.nth! ? [point] : [];
}

/**
 * Which sources had begun when a fault of a server came, in words.
 *
 * @param before  the steps of the trial until then
 */
export function sourcesMet(
  { fault, service }: FaultPoint,
  { services, streams }: Pick<Baseline, 'services' | 'streams'>,
  before: readonly Step[],
): Required<Pick<Proof, 'tested' | 'notTested'>> {
  const met = { tested: [] as string[], notTested: [] as string[] };
  for (const { name, steps } of services) {
    const sources = sourcesIn(inputsIn(steps), streams);
    if (sources.length < 2 || (fault === 'serverRestart' && name !== service)) continue;
    const instances = new Set(steps.map((step) => step.service));
    const received = inputsIn(before).filter((step) => instances.has(step.service));
    for (const { where } of sources) {
      const hasBegun = received.some((step) => isAt(where, step, isDurableIn(streams, step)));
      const text = `${fault} after ${name} has had a message of ${siteText(where)}`;
      met[hasBegun ? 'tested' : 'notTested'].push(text);
    }
  }
  return met;
}
