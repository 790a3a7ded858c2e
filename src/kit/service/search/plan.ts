/** Chooses the points of a search from what the services did in the trial without a fault. */
import { objectOf } from '../../../base/json.js';
import { createPrng, type Prng } from '../../../base/prng.js';
import { isReplicated } from '../../../nats/jetstream/descriptions.js';
import { isDurable, listConsumers } from '../../../testbed/client.js';
import { matches } from '../../../verify/selection.js';
import type { NatsFixture } from '../nats-fixture.js';
import type { TimedStep } from '../proxy/traffic.js';
import { isTriggeredBy } from './armed-fault.js';
import {
  FRAME_FAULTS,
  OUTAGES,
  type FaultPoint,
  type FaultTrigger,
  type ServiceFault,
} from './fault-point.js';
import type { OmittedFault } from './report.js';
import { sitesIn, type KnownStream, type Site } from './sites.js';

/** What the trial without a fault has shown. */
export interface Baseline {
  /** The steps of each service that connected through its proxies, all instances together. */
  readonly services: ReadonlyMap<string, readonly TimedStep[]>;
  /** The names of the other services. */
  readonly unconnected: readonly string[];
  readonly streams: readonly (KnownStream & {
    readonly isReplicated: boolean;
    readonly hasReplicatedConsumer: boolean;
  })[];
  readonly sentByTest: number;
  readonly sentSingly: number;
  readonly isOpaque: boolean;
}

export interface SearchPlan {
  readonly points: readonly FaultPoint[];
  readonly omitted: readonly OmittedFault[];
}

/** These faults race with the service, so they are tried at several occurrences. */
const TRIES: Partial<Record<ServiceFault, number>> = {
  killAfterAck: 3,
  killAfterPublish: 2,
  killAfterReply: 3,
  sigterm: 2,
  randomKill: 3,
};
/** These take seconds, so they come after all tries of the others. */
const SLOW: readonly ServiceFault[] = ['partition', 'serverRestart', 'rollingRestart'];
/** A fault comes after some work, but early enough for more work to follow. */
const NTH_MAX = 3;
const RANDOM_DELAY_MAX_MS = 250;

const ABSENT: Readonly<Record<FaultTrigger, string>> = {
  ack: 'no service acknowledged a message',
  publish: 'no service published a message',
  publishAck: 'no service published to a stream and awaited the response',
  reply: 'no service replied to a request',
  receive: 'no service received or sent a message',
  test: 'the test sent nothing with publish() or request() after it started a service',
};

export async function observeBaseline(nats: NatsFixture): Promise<Baseline> {
  const { client, traffic } = nats.parts;
  const services = new Map<string, TimedStep[]>();
  const unconnected: string[] = [];
  for (const { name, group, proxies } of nats.services) {
    if (proxies.observer.hasConnected) services.set(group, []);
    else unconnected.push(name);
  }
  const groups = new Map(nats.services.map(({ name, group }) => [name, group]));
  for (const step of traffic.steps) services.get(groups.get(step.service)!)?.push(step);
  const consumers = await client.requestWithRetries(listConsumers);
  const names = await client.requestWithRetries((admin) => admin.streamNames());
  const streams = names.map(async (name) => {
    const info = await client.requestWithRetries((admin) => admin.streamInfo(name));
    const { subjects = [] } = objectOf(info['config']) as { subjects?: string[] };
    const own = consumers.filter(({ stream }) => stream === name);
    const hasReplicatedConsumer = own.some((consumer) => isReplicated(consumer.info));
    const durables = own.filter(isDurable).map((consumer) => consumer.name);
    return { name, subjects, durables, isReplicated: isReplicated(info), hasReplicatedConsumer };
  });
  const { sentByTest, sentSingly, isOpaque } = traffic;
  const seen = { services, unconnected, sentByTest, sentSingly, isOpaque };
  return { ...seen, streams: await Promise.all(streams) };
}

/** Every quick point is tried once before any is tried again. */
export function planSearch(
  baseline: Baseline,
  faults: readonly ServiceFault[],
  seed: number,
): SearchPlan {
  const prng = createPrng(seed);
  const rounds: { readonly round: number; readonly point: FaultPoint }[] = [];
  const omitted: OmittedFault[] = [];
  for (const fault of faults) {
    const sites = sitesOf(fault, baseline);
    if (sites.length === 0) omitted.push(omissionOf(fault, baseline));
    for (const site of sites) {
      const { where, count } = site;
      const first = Math.min(NTH_MAX, Math.ceil(count / 3));
      for (let round = 0; round < (TRIES[fault] ?? 1); round++) {
        const moment =
          fault === 'randomKill'
            ? randomMoment(site, baseline, prng)
            : { nth: Math.max(1, Math.min(count - 1, first + round)) };
        const point = { fault, ...where, ...moment };
        rounds.push({
          round: SLOW.includes(fault) ? Number.MAX_SAFE_INTEGER : round,
          point: { ...point, ...holdOf(point, baseline) },
        });
      }
    }
  }
  rounds.sort((one, other) => one.round - other.round);
  return { points: rounds.map(({ point }) => point), omitted };
}

/**
 * A crash needs work in flight, and one later message that can overtake the redeliveries. After an
 * outage each source needs later work, so most messages wait.
 */
function holdOf(
  { fault, at, nth = 1 }: FaultPoint,
  { sentSingly }: Baseline,
): Pick<FaultPoint, 'hold'> {
  if (at === 'test' || sentSingly < 2) return {};
  return { hold: OUTAGES.includes(fault) ? Math.min(nth + 2, sentSingly) : sentSingly };
}

function sitesOf(fault: ServiceFault, baseline: Baseline): Site[] {
  const services = [...baseline.services.keys()];
  const trigger = FRAME_FAULTS[fault]?.at;
  if (trigger !== undefined) {
    // A core message may be lost by design.
    const isCounted = (step: TimedStep): boolean =>
      fault !== 'losePublish' || isStored(step, baseline);
    return services.flatMap((each) =>
      frameSites(each, stepsOf(each, trigger, baseline).filter(isCounted), baseline),
    );
  }
  const ofEach = services.flatMap((service) => workSite(service, baseline));
  const ofAny = ofEach
    .slice(0, 1)
    .map(({ where: { service: _, ...where }, count }) => ({ where, count }));
  const onStreams = (has: 'isReplicated' | 'hasReplicatedConsumer'): Site[] =>
    baseline.streams
      .filter((stream) => stream[has])
      .flatMap(({ name }) =>
        ofAny.map(({ where, count }) => ({ where: { ...where, stream: name }, count })),
      );
  switch (fault) {
    case 'sigterm':
      return services.flatMap((service) => {
        const sites = frameSites(service, stepsOf(service, 'receive', baseline), baseline);
        return sites.length > 0 ? sites : workSite(service, baseline);
      });
    case 'streamStepDown':
      return onStreams('isReplicated');
    case 'consumerStepDown':
      return onStreams('hasReplicatedConsumer');
    case 'rollingRestart':
      return ofAny;
    default:
      return ofEach;
  }
}

function frameSites(service: string, steps: readonly TimedStep[], { streams }: Baseline): Site[] {
  return sitesIn(steps, streams).map(({ where, count }) => ({
    where: { service, ...where },
    count,
  }));
}

function isStored({ subject }: TimedStep, { streams }: Baseline): boolean {
  return streams.some(({ subjects }) => subjects.some((pattern) => matches(pattern, subject)));
}

/** The frames that show best that the service is at work. The list is empty if it did none. */
function workSite(service: string, baseline: Baseline): Site[] {
  const { isOpaque, sentByTest } = baseline;
  const candidates: Site[] = [
    { where: { service }, count: stepsOf(service, 'receive', baseline).length },
    { where: { service, at: 'publish' }, count: stepsOf(service, 'publish', baseline).length },
    { where: { service, at: 'test' }, count: isOpaque ? sentByTest : 0 },
  ];
  return candidates.filter(({ count }) => count > 0).slice(0, 1);
}

function stepsOf(service: string, trigger: FaultTrigger, { services }: Baseline): TimedStep[] {
  return services.get(service)!.filter((step) => isTriggeredBy(trigger, step));
}

/** A moment between frames, such as one between two writes to a database. */
function randomMoment(
  { where, count }: Site,
  { services }: Baseline,
  prng: Prng,
): Pick<FaultPoint, 'nth' | 'delay'> {
  const steps = services.get(where.service!)!;
  const workMs = (steps.at(-1)?.atMs ?? 0) - (steps[0]?.atMs ?? 0);
  const delayMaxMs = Math.min(RANDOM_DELAY_MAX_MS, 1 + Math.ceil((2 * workMs) / count));
  const nth = prng.between('nth', 1, Math.ceil(count / 2));
  return { nth, delay: `${prng.between('delay', 1, delayMaxMs)}ms` };
}

function omissionOf(fault: ServiceFault, baseline: Baseline): OmittedFault {
  const { isOpaque, services } = baseline;
  const trigger = FRAME_FAULTS[fault]?.at;
  const absent = (reason: string): OmittedFault => ({ fault, cause: 'notApplicable', reason });
  if (trigger !== undefined) {
    return isOpaque
      ? { fault, cause: 'hidden', reason: 'TLS hides the frames' }
      : absent(fault === 'losePublish' ? 'no service published to a stream' : ABSENT[trigger]);
  }
  if ([...services.keys()].every((service) => workSite(service, baseline).length === 0)) {
    return absent(ABSENT[isOpaque ? 'test' : 'receive']);
  }
  return absent(`no ${fault === 'streamStepDown' ? 'stream' : 'consumer'} has several replicas`);
}
