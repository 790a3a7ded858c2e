/** Moves the lead of a stream or of its consumers to another server. */
import { plain } from '../../../../base/one-line.js';
import { listed } from '../../../../base/text.js';
import { poll } from '../../../../io/waits.js';
import { isReplicated } from '../../../../nats/jetstream/descriptions.js';
import { listConsumers, type ListedConsumer } from '../../../../testbed/client.js';
import type { Consumer } from '../../consumer.js';
import type { Stream } from '../../stream.js';
import {
  asHarness,
  missed,
  proved,
  UNTIMED_MS_MAX,
  type Injection,
  type Observed,
  type Proof,
} from '../injection.js';

const FOR_ITS_CREATION = { withinMs: 30_000, everyMs: 300 };
const FOR_THE_STATUS = { withinMs: 500, everyMs: 10 };
const TRIES_MAX = 5;

interface Move {
  readonly before: string;
  readonly after: string;
  readonly name: string;
  readonly atMs: number;
  /** Of an idle consumer from which a service has pulled. */
  readonly pull?: { readonly situation: string; readonly hasHit: boolean };
}

interface StepDown extends Observed {
  readonly leaders: readonly Move[];
  /** Those of the idle consumers that had given a message, as `stepDownOf` words them. */
  readonly moved?: readonly string[];
}

/** @internal */
export async function stepDownStream(on: Injection): Promise<StepDown> {
  await asHarness(untilCreated(on));
  return { leaders: [await asHarness(move(on.stream(on.point.stream!), on))], endedMs: Date.now() };
}

/** A service may create its stream at a message that is held back. */
async function untilCreated({ point, parts, gate }: Injection): Promise<void> {
  await poll(FOR_ITS_CREATION, async () => {
    const names = await parts.client.requestWithRetries((admin) => admin.streamNames());
    if (parts.signal.aborted || names.includes(point.stream!)) return true;
    gate.letOneThrough();
    return false;
  });
}

/** @internal */
export async function stepDownConsumers(on: Injection): Promise<StepDown> {
  const stream = on.stream(on.point.stream!);
  const own = await asHarness(replicatedConsumers(on));
  const consumers = own.map(({ name }) => stream.consumer(name));
  const read = own.filter(({ name }) =>
    on.recovery.hasSeen({ stream: stream.name, consumer: name }),
  );
  const isIdle = on.point.at === 'idle';
  const moved = isIdle ? read.map(({ name }) => stepDownOf(stream.name, name)) : [];
  // The repeats for one consumer would hide a pause in the work on another.
  const tries = on.options.recoverWithin !== undefined && consumers.length > 1 ? 1 : TRIES_MAX;
  const moves = consumers.map((each) =>
    unlessGone(each, on, isIdle ? moveUnderPull(each, on, tries) : move(each, on)),
  );
  return { leaders: (await asHarness(Promise.all(moves))).flat(), endedMs: Date.now(), moved };
}

/** A consumer for a single job can be deleted before it has stepped down. */
async function unlessGone(
  { stream, name }: Consumer,
  { parts }: Injection,
  moving: Promise<Move>,
): Promise<Move[]> {
  try {
    return [await moving];
  } catch (error) {
    const names = await parts.client.requestWithRetries((admin) => admin.consumerNames(stream));
    if (names.includes(name)) throw error;
    return [];
  }
}

/** A point can come in the start of a service, before it has created them. */
async function replicatedConsumers({ point, parts }: Injection): Promise<ListedConsumer[]> {
  let own: ListedConsumer[] = [];
  await poll(FOR_ITS_CREATION, async () => {
    const all = await parts.client.requestWithRetries(listConsumers);
    own = all.filter(({ stream, info }) => stream === point.stream && isReplicated(info));
    return own.length > 0 || parts.signal.aborted;
  });
  return own;
}

export function stepDownOf(stream: string, consumer: string): string {
  return `a step-down of the idle consumer ${plain(consumer)} of ${plain(stream)} after its first message`;
}

/** @internal */
export function anotherLeads({ leaders, moved = [], endedMs }: StepDown, on: Injection): Proof {
  const moves = leaders.map(({ before, after }) => `from ${before} to ${after}`);
  if (leaders.length === 0) return missed('noEffect', 'the stream had no replicated consumer');
  if (leaders.some(({ before, after }) => before === after))
    return missed('noEffect', 'the same server led again');
  const pulls = (hasHit: boolean): string[] =>
    leaders.flatMap(({ pull }) => (pull?.hasHit === hasHit ? pull.situation : []));
  const untimed = leaders
    .filter(({ atMs }) => on.options.recoverWithin !== undefined && endedMs - atMs > UNTIMED_MS_MAX)
    .map(
      ({ name }) => `recoverWithin from the step-down of ${plain(name)} to the end of that fault`,
    );
  const text = `the lead went ${listed([...new Set(moves)])}`;
  return { ...proved(text, [...pulls(false), ...untimed]), tested: [...moved, ...pulls(true)] };
}

async function move(of: Stream | Consumer, on: Injection): Promise<Move> {
  const before = await of.leader();
  await on.servers.stepDown(of);
  return { before, after: await of.leader(), name: of.name, atMs: Date.now() };
}

/** A short pull can expire before the step-down takes effect, so only the status that it gets shows a hit. */
async function moveUnderPull(consumer: Consumer, on: Injection, triesMax: number): Promise<Move> {
  const { stream, name } = consumer;
  const sinceMs = Date.now();
  const readers = on.services.filter(({ proxies }) => proxies.observer.hasPulled(stream, name));
  const isHit = (): boolean =>
    readers.some(({ proxies }) =>
      proxies.observer.process.hasMetLeaderChange(`${stream}.${name}`, sinceMs),
    );
  for (let tries = 1; ; tries++) {
    const isPulled = await on.untilPulled(name);
    const moved = await move(consumer, on);
    if (readers.length === 0) return moved;
    const hasHit = await poll(FOR_THE_STATUS, isHit);
    if (hasHit || !isPulled || tries === triesMax || on.parts.signal.aborted)
      return { ...moved, pull: { situation: pullOn(stream, name), hasHit } };
  }
}

function pullOn(stream: string, consumer: string): string {
  return `a step-down that ends a pull request on ${plain(consumer)} of ${plain(stream)}`;
}
