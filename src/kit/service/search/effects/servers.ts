/** Takes a leader or a server away from a service. */
import { plain } from '../../../../base/one-line.js';
import { listed } from '../../../../base/text.js';
import { isReplicated } from '../../../../nats/jetstream/descriptions.js';
import { listConsumers } from '../../../../testbed/client.js';
import type { Consumer } from '../../consumer.js';
import type { Stream } from '../../stream.js';
import {
  asHarness,
  missed,
  proved,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';

interface StepDown extends Observed {
  readonly leaders: readonly { readonly before: string; readonly after: string }[];
}

interface Restart extends Observed {
  readonly server: string;
  /** The consumer of the service that it led; null: none. */
  readonly led: string | null;
  readonly wasConnected: boolean;
  /** Whether it reads further consumers, which other servers may lead. */
  readonly hasOthers: boolean;
}

/** @internal */
export function stepDownStream(on: Injection): Promise<StepDown> {
  return asHarness(stepDown([on.stream(on.point.stream!)], on));
}

/** @internal */
export async function stepDownConsumers(on: Injection): Promise<StepDown> {
  const stream = on.stream(on.point.stream!);
  const all = await asHarness(on.parts.client.requestWithRetries(listConsumers));
  const own = all.filter((each) => each.stream === stream.name && isReplicated(each.info));
  const consumers = own.map(({ name }) => stream.consumer(name));
  return asHarness(stepDown(consumers, on));
}

export function anotherLeads({ leaders }: StepDown): Proof {
  const moves = leaders.map(({ before, after }) => `from ${before} to ${after}`);
  if (leaders.length === 0) return missed('noEffect', 'the stream had no replicated consumer');
  return leaders.some(({ before, after }) => before === after)
    ? missed('noEffect', 'the same server led again')
    : proved(`the lead went ${listed([...new Set(moves)])}`);
}

/**
 * Crashes the server that leads the service's consumer, or else the one that it is connected to.
 *
 * @internal
 */
export function restartServer(on: Injection): Promise<Restart> {
  return asHarness(crashAndStart(on));
}

export function servedTheService({ server, led, wasConnected, hasOthers }: Restart): Proof {
  const notTested = hasOthers ? ["a crash of the leaders of a service's other consumers"] : [];
  if (led !== null) return proved(`${server} crashed while it led ${plain(led)}`, notTested);
  return wasConnected
    ? proved(`${server} crashed while it was connected`)
    : missed('noEffect', `it did not use ${server}`);
}

async function stepDown(all: readonly (Stream | Consumer)[], on: Injection): Promise<StepDown> {
  const leaders = all.map(async (each) => {
    const before = await each.leader();
    await on.servers.stepDown(each);
    return { before, after: await each.leader() };
  });
  return { leaders: await Promise.all(leaders), endedMs: Date.now() };
}

async function crashAndStart({
  service,
  step,
  servers,
  parts,
  stream,
}: Injection): Promise<Restart> {
  const { consuming } = service.proxies.observer;
  const read = consuming.find(({ consumer }) => consumer === step?.consumer) ?? consuming[0];
  const hasOthers =
    parts.servers.length > 1 && consuming.some(({ consumer }) => consumer !== read!.consumer);
  const server =
    read === undefined
      ? (service.server() ?? parts.servers[0]!)
      : await stream(read.stream).consumer(read.consumer).leader();
  const wasConnected = service.proxies.connected.includes(server);
  await servers.kill(server, {});
  await servers.start(server);
  await servers.untilHealthy();
  return { endedMs: Date.now(), server, led: read?.consumer ?? null, wasConnected, hasOthers };
}
