/** Stops an idle service, and has a stream store a message for it before it starts again. */
import { sumOf } from '../../../../base/collections.js';
import { numberOf, objectOf } from '../../../../base/json.js';
import { poll } from '../../../../io/waits.js';
import { isDurable, listConsumers, type ListedConsumer } from '../../../../testbed/client.js';
import { matches } from '../../../../verify/selection.js';
import type { Destination } from '../../test-parts.js';
import { asHarness, type Injection, type Proof } from '../injection.js';
import { endProcess, stoppedAtWork, type Ending } from './process.js';

const FOR_A_HELD_MESSAGE = { withinMs: 1_000, everyMs: 10 };
/** The message may have to pass other services, or never lead to one for this service. */
const FOR_THE_STREAM = { withinMs: 5_000, everyMs: 20 };

interface Stop extends Ending {
  /** Whether a message was stored for it while it was down; null: it was at work, or reads no stream. */
  readonly wasStored: boolean | null;
}

/** @internal */
export async function stopProcess(on: Injection): Promise<Stop> {
  const consumers = on.point.at === 'idle' ? await asHarness(consumersOf(on)) : [];
  if (consumers.length === 0) return { ...(await endProcess('SIGTERM', on)), wasStored: null };
  const isKept = keepsRule(consumers, on);
  const streams = [...new Set(consumers.filter(isDurable).map(({ stream }) => stream))];
  let wasStored = false;
  const ending = await endProcess('SIGTERM', on, async () => {
    wasStored = streams.length > 0 && (await asHarness(storeOne(streams, isKept, on)));
  });
  return { ...ending, wasStored };
}

/** @internal */
export function stopped(stop: Stop, on: Injection): Proof {
  const proof = stoppedAtWork(stop, on);
  if (stop.wasStored === null) return proof;
  const untested = `a message that is stored while ${on.service.group} is down`;
  return stop.wasStored
    ? { ...proof, text: `${proof.text}, and a message was stored while it was down` }
    : { ...proof, notTested: [...proof.notTested, untested] };
}

async function consumersOf({ service, parts }: Injection): Promise<ListedConsumer[]> {
  const all = await parts.client.requestWithRetries(listConsumers);
  return all.filter(({ stream, name }) => service.proxies.observer.reads(stream, name));
}

/**
 * Only a durable consumer keeps messages for a reader that is away. Any other consumer and a core
 * subscription may miss them by design. Another service may pass a message on, to a core subscription
 * or to a stream.
 */
function keepsRule(
  consumers: readonly ListedConsumer[],
  { service, parts }: Injection,
): (destination: Destination) => boolean {
  const patterns = service.proxies.observer.connections.flatMap(({ subscriptions }) => [
    ...subscriptions.values(),
  ]);
  const hasCoreInput = parts.traffic.steps.some(
    (step) => step.service === service.name && step.kind === 'message',
  );
  return ({ stream, subject }) => {
    if (patterns.some((pattern) => matches(pattern, subject))) return false;
    const own = consumers.filter((each) => each.stream === stream);
    return !hasCoreInput && (own.length > 0 ? own : consumers).every(isDurable);
  };
}

/** Returns whether one of the streams has grown. A request stays held, because nobody could answer it. */
async function storeOne(
  streams: readonly string[],
  isKept: (destination: Destination) => boolean,
  { gate, sending, parts: { client, signal } }: Injection,
): Promise<boolean> {
  const stored = (): Promise<number> =>
    client.requestWithRetries(async (admin) => {
      const infos = await Promise.all(streams.map((name) => admin.streamInfo(name)));
      return sumOf(infos, (info) => numberOf(objectOf(info['state'])['last_seq']));
    });
  await poll(FOR_A_HELD_MESSAGE, () => signal.aborted || gate.waiting >= sending());
  if (signal.aborted) return false;
  const before = await stored();
  if (!gate.letOneThrough((destination) => destination !== null && isKept(destination)))
    return false;
  return poll(FOR_THE_STREAM, async () => signal.aborted || (await stored()) > before);
}
