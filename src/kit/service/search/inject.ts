/** Carries out each fault of the search. */
import { LockstepError, toErrorData } from '../../../base/errors.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { passes } from '../../../io/waits.js';
import { isReplicated } from '../../../nats/jetstream/descriptions.js';
import { listConsumers } from '../../../testbed/client.js';
import type { ServerFaults } from '../server-faults.js';
import type { Service } from '../service.js';
import type { Stream } from '../stream.js';
import type { TestParts } from '../test-parts.js';
import type { ArmOptions, FaultPoint } from './fault-point.js';

/** @internal */
export interface FaultTarget {
  readonly parts: TestParts;
  readonly servers: ServerFaults;
  readonly services: readonly Service[];
  readonly stream: (name: string) => Stream;
}

/**
 * Resolves when the fault is over, with the time from which the service could recover.
 *
 * Errors: those of a service that does not stop or start; harness, if a fault cannot be injected.
 *
 * @internal
 */
export function inject(
  point: FaultPoint,
  { partitionFor = '15s' }: ArmOptions,
  service: Service,
  target: FaultTarget,
): Promise<number> {
  const { servers, parts } = target;
  switch (point.fault) {
    case 'killBeforeAck':
    case 'killAfterAck':
    case 'killBeforePublish':
    case 'killAfterPublish':
    case 'killBeforeReply':
    case 'killAfterReply':
    case 'randomKill':
      return service.interrupt('SIGKILL');
    case 'sigterm':
      return service.interrupt('SIGTERM');
    case 'losePublish':
    case 'losePublishAck':
      // TCP never loses a single frame of a connection that stays open.
      return timeOfEnd(service.disconnect());
    case 'partition':
      return timeOfEnd(partition(service, partitionFor, parts));
    case 'streamStepDown':
      return timeOfEnd(servers.stepDown(target.stream(point.stream!)));
    case 'consumerStepDown':
      return timeOfEnd(stepDownConsumers(target.stream(point.stream!), target));
    case 'serverRestart':
      return timeOfEnd(restartServer(service, target));
    case 'rollingRestart':
      return timeOfEnd(servers.rollingRestart());
  }
}

/** A failure of these faults says nothing about the service. */
async function timeOfEnd(fault: Promise<void>): Promise<number> {
  try {
    await fault;
    return Date.now();
  } catch (error) {
    throw new LockstepError('harness', `it could not be injected: ${toErrorData(error).message}`);
  }
}

/** Nothing arrives for the first third. Then the connections break, and new ones are refused. */
async function partition(service: Service, length: string, { signal }: TestParts): Promise<void> {
  const thirdMs = parsePositiveDuration('partitionFor', length) / 3;
  const heal = await service.partition();
  await passes(thirdMs, signal);
  const accept = service.proxies.reject();
  await passes(2 * thirdMs, signal);
  await heal();
  accept();
}

async function stepDownConsumers(stream: Stream, { parts, servers }: FaultTarget): Promise<void> {
  const all = await parts.client.requestWithRetries(listConsumers);
  const own = all.filter((each) => each.stream === stream.name && isReplicated(each.info));
  if (own.length === 0) throw new Error(`${stream.name} has no replicated consumer`);
  await Promise.all(own.map(({ name }) => servers.stepDown(stream.consumer(name))));
}

/** Crashes the server that leads the service's consumer, or else the one that it is connected to. */
async function restartServer(service: Service, target: FaultTarget): Promise<void> {
  const { servers, parts } = target;
  const [read] = service.proxies.observer.consuming;
  const name =
    read === undefined
      ? (service.server() ?? parts.servers[0]!)
      : await target.stream(read.stream).consumer(read.consumer).leader();
  await servers.kill(name, {});
  await servers.start(name);
  await servers.untilHealthy();
}
