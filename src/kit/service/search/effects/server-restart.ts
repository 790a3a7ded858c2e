/** Crashes a server on which a service relies, and starts it again. */
import { LockstepError } from '../../../../base/errors.js';
import { plain } from '../../../../base/one-line.js';
import { listed } from '../../../../base/text.js';
import { passes, poll } from '../../../../io/waits.js';
import { hasReader, listConsumers } from '../../../../testbed/client.js';
import {
  asHarness,
  missed,
  proved,
  siblingsOf,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';
import { watchElections } from './elections.js';

const FOR_THE_MOVE = { withinMs: 10_000, everyMs: 20 };
/** A service may pause after a reconnect, or rely on its old pull request. */
const FOR_A_NEW_PULL = { withinMs: 5_000, everyMs: 20 };
/** The servers know of a new subscription or pull request within this time. */
const RESUBSCRIBE_MS = 500;

interface Lead {
  readonly server: string;
  /** The consumer or the stream that it leads. */
  readonly led: string;
}

interface Restart extends Observed {
  readonly server: string;
  /** Null: it led nothing of the service. */
  readonly led: string | null;
  readonly wasConnected: boolean;
  /** Whether it reads further consumers, which other servers may lead. */
  readonly hasOthers: boolean;
}

/** @internal */
export function restartServer(on: Injection): Promise<Restart> {
  return asHarness(crashAndStart(on));
}

/** @internal */
export function servedTheService(
  { server, led, wasConnected, hasOthers }: Restart,
  { point, service }: Injection,
): Proof {
  const hasStayed = point.server === 'other' && wasConnected;
  const hasMissed = point.server === 'leading' && !wasConnected;
  const notTested = [
    ...(hasMissed ? [`a crash of the server that has both ${service.group} and its consumer`] : []),
    ...(hasOthers ? ["a crash of the leaders of a service's other consumers"] : []),
    ...(hasStayed ? [`a crash of a server to which ${service.group} is not connected`] : []),
  ];
  const connection = `${service.group} was connected ${wasConnected ? 'there' : 'elsewhere'}`;
  if (led !== null)
    return proved(`${server} crashed while it led ${plain(led)} and ${connection}`, notTested);
  return wasConnected
    ? proved(`${server} crashed while ${connection}`, notTested)
    : missed('noEffect', `${service.group} did not use ${server}`);
}

async function crashAndStart(on: Injection): Promise<Restart> {
  const { service, point, servers, parts } = on;
  const { proxies } = service;
  const untilLed = on.options.recoverWithin === undefined ? null : await watchElections(parts);
  const first = await leadOf(on);
  const serverOf = (lead: Lead | null): string => {
    const isLeaders = point.server !== 'own' || proxies.connected.includes(lead?.server ?? '');
    return (isLeaders ? lead?.server : undefined) ?? service.server() ?? parts.servers[0]!;
  };
  const planned = serverOf(first);
  const { consumerCount } = proxies.observer;
  const avoided = {
    own: [],
    other: [planned],
    leading: parts.servers.filter((each) => each !== planned),
  }[point.server ?? 'own'];
  await moveAway(avoided, on);
  // A watch may have got a new consumer at that reconnect.
  const lead = avoided.length > 0 ? await leadOf(on).catch(() => first) : first;
  const server = lead === null ? planned : serverOf(lead);
  const wasConnected = proxies.connected.includes(server);
  await servers.kill(server, {});
  await servers.start(server);
  await servers.untilHealthy();
  const unled = (await untilLed?.()) ?? [];
  if (unled.length > 0)
    throw new LockstepError(
      'harness',
      `after the crash of ${server}, ${plain(listed(unled))} got no leader`,
    );
  const led = server === lead?.server ? lead.led : null;
  const hasOthers = parts.servers.length > 1 && consumerCount > 1;
  return { endedMs: Date.now(), server, led, wasConnected, hasOthers };
}

/** That of the service's consumer, or with TLS of any. For another server than its own, a stream will do. */
async function leadOf({ service, step, point, parts, stream }: Injection): Promise<Lead | null> {
  const { observer } = service.proxies;
  const { isOpaque } = parts.traffic;
  // An inbox that ends by itself, or is closed between two pulls, does not show its consumer.
  const pulled = async (): Promise<typeof observer.consuming> =>
    (await parts.client.requestWithRetries(listConsumers))
      .filter((each) => (isOpaque ? hasReader(each) : observer.hasPulled(each.stream, each.name)))
      .map((each) => ({ stream: each.stream, consumer: each.name }));
  const { consuming, consumerCount } = observer;
  const all =
    isOpaque || (consuming.length === 0 && consumerCount > 0) ? await pulled() : consuming;
  const read =
    all.find((each) => each.stream === step?.stream && each.consumer === step.consumer) ?? all[0];
  if (read !== undefined)
    return {
      server: await stream(read.stream).consumer(read.consumer).leader(),
      led: read.consumer,
    };
  if (point.server !== 'other') return null;
  const names = await parts.client.requestWithRetries((admin) => admin.streamNames());
  const written = parts.traffic.steps.findLast(
    (each) => each.service === service.name && each.stream !== undefined,
  );
  const name = written?.stream ?? names[0];
  return name === undefined ? null : { server: await stream(name).leader(), led: name };
}

/** A client chooses its server at random. One that loses its connection notices the crash, and so do its siblings. */
async function moveAway(
  servers: readonly string[],
  { service, services, parts }: Injection,
): Promise<void> {
  const there = [service, ...siblingsOf(service, services)].filter(
    ({ proxies, knowsAllServers }) =>
      knowsAllServers && proxies.connected.some((each) => servers.includes(each)),
  );
  const moves = there.map(async ({ name, proxies }) => {
    const { connections } = proxies;
    const detail = ` (to move it away from ${listed(servers)})`;
    parts.faults.add({ fault: 'disconnect', on: name, detail }, parts.traffic.lastAcked);
    const accepts = servers.map((server) => proxies.reject(server));
    const { process } = proxies.observer;
    const { pulls } = process;
    await poll(FOR_THE_MOVE, () => parts.signal.aborted || proxies.connections >= connections);
    for (const accept of accepts) accept();
    await poll(FOR_THE_MOVE, () => parts.signal.aborted || proxies.connections >= connections);
    if (pulls > 0) await poll(FOR_A_NEW_PULL, () => parts.signal.aborted || process.pulls > pulls);
    await passes(RESUBSCRIBE_MS, parts.signal);
  });
  await Promise.all(moves);
}
