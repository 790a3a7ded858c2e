/** Moves the lead of a stream or of its consumers to another server. */
import { plain } from '../../../../base/one-line.js';
import { listed } from '../../../../base/text.js';
import { poll } from '../../../../io/waits.js';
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

const FOR_THE_STREAM = { withinMs: 30_000, everyMs: 300 };

interface StepDown extends Observed {
  readonly leaders: readonly { readonly before: string; readonly after: string }[];
  /** Those of the idle consumers that had given a message, as `stepDownOf` words them. */
  readonly moved?: readonly string[];
}

/** @internal */
export function stepDownStream(on: Injection): Promise<StepDown> {
  return asHarness(
    untilCreated(on).then(() =>
      stepDown([on.stream(on.point.stream!)], on, () => Promise.resolve()),
    ),
  );
}

/** A service may create its stream at a message that is held back. */
async function untilCreated({ point, parts, gate }: Injection): Promise<void> {
  await poll(FOR_THE_STREAM, async () => {
    const names = await parts.client.requestWithRetries((admin) => admin.streamNames());
    if (parts.signal.aborted || names.includes(point.stream!)) return true;
    gate.letOneThrough();
    return false;
  });
}

/** @internal */
export async function stepDownConsumers(on: Injection): Promise<StepDown> {
  const stream = on.stream(on.point.stream!);
  const all = await asHarness(on.parts.client.requestWithRetries(listConsumers));
  const own = all.filter((each) => each.stream === stream.name && isReplicated(each.info));
  const consumers = own.map(({ name }) => stream.consumer(name));
  const read = own.filter(({ name }) =>
    on.recovery.hasSeen({ stream: stream.name, consumer: name }),
  );
  const moved = on.point.at === 'idle' ? read.map(({ name }) => stepDownOf(stream.name, name)) : [];
  return { ...(await asHarness(stepDown(consumers, on, on.untilPulled))), moved };
}

export function stepDownOf(stream: string, consumer: string): string {
  return `a step-down of the idle consumer ${plain(consumer)} of ${plain(stream)} after its first message`;
}

export function anotherLeads({ leaders, moved = [] }: StepDown): Proof {
  const moves = leaders.map(({ before, after }) => `from ${before} to ${after}`);
  if (leaders.length === 0) return missed('noEffect', 'the stream had no replicated consumer');
  return leaders.some(({ before, after }) => before === after)
    ? missed('noEffect', 'the same server led again')
    : { ...proved(`the lead went ${listed([...new Set(moves)])}`), tested: moved };
}

async function stepDown(
  all: readonly (Stream | Consumer)[],
  on: Injection,
  untilDue: (name: string) => Promise<void>,
): Promise<StepDown> {
  const leaders = all.map(async (each) => {
    const before = await each.leader();
    await untilDue(each.name);
    await on.servers.stepDown(each);
    return { before, after: await each.leader() };
  });
  return { leaders: await Promise.all(leaders), endedMs: Date.now() };
}
