/** A service may begin to read a source, or to write to a stream, only after a later message, when the usual points of server faults are over. */
import { maxOf } from '../../../base/collections.js';
import { INPUTS, inputsIn, type Step } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint } from './fault-point.js';
import type { Point, PointFinder } from './goal.js';
import { begunWith, idleBefore } from './idle-points.js';
import type { Situations } from './injection.js';
import { numbersOf } from './sends.js';
import { isAt, isDurableIn, siteOf, sitesIn, siteText, sourcesIn, type Site } from './sites.js';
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
  const begun = maxOf(
    sources.map(({ steps }) => begunWith(steps[0]!, early.nth!, service, baseline)),
  );
  const goOn = (number: number): boolean =>
    sources.every(({ steps }) => steps.some((step) => (numberOf(step) ?? 0) > number));
  const written = [...firstWrites(service, baseline).values()].filter((each) => each > begun);
  const number = maxOf([begun, ...written.filter(goOn)]);
  const point = idleBefore(number + 1, service, baseline);
  return goOn(number) && point.at === 'idle' && point.nth! > early.nth! ? [point] : [];
}

/**
 * For each kind of subject of a stream with one replica, which a restart may empty: the number of the
 * test's message for which the service first wrote there; 0: not known.
 */
function firstWrites(
  { steps: all }: KnownService,
  { services, sends, streams }: Pick<Baseline, 'services' | 'sends' | 'streams'>,
): Map<Site<Step>, number> {
  const numberOf = numbersOf(services, sends);
  const steps = sinceFirstInput(all);
  const single = streams.flatMap(({ name, isReplicated }) => (isReplicated ? [] : name));
  const writes = steps.filter((step) => isWrite(step) && single.includes(step.stream!));
  const entries = sitesIn(writes, streams).map((site): [Site<Step>, number] => {
    const [first] = site.steps;
    const later = steps.slice(steps.indexOf(first!));
    const end = later.find((step) => step.handling && step.service === first!.service);
    return [site, (end && numberOf(end)) ?? 0];
  });
  return new Map(entries);
}

/** A write at the start of a service must not stand for those of its handlers. */
function sinceFirstInput<S extends Step>(steps: readonly S[]): readonly S[] {
  const at = steps.findIndex(({ kind }) => INPUTS.includes(kind));
  return at === -1 ? [] : steps.slice(at);
}

function isWrite({ kind }: Step): boolean {
  return kind === 'publishAck';
}

/**
 * Which sources and writes had begun when a fault of a server came, in words.
 *
 * @param before  the steps of the trial until then
 */
export function sourcesMet(
  { fault, service }: FaultPoint,
  baseline: Pick<Baseline, 'services' | 'sends' | 'streams'>,
  before: readonly Step[],
): Situations {
  const met = { tested: [] as string[], notTested: [] as string[] };
  const { services, streams } = baseline;
  const note = (hasBegun: boolean, what: string): void =>
    void met[hasBegun ? 'tested' : 'notTested'].push(`${fault} after ${what}`);
  for (const known of services) {
    const { name, steps } = known;
    if (fault === 'serverRestart' && name !== service) continue;
    const instances = new Set(steps.map((step) => step.service));
    const own = before.filter((step) => instances.has(step.service));
    const sources = sourcesIn(inputsIn(steps), streams);
    for (const { where } of sources.length < 2 ? [] : sources) {
      const hasBegun = inputsIn(own).some((step) => isAt(where, step, isDurableIn(streams, step)));
      note(hasBegun, `${name} has had a message of ${siteText(where)}`);
    }
    const sites = [...firstWrites(known, baseline).keys()];
    const writes = sinceFirstInput(own).filter(isWrite);
    const written = new Set(writes.map((step) => siteOf(step, sites, streams)));
    for (const site of sites)
      note(written.has(site), `${name} has written to ${siteText(site.where)}`);
  }
  return met;
}

/** The same for a partition, and the connections that a handler opens. */
export function connectionsMet(
  { service }: FaultPoint,
  { services }: Pick<Baseline, 'services'>,
  open: number,
): Situations {
  const all = services.find(({ name }) => name === service)?.connections ?? 0;
  const texts = all > 1 ? [`a partition after ${service!} has opened its ${all} connections`] : [];
  return open < all ? { tested: [], notTested: texts } : { tested: texts, notTested: [] };
}
