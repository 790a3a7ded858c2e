/** What the trial without a fault has shown. The points of a search are chosen from it. */
import { defined, maxOf, minOf } from '../../../base/collections.js';
import { numberOf, objectOf } from '../../../base/json.js';
import { isReplicated } from '../../../nats/jetstream/descriptions.js';
import type { NatsFixture } from '../nats-fixture.js';
import type { Exchange } from '../outside/exchanges.js';
import { isAdvisory } from '../proxy/subjects.js';
import { HTTP, inputsIn, STEPS_MAX, type TimedStep } from '../proxy/traffic.js';
import { QUIET_MS } from '../quiet.js';
import { actsAsDurable, isNearlyDurable } from './consumers.js';
import { withTermsDownstream } from './downstream.js';
import { withDuplicates } from './duplicates.js';
import { expiryMsOf } from './expiry.js';
import { siblingsOf } from './injection.js';
import { withOccurrences } from './paths.js';
import { silentSourcesOf } from './silent-sources.js';
import type { KnownStream, Source } from './sites.js';
import { standbyAmong } from './standby.js';
import { withRareStatuses } from './statuses.js';
import type { Stock } from './stock.js';
import { getsIds } from './time-limits.js';

/** A service with all its instances. */
export interface KnownService {
  readonly name: string;
  readonly steps: readonly TimedStep[];
  /** With its dependencies, since it was ready, unless the test was stopping it. */
  readonly exchanges: readonly Exchange[];
  readonly instances: number;
  /** Whether an instance never connected through its proxies. */
  readonly isUnconnected: boolean;
  /** The most connections to NATS that an instance had at once. */
  readonly connections?: number;
  readonly hasSiblings: boolean;
  /** Of its instances in the order of their start, the first that leaves work to another, from 1; 0: none. */
  readonly standby?: number;
  /** Whether it runs in a thread. */
  readonly isFunction?: boolean;
  /** Whether it was ready only after another service had begun to work. */
  readonly isLate?: boolean;
  /** Whether one of its instances was ready only after another had finished a message. */
  readonly hasSuccessor?: boolean;
  /** When its first instance was ready. */
  readonly readyMs?: number;
  /** How many messages the test had sent when it was ready. Default 0. */
  readonly sentBefore?: number;
  /** By `STREAM.name`: how long the server keeps each of its consumers without a reader. */
  readonly expiriesMs: ReadonlyMap<string, number>;
  /** What it watches or consumes without getting any message. */
  readonly silentSources: readonly Source[];
  /** The subjects that gave it work, and to which an instance had several subscriptions. */
  readonly repeatedSubjects?: readonly string[];
  /** Its subscriptions to events of the servers. */
  readonly advisories?: readonly string[];
}

export interface Baseline {
  readonly services: readonly KnownService[];
  /** The same in a trial whose messages came one at a time; null: there was none. */
  readonly paced: Pick<Baseline, 'services'> | null;
  readonly servers: number;
  /** Their names. */
  readonly dependencies: readonly string[];
  /** Those with a client that met no fault, because lockstep could not tell whose it was. */
  readonly bypassed: readonly string[];
  readonly streams: readonly (KnownStream & {
    readonly isReplicated: boolean;
    readonly hasConsumer: boolean;
    readonly hasReplicatedConsumer: boolean;
    /** Whether a service has one that only its name or its expiry keeps from counting as durable. */
    readonly hasNearlyDurable?: boolean;
    /** Whether a message can replace earlier ones on its subject, as in a bucket. */
    readonly replaces?: boolean;
    /** Its duplicate window, if a service publishes to it with ids. */
    readonly idWindowMs?: number;
  })[];
  readonly sentByTest: number;
  readonly sentSingly: number;
  /** The subjects of the first of those. */
  readonly sends: readonly string[];
  /** The numbers of those that ended a list. No fault lets one of them through. */
  readonly listEnds?: ReadonlySet<number>;
  /** The longest time from the delivery of a message, or the end of the one before, to its end. */
  readonly slowestHandlerMs: number;
  /** After this silence the test takes a service for done. */
  readonly quietMs: number;
  /** Whether the test has called `settled()`. */
  readonly hasSettled?: boolean;
  /** The subjects that the test calls no work. */
  readonly heartbeats: readonly string[];
  readonly elapsedMs: number;
  readonly isOpaque: boolean;
  /** Whether there were more steps than lockstep keeps. */
  readonly isCut: boolean;
  /** How often lockstep sent a request of the test again, because its reply was late. */
  readonly lateReplies?: number;
}

/** As an API in front of an outbox does, which needs no connection to NATS. */
export function servesOnlyHttp({ isUnconnected, steps }: KnownService): boolean {
  return (
    isUnconnected && steps.length > 0 && steps.every(({ subscription }) => subscription === HTTP)
  );
}

/** @internal */
export async function observeBaseline(
  { parts: { traffic, faults, servers }, services: instances, outside }: NatsFixture,
  stock: Stock,
): Promise<Baseline> {
  const elapsedMs = Date.now() - faults.zeroMs;
  await stock.update();
  const { consumers } = stock;
  // A service may delete its consumer when it stops. One without acks was for a single look.
  const created = traffic.createdConsumers.filter(
    ({ info }) => objectOf(info['config'])['ack_policy'] !== 'none',
  );
  const streams = Array.from(stock.streams, ([name, { info, subjects }]) => {
    const config = objectOf(info['config']);
    const own = consumers.filter(({ stream }) => stream === name);
    return {
      name,
      subjects,
      durables: own.filter((each) => actsAsDurable(each, null)).map((each) => each.name),
      hasNearlyDurable: own.some(
        (each) =>
          isNearlyDurable(each) &&
          instances.some(({ proxies }) => proxies.observer.reads(name, each.name)),
      ),
      isReplicated: isReplicated(info),
      hasConsumer: own.length > 0,
      hasReplicatedConsumer: own.some((consumer) => isReplicated(consumer.info)),
      replaces:
        numberOf(config['max_msgs_per_subject']) > 0 || config['allow_rollup_hdrs'] === true,
      ...(getsIds(name, subjects, traffic) && {
        idWindowMs: numberOf(config['duplicate_window']) / 1e6,
      }),
    };
  });
  const sentBeforeAny = (all: typeof instances): number =>
    minOf(all.map(({ name }) => traffic.sentAtReady.get(name) ?? traffic.sentByTest));
  const marked = withTermsDownstream(traffic.steps);
  const originals = new Map(inputsIn(marked).map(({ label, copyOf }) => [label, copyOf]));
  const sentAs = (label: string): number | undefined =>
    traffic.sentAs.get(label) ?? traffic.sentAs.get(originals.get(label) ?? label);
  const services = [...new Set(instances.map(({ group }) => group))].map((name) => {
    const own = instances.filter(({ group }) => group === name);
    const names = own.map((instance) => instance.name);
    const observers = own.map(({ proxies }) => proxies.observer);
    const readyMs = minOf(names.map((each) => traffic.readyMs.get(each) ?? Infinity));
    const patterns = observers
      .flatMap(({ connections }) => connections)
      .flatMap(({ subscriptions }) => [...subscriptions.values()]);
    const steps = marked
      .filter(({ service }) => names.includes(service))
      .map((step) => ({
        ...step,
        ...defined({ sentAs: sentAs(step.label) }),
        isOfStart: step.atMs <= (traffic.readyMs.get(step.service) ?? 0),
      }));
    const sentBefore = sentBeforeAny(own);
    return {
      name,
      steps: withRareStatuses(withDuplicates(withOccurrences(steps), streams), streams),
      exchanges: traffic.exchanges.all.filter(
        ({ service, atMs }) =>
          atMs >= (traffic.readyMs.get(service) ?? Infinity) &&
          own.some((each) => each.name === service && !each.wasStoppingAt(atMs)),
      ),
      instances: own.length,
      isUnconnected: observers.some(({ hasConnected }) => !hasConnected),
      connections: maxOf(observers.map(({ mostConnections }) => mostConnections)),
      isFunction: own.some(({ isFunction }) => isFunction),
      hasSiblings: own.some((instance) => siblingsOf(instance, instances).length > 0),
      standby: standbyAmong(names, steps),
      isLate:
        (traffic.isOpaque && sentBefore > sentBeforeAny(instances)) ||
        traffic.steps.some(({ service, atMs }) => !names.includes(service) && atMs < readyMs),
      hasSuccessor: steps.some(
        ({ service, handling, atMs }) =>
          handling !== undefined &&
          names.some((each) => each !== service && atMs < (traffic.readyMs.get(each) ?? 0)),
      ),
      readyMs,
      sentBefore,
      expiriesMs: new Map(
        [...consumers, ...created]
          .filter((each) => observers.some((observer) => observer.reads(each.stream, each.name)))
          .map((each) => [`${each.stream}.${each.name}`, expiryMsOf(each)]),
      ),
      silentSources: silentSourcesOf(own, consumers, traffic),
      repeatedSubjects: [
        ...new Set(steps.flatMap(({ subscription }) => subscription ?? [])),
      ].filter((subject) => observers.some((each) => each.hasSubscribedTwice(subject))),
      advisories: [...new Set(patterns.filter(isAdvisory))],
    };
  });
  const { sentByTest, sentSingly, sends, listEnds, isOpaque, steps } = traffic;
  const handlersMs = steps.map(({ handling, atMs }) =>
    handling === undefined ? 0 : (handling.workMs ?? atMs - handling.receivedMs),
  );
  return {
    ...{ services, sentByTest, sentSingly, sends, listEnds, elapsedMs, isOpaque },
    quietMs: traffic.quietMs ?? QUIET_MS,
    hasSettled: traffic.quietMs !== null,
    heartbeats: [...traffic.heartbeats],
    paced: null,
    servers: servers.length,
    dependencies: outside.dependencies.map(({ name }) => name),
    bypassed: outside.dependencies.flatMap(({ name, isBypassed }) => (isBypassed ? name : [])),
    streams,
    slowestHandlerMs: maxOf([0, ...handlersMs]),
    isCut: steps.length >= STEPS_MAX,
    lateReplies: traffic.lateReplies,
  };
}
