/** Moves the lead of a stream or of its consumers to another server. */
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

async function stepDown(all: readonly (Stream | Consumer)[], on: Injection): Promise<StepDown> {
  const leaders = all.map(async (each) => {
    const before = await each.leader();
    await on.servers.stepDown(each);
    return { before, after: await each.leader() };
  });
  return { leaders: await Promise.all(leaders), endedMs: Date.now() };
}
