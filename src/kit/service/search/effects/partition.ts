/** Cuts a service off from all servers, for longer than its client or its consumer will wait. */
import { maxOf } from '../../../../base/collections.js';
import { numberOf, objectOf } from '../../../../base/json.js';
import { plain } from '../../../../base/one-line.js';
import { counted, duration, listed } from '../../../../base/text.js';
import { parsePositiveDuration } from '../../../../base/units.js';
import { passes, poll } from '../../../../io/waits.js';
import { filtersOf, listConsumers, type ListedConsumer } from '../../../../testbed/client.js';
import { RETRY_WITHIN_MS } from '../../proxy/client-process.js';
import { inputsIn, type Step, type TimedStep } from '../../proxy/traffic.js';
import { QUIET_MS } from '../../quiet.js';
import type { Service } from '../../service.js';
import { expiryMsOf, longestExpiryMs } from '../expiry.js';
import {
  asHarness,
  missed,
  proved,
  siblingsOf,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';
import { putOff } from '../relay-points.js';
import { whileCutOff } from '../request-points.js';
import { isFor, lastSeqOf } from './downtime.js';

const SHORTEST = '15s';
const LONGEST_MS = 45_000;
/** By default the JavaScript client gives up a server after 10 attempts, and the others after 60. */
const ATTEMPTS = 12;
/** That client waits 2 s between them, so a shorter partition outlasts it only if all attempts were its own. */
const DEFAULT_CLIENT_MS = 25_000;
/** The server looks at a consumer once in each period of its threshold, and then asks the cluster. */
const EXPIRY_SLACK_MS = 10_000;
const LOOK_EVERY_MS = 200;
/** A client has seen the reset of its connection after this time. */
const NOTICES_WITHIN_MS = 500;
/** A new consumer may begin at the last message, and the service may ignore some kinds. */
const FURTHER = { messages: 3, withinMs: 1_500 };
const NEXT_MESSAGE_MS = 20;
/** For a relay to connect again, and to publish what has piled up. */
const TO_CATCH_UP = { withinMs: 15_000, everyMs: 50 };

interface Expiry {
  /** The consumers that were to expire, and those that have not. */
  readonly due: readonly string[];
  readonly left: readonly string[];
  /** The streams that got no message for one of them meanwhile. */
  readonly quiet: readonly string[];
}

interface Partition extends Observed {
  readonly lengthMs: number;
  readonly broken: number;
  /** The most that it has had at once. One for each job or probe is hardly ever open, but makes attempts too. */
  readonly connections: number;
  /** The most attempts to connect that one server has refused, of all its connections together. */
  readonly attempts: number;
  /** Null: the service was at work. */
  readonly expiry: Expiry | null;
  /** Whether the server gives up a message of its consumers after some deliveries. */
  readonly limitsDeliveries: boolean;
  /** With `amidMessages`: the requests that reached it while its connections were refused, or else what it published for that time. */
  readonly work: readonly Step[] | null;
}

/** @internal */
export async function cutOff(on: Injection): Promise<Partition> {
  const { service, point } = on;
  const fromMs = Date.now();
  const { connections } = service.proxies.observer;
  const before = service.proxies.refusals;
  const attempts = (): number => {
    const refused = Array.from(
      service.proxies.refusals,
      ([name, count]) => count - before.get(name)!,
    );
    return maxOf(refused);
  };
  const expiry = point.at === 'idle' ? await asHarness(outlastConsumers(on)) : null;
  const requests = expiry === null ? await asHarness(outlastClient(on, attempts)) : null;
  const broken = connections.filter(({ isEnded }) => isEnded).length;
  const endedMs = Date.now();
  const tries = attempts();
  const work = requests?.length === 0 ? await catchUp(on, fromMs) : requests;
  const limitsDeliveries = on.parts.traffic.createdConsumers.some(
    ({ stream, name, info }) =>
      service.proxies.observer.reads(stream, name) &&
      numberOf(objectOf(info['config'])['max_deliver']) > 0,
  );
  return {
    endedMs,
    lengthMs: endedMs - fromMs,
    broken,
    connections: service.proxies.observer.mostConnections,
    attempts: tries,
    expiry,
    work,
    limitsDeliveries,
  };
}

/** @internal */
export function outlasted(partition: Partition, on: Injection): Proof {
  const proof = wasLongEnough(partition, on);
  const { point, service } = on;
  const { work } = partition;
  if (proof.miss !== null || work === null) return proof;
  if (work.length === 0)
    return proved(proof.text, [
      ...proof.notTested,
      `new work while ${service.group} is disconnected`,
    ]);
  const isRelay = work[0]!.kind === 'publish';
  const came = isRelay
    ? `it then published ${counted(work.length, 'message')}`
    : 'a request came meanwhile';
  // The others may have queued behind the first.
  const tested = isRelay
    ? putOff(work[0]!, service.group, on.parts.traffic.kindNames)
    : work.map((step) => whileCutOff(step, point.hold));
  return { ...proof, text: `${proof.text}, and ${came}`, tested };
}

function wasLongEnough(partition: Partition, { service, options }: Injection): Proof {
  const { lengthMs, broken, connections, attempts, expiry } = partition;
  const length = duration(lengthMs, 0);
  if (broken === 0) return missed('noEffect', 'it had no connection');
  if (expiry === null) {
    const tries = counted(attempts, 'attempt');
    const text = `cut off for ${length} and ${tries} to connect`;
    const client = `a client of ${service.group} that gives up`;
    const usedUp = partition.limitsDeliveries
      ? [`a silent link that outlasts the max_deliver of ${service.group}`]
      : [];
    if (connections > 1) {
      const why = 'because the attempts of its connections cannot be told apart';
      return proved(`${text}, by ${connections} connections`, [
        `${client} later than the partitions above, ${why}`,
        `a break of only one connection of ${service.group}`,
        ...usedUp,
      ]);
    }
    // One that fell silent and then worked again may only have backed off.
    const late = attempts < ATTEMPTS ? [`${client} after more than ${tries} to connect`] : [];
    const isShort = options.partitionFor === undefined && lengthMs < DEFAULT_CLIENT_MS;
    const shared = `${client}, if a health check or another connection made some of its attempts`;
    return proved(text, [...late, ...(isShort ? [shared] : []), ...usedUp]);
  }
  if (expiry.due.length === 0) return missed('noEffect', 'it had no consumer that expires');
  return expiry.left.length === 0
    ? {
        ...proved(
          `its consumer expired within ${length}`,
          expiry.quiet.map(
            (stream) => `a message that ${stream} stores while its consumer is gone`,
          ),
        ),
        tested: expiry.due.map(expiryOf),
      }
    : missed('noEffect', `${plain(listed(expiry.left))} had not expired after ${length}`);
}

/**
 * A refused attempt does not show whose it is, so one quick connection among several could make them all.
 * Silence shows nothing: the client may back off, or the machine may have stood still.
 */
export function mayStillGiveUp(connections: number, attempts: number): boolean {
  return connections > 1 || attempts < ATTEMPTS;
}

/**
 * Nothing arrives for a third of the shortest time. Then connections break, and new ones are refused.
 * With `amidMessages` the test's messages then pass, until one reaches the service. Returns those that did; null: none was to.
 */
async function outlastClient(
  { service, services, point, gate, options, parts: { signal, traffic } }: Injection,
  attempts: () => number,
): Promise<Step[] | null> {
  const thirdMs = parsePositiveDuration('partitionFor', options.partitionFor ?? SHORTEST) / 3;
  const untilMs = Date.now() + (options.partitionFor === undefined ? LONGEST_MS : 0);
  // A standby takes over after a time of its own, which no attempt to connect shows.
  const mayTakeOver = point.together === true && siblingsOf(service, services).length === 0;
  const mayStillChange = (): boolean =>
    mayTakeOver || mayStillGiveUp(service.proxies.observer.mostConnections, attempts());
  const heal = await service.partition();
  await passes(thirdMs, signal);
  const accept = service.proxies.reject();
  const isAmid = point.amidMessages === true && (await passes(NOTICES_WITHIN_MS, signal));
  const { length: earlier } = traffic.steps;
  const received = (): Step[] =>
    inputsIn(traffic.steps.slice(earlier)).filter((step) => step.service === service.name);
  const shortestMs = Date.now() + 2 * thirdMs;
  const goesOn = (): boolean =>
    Date.now() < shortestMs || (mayStillChange() && Date.now() < untilMs);
  do if (isAmid && received().length === 0) gate.letOneThrough();
  while ((await passes(NEXT_MESSAGE_MS, signal)) && goesOn());
  const requests = received();
  await heal();
  accept();
  return isAmid ? requests : null;
}

/**
 * Returns what a relay publishes before the test goes on. A partition begins when the relay is idle, so
 * these messages are for work that came during it. With `recoverWithin`, the test has to go on at once.
 */
async function catchUp(
  { service, services, point, options, parts: { signal, traffic } }: Injection,
  sinceMs: number,
): Promise<Step[]> {
  // A handler that is still busy may give the relay its work after the partition.
  if (services.some(({ proxies }) => proxies.observer.process.inHand.isBusy)) return [];
  const quietMs =
    point.quiet === undefined ? QUIET_MS : parsePositiveDuration('quiet', point.quiet);
  const published = (): TimedStep[] =>
    traffic.steps.filter(
      (step) => step.service === service.name && step.kind === 'publish' && step.atMs > sinceMs,
    );
  let awayMs = Date.now();
  await poll(TO_CATCH_UP, () => {
    if (service.server() === null) awayMs = Date.now();
    const lastMs = published().at(-1)?.atMs;
    const untilMs = lastMs === undefined ? awayMs + RETRY_WITHIN_MS : Math.max(awayMs, lastMs);
    return Date.now() > untilMs + quietMs || options.recoverWithin !== undefined || signal.aborted;
  });
  return published();
}

/** Messages are stored while the consumer is gone. Any instance would keep it alive, so all are cut off. */
async function outlastConsumers(on: Injection): Promise<Expiry> {
  const { service, services, parts } = on;
  const due = await expiringConsumers(on);
  const ends = await Promise.all([service, ...siblingsOf(service, services)].map(refuse));
  const untilMs =
    Date.now() + 2 * maxOf([0, ...Array.from(due.values(), expiryMsOf)]) + EXPIRY_SLACK_MS;
  let left = [...due.keys()];
  while (left.length > 0 && Date.now() < untilMs && (await passes(LOOK_EVERY_MS, parts.signal))) {
    const names = await consumerNames(on);
    left = left.filter((name) => names.includes(name));
  }
  const consumers = [...due.values()];
  const lastSeqs = (): Promise<number[]> => Promise.all(consumers.map((each) => lastFor(each, on)));
  const before = await lastSeqs();
  await storeFor(consumers, on);
  const after = await lastSeqs();
  for (const end of ends) await end();
  const quiet = consumers.filter((_, at) => after[at]! <= before[at]!).map(({ stream }) => stream);
  return { due: [...due.keys()], left, quiet: [...new Set(quiet)] };
}

/** Lets the test's next message through, and those for these consumers that follow it soon. */
async function storeFor(
  consumers: readonly ListedConsumer[],
  { gate, parts }: Injection,
): Promise<void> {
  if (gate.letOneThrough() === null) return;
  const untilMs = Date.now() + FURTHER.withinMs;
  let left = FURTHER.messages;
  while ((await passes(LOOK_EVERY_MS, parts.signal)) && left > 0 && Date.now() < untilMs)
    if (gate.letOneThrough((to) => to !== null && consumers.some((each) => isFor(each, to))))
      left--;
}

/** The last sequence that its filters select. */
async function lastFor({ stream, info }: ListedConsumer, on: Injection): Promise<number> {
  const seqs = filtersOf(info).map(async (filter) => {
    if (filter === '>') return await lastSeqOf(stream, on);
    const last = await on.parts.client.requestWithRetries((admin) =>
      admin.lastMessage(stream, filter),
    );
    return last?.seq ?? 0;
  });
  return maxOf(await Promise.all(seqs));
}

/** @param key  `STREAM.name` */
export function expiryOf(key: string): string {
  return `the expiry of the consumer ${plain(key)}`;
}

async function refuse(service: Service): Promise<() => Promise<void>> {
  const heal = await service.partition();
  const accept = service.proxies.reject();
  return () => heal().then(accept);
}

/** By `STREAM.name`. */
async function expiringConsumers({
  service,
  options,
  parts,
}: Injection): Promise<Map<string, ListedConsumer>> {
  const all = await parts.client.requestWithRetries(listConsumers);
  const own = all.filter(({ stream, name }) => service.proxies.observer.reads(stream, name));
  const due = own.filter((each) => expiryMsOf(each) <= longestExpiryMs(options));
  return new Map(due.map((each) => [`${each.stream}.${each.name}`, each]));
}

/** A request for a consumer's info could fail just as it expires. */
function consumerNames({ parts }: Injection): Promise<string[]> {
  return parts.client.requestWithRetries(async (admin) => {
    const names = (await admin.streamNames()).map(async (stream) =>
      (await admin.consumerNames(stream)).map((name) => `${stream}.${name}`),
    );
    return (await Promise.all(names)).flat();
  });
}
