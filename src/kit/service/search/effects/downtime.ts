/** Stops an idle service, and has a message stored for each of its durables before it starts again. */
import { numberOf, objectOf, textOf } from '../../../../base/json.js';
import { plain } from '../../../../base/one-line.js';
import { listed } from '../../../../base/text.js';
import { poll } from '../../../../io/waits.js';
import { API_ERROR } from '../../../../nats/assumptions.js';
import { unlessApiError } from '../../../../nats/jetstream/requests.js';
import { filtersOf, listConsumers, type ListedConsumer } from '../../../../testbed/client.js';
import { matches } from '../../../../verify/selection.js';
import type { Step } from '../../proxy/traffic.js';
import type { Destination } from '../../test-parts.js';
import { actsAsDurable, hasLastingName } from '../consumers.js';
import { isAtRest } from '../fault-point.js';
import { asHarness, type Injection, type Proof } from '../injection.js';
import { endProcess, stoppedAtWork, type Ending } from './process.js';
import { metMessages, stopAmidMessages, type Shutdown } from './shutdown.js';

const FOR_A_HELD_MESSAGE = { withinMs: 1_000, everyMs: 10 };
/** A message may have to pass other services, or never lead to one for this service. */
const FOR_THE_STREAM = { withinMs: 5_000, everyMs: 20 };
/** Most messages for another stream lead to none, and all these waits have to end within an ack wait. */
const FOR_A_COPY = { withinMs: 250, everyMs: 20 };
/** The test may have no message at all for a durable. */
const MESSAGES_MAX = 100;
/** A service can also name the sequence or the time of the last message. */
const MAY_BEGIN_AT_THE_LAST = ['last', 'by_start_sequence', 'by_start_time'];

interface Stop extends Ending {
  /** Those that it read; none: it was at work, or reads no stream. */
  readonly consumers: readonly ListedConsumer[];
  /** Those for which a message was stored while it was down. */
  readonly served: readonly ListedConsumer[];
  /** Those that may begin with the last message, and got a second one. */
  readonly servedTwice?: readonly ListedConsumer[];
}

/** @internal */
export async function stopProcess(on: Injection): Promise<Stop | Shutdown> {
  // At `ready` the test waits for its service, and has no message to store.
  const isIdle = isAtRest(on.point) && on.point.at !== 'ready';
  const consumers = isIdle ? await asHarness(consumersOf(on)) : [];
  const keepsRuleWith = keepsRule(on);
  if (on.point.amidMessages === true) {
    // A signal in a handler cannot wait for the list.
    const known = isIdle ? Promise.resolve(consumers) : asHarness(consumersOf(on));
    const rules = known.then((all) => ({
      isKept: keepsRuleWith(all),
      sources: sourcesOf(all, on),
    }));
    return stopAmidMessages(rules, on);
  }
  if (consumers.length === 0)
    return { ...(await endProcess('SIGTERM', on)), consumers, served: [] };
  const isKept = keepsRuleWith(consumers);
  let served: ListedConsumer[] = [];
  let servedTwice: ListedConsumer[] = [];
  const ending = await endProcess('SIGTERM', on, async () => {
    const { earlierConsumers } = on.parts.traffic;
    const durables = consumers.filter((each) => actsAsDurable(each, earlierConsumers));
    served = await asHarness(storeForEach(durables, isKept, on));
    // Such a consumer would also get a single message if the service had deleted it.
    servedTwice = await asHarness(
      storeForEach(
        served.filter((each) => MAY_BEGIN_AT_THE_LAST.includes(startOf(each))),
        isKept,
        on,
      ),
    );
  });
  return { ...ending, consumers, served, servedTwice };
}

/** @internal */
export function stopped(stop: Stop | Shutdown, on: Injection): Proof {
  const proof = stoppedAtWork(stop, on);
  if ('sent' in stop)
    return metMessages(
      proof,
      stop,
      `${on.service.group}${on.point.at === 'idle' ? ' while idle' : ' in a handler'}`,
    );
  const { consumers, served, servedTwice = [] } = stop;
  if (consumers.length === 0) return proof;
  const whileDown = `that is stored while ${on.service.group} is down`;
  if (served.length === 0)
    return { ...proof, notTested: [...proof.notTested, `a message ${whileDown}`] };
  const left = new Set(consumers.filter((each) => !served.includes(each)).map(consumerText));
  const untested = left.size === 0 ? [] : [`a message for ${listed([...left])} ${whileDown}`];
  const second = (each: ListedConsumer): string =>
    `a second message on a subject of ${consumerText(each)} ${whileDown}`;
  const single = served.filter(
    (each) => startOf(each).startsWith('last') && !servedTwice.includes(each),
  );
  const text = `${proof.text}, and a message was stored while it was down`;
  return {
    ...proof,
    text,
    tested: [`a message ${whileDown}`, ...servedTwice.map(second)],
    notTested: [...proof.notTested, ...untested, ...single.map(second)],
  };
}

/** For each consumer, and for the requests that it has had: whether a message is meant for that. */
function sourcesOf(
  consumers: readonly ListedConsumer[],
  { service, parts }: Injection,
): ((to: Destination | null) => boolean)[] {
  const hasRequests = parts.traffic.steps.some(
    (step) => step.service === service.name && step.kind === 'request',
  );
  return [...consumers, ...(hasRequests ? [null] : [])].map(
    (each) => (to) => (each === null || to === null ? each === to : isFor(each, to)),
  );
}

function startOf({ info }: ListedConsumer): string {
  return textOf(objectOf(info['config'])['deliver_policy']);
}

function consumerText(consumer: ListedConsumer): string {
  const { stream, name } = consumer;
  const isNamed = hasLastingName(consumer, null);
  return plain(`${isNamed ? `consumer ${name}` : 'an unnamed consumer'} of ${stream}`);
}

async function consumersOf({ service, parts }: Injection): Promise<ListedConsumer[]> {
  // Its shutdown may have begun.
  const all = await parts.client.requestWithRetries(listConsumers);
  return all.filter(({ stream, name }) => service.proxies.observer.reads(stream, name));
}

/**
 * Only a durable consumer keeps messages for a reader that is away. Any other consumer and a core
 * subscription may miss them by design. Another service may pass a message on, to a core subscription
 * or to a stream. The test repeats a request, which has no destination.
 */
function keepsRule({
  service,
  parts,
}: Injection): (
  consumers: readonly ListedConsumer[],
) => (destination: Destination | null) => boolean {
  // Its shutdown may end them at once.
  const patterns = service.proxies.observer.connections.flatMap(({ subscriptions }) => [
    ...subscriptions.values(),
  ]);
  const hasCoreInput = parts.traffic.steps.some(
    (step) => step.service === service.name && step.kind === 'message',
  );
  return (consumers) => (to) => {
    if (to !== null && patterns.some((pattern) => matches(pattern, to.subject))) return false;
    const own = consumers.filter((each) => each.stream === to?.stream);
    const readers = own.length > 0 ? own : consumers;
    return (
      !hasCoreInput && readers.every((each) => actsAsDurable(each, parts.traffic.earlierConsumers))
    );
  };
}

/**
 * Lets the test's messages through until each durable has one, and returns those that have. A request
 * stays held, because nobody could answer it.
 */
async function storeForEach(
  durables: readonly ListedConsumer[],
  isKept: (destination: Destination) => boolean,
  on: Injection,
): Promise<ListedConsumer[]> {
  const { gate } = on;
  const { signal } = on.parts;
  if (durables.length === 0) return [];
  await untilHeld(on);
  if (signal.aborted) return [];
  const waiting = new Map(
    await Promise.all(
      durables.map(async (each) => [each, await lastSeqOf(each.stream, on)] as const),
    ),
  );
  const look = async (): Promise<void> => {
    for (const [durable, seq] of waiting)
      if (!signal.aborted && (await hasMessageAfter(seq, durable, on))) waiting.delete(durable);
  };
  const fits = (to: Destination | null): to is Destination => to !== null && isKept(to);
  const mayArrive = (to: Destination): boolean => mayReach([...waiting.keys()], to, durables);
  let patienceMs = FOR_THE_STREAM.withinMs;
  for (let count = 0; count < MESSAGES_MAX && waiting.size > 0 && !signal.aborted; count++) {
    const { size } = waiting;
    const isAwaited = gate.letOneThrough((to) => fits(to) && mayArrive(to)) !== null;
    if (!isAwaited && gate.letOneThrough(fits) === null) break;
    await untilHeld(on);
    const fromMs = Date.now();
    const pace = { ...FOR_THE_STREAM, withinMs: isAwaited ? patienceMs : 0 };
    await poll(pace, look, () => signal.aborted || waiting.size < size);
    patienceMs -= Date.now() - fromMs;
  }
  return durables.filter((each) => !waiting.has(each));
}

/**
 * Call it before the service ends. The result lets the test's messages through until that consumer has `count` to deliver.
 *
 * @internal
 */
export function storingWhileDown(
  count: number,
  { stream, consumer }: Pick<Step, 'stream' | 'consumer'>,
  on: Injection,
): () => Promise<void> {
  const { client, signal } = on.parts;
  const keepsRuleWith = keepsRule(on);
  return async () => {
    const all = await asHarness(consumersOf(on));
    const own = all.filter((each) => each.stream === stream && each.name === consumer);
    const isKept = keepsRuleWith(all);
    await untilHeld(on);
    let stored = 0;
    const look = async (): Promise<void> => {
      const asked = client.requestWithRetries((admin) =>
        unlessApiError(admin.consumerInfo(stream!, consumer!), API_ERROR.consumerNotFound),
      );
      // One that has expired gets no more.
      const info = await asHarness(asked);
      stored = info === null ? Infinity : numberOf(info['num_pending']);
    };
    for (let sent = 0; sent < MESSAGES_MAX && !signal.aborted; sent++) {
      const before = stored;
      const to = on.gate.letOneThrough((each) => each !== null && isKept(each))?.destination;
      if (!to) return;
      await untilHeld(on);
      const pace = own.some((each) => isFor(each, to)) ? FOR_THE_STREAM : FOR_A_COPY;
      if (mayReach(own, to, all)) await poll(pace, look, () => signal.aborted || stored > before);
      if (stored >= count) return;
    }
  };
}

/** A message on a stream that none of `all` reads may be passed on to one that they do. */
function mayReach(
  some: readonly ListedConsumer[],
  to: Destination,
  all: readonly ListedConsumer[],
): boolean {
  return all.every(({ stream }) => stream !== to.stream) || some.some((each) => isFor(each, to));
}

/** Waits until each message that the test is sending is stored or held back. */
async function untilHeld({ gate, sending, parts }: Injection): Promise<void> {
  await poll(FOR_A_HELD_MESSAGE, () => parts.signal.aborted || gate.waiting >= sending());
}

/** @internal */
export function isFor({ stream, info }: ListedConsumer, to: Destination): boolean {
  return stream === to.stream && filtersOf(info).some((filter) => matches(filter, to.subject));
}

/** @internal */
export async function lastSeqOf(stream: string, { parts }: Injection): Promise<number> {
  const info = await parts.client.requestWithRetries((admin) => admin.streamInfo(stream));
  return numberOf(objectOf(info['state'])['last_seq']);
}

/** It asks the stream, because the service may have deleted the consumer. */
async function hasMessageAfter(
  seq: number,
  durable: ListedConsumer,
  on: Injection,
): Promise<boolean> {
  const { stream, name, info } = durable;
  const { client, traffic } = on.parts;
  // A work queue has removed what another instance has finished.
  if (traffic.stream(stream).consumer(name).delivered.last > seq) return true;
  for (const filter of filtersOf(info)) {
    const isFound =
      filter === '>'
        ? (await lastSeqOf(stream, on)) > seq
        : (await client.requestWithRetries((admin) =>
            admin.messageFrom(stream, seq + 1, filter),
          )) !== null;
    if (isFound) return true;
  }
  return false;
}
