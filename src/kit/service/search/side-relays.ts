/** A service that gets messages may also have a relay. Its handlers do not show that this goes on after an outage. */
import { isNamedHeartbeat } from '../heartbeats.js';
import { inputsIn, type TimedStep } from '../proxy/traffic.js';
import { beforeAnyWork } from './attempts.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint, ServiceFault } from './fault-point.js';
import { FAULTS } from './faults.js';
import type { Goal } from './goal.js';
import type { Situations } from './injection.js';
import { endsAfter } from './publish-sites.js';
import { siteOf, sitesIn, siteText } from './sites.js';

type Known = Pick<Baseline, 'services' | 'heartbeats' | 'streams'>;

/**
 * The test may feed a relay in a way that lockstep cannot hold back, as through a database. If a
 * kind of publish ends early, only a fault before any work is followed by some.
 */
export function sideRelayGoals(
  fault: ServiceFault,
  found: readonly Goal[],
  baseline: Baseline,
): Goal[] {
  if (!cutsOff(fault)) return [];
  return baseline.services.flatMap((service) => {
    const { steps, readyMs = 0 } = service;
    const finished = steps.filter(({ handling }) => handling !== undefined);
    const marks = finished.length > 0 ? finished : inputsIn(steps);
    const halfMs = marks[marks.length >> 1]?.atMs ?? -Infinity;
    // Each kind by itself: a timer goes on to the end, and a relay may publish while a handler runs.
    const publishes = steps.filter(({ kind, atMs }) => kind === 'publish' && atMs > readyMs);
    const endsEarly = sitesIn(publishes, baseline.streams).some(
      ({ steps: own }) => own.length > 1 && own.at(-1)!.atMs < halfMs,
    );
    if (!endsEarly) return [];
    const where = found
      .flatMap(({ points }) => points)
      .find((each) => service.name === (each.service ?? service.name));
    return where === undefined ? [] : { points: [beforeAnyWork({ fault, ...where }, baseline)] };
  });
}

/** @param later  the steps of the trial since the end of its fault */
export function sideRelaysMet(
  { fault, service: struck }: FaultPoint,
  known: Known,
  later: readonly TimedStep[],
): Situations {
  const met = { tested: [] as string[], notTested: [] as string[] };
  for (const service of cutsOff(fault) ? known.services : []) {
    if (service.name !== (struck ?? service.name) || relayedBy(service, known).length === 0)
      continue;
    const instances = new Set(service.steps.map((step) => step.service));
    const own = later.filter((step) => instances.has(step.service));
    const sites = sitesIn(relayedBy(service, known), known.streams);
    const worked = new Set(
      outsideHandlers(own, known).map((step) => siteOf(step, sites, known.streams)),
    );
    for (const site of sites) {
      const text = `work of a relay or a timer of ${service.name} on ${siteText(site.where)} after a ${fault}`;
      (worked.has(site) ? met.tested : met.notTested).push(text);
    }
  }
  return met;
}

function cutsOff(fault: ServiceFault): boolean {
  return ['network', 'server'].includes(FAULTS[fault].hits);
}

/** A single publish may be a greeting. */
function relayedBy({ steps, readyMs = 0 }: KnownService, known: Known): TimedStep[] {
  const apart = outsideHandlers(steps, known).filter(({ atMs }) => atMs > readyMs);
  return apart.length > 1 && inputsIn(steps).length > 0 ? apart : [];
}

function outsideHandlers(steps: readonly TimedStep[], { heartbeats }: Known): TimedStep[] {
  const ends = endsAfter(steps);
  const stored = new Set(
    steps.flatMap(({ kind, subject }) => (kind === 'publishAck' ? subject : [])),
  );
  return steps.filter(
    (step) =>
      step.kind === 'publish' &&
      !ends.has(step) &&
      !isNamedHeartbeat(step.subject, heartbeats, stored.has(step.subject)),
  );
}
