/** A service may go on working after its last ack, or pause before it pulls again. These waits outlast that. */
import { numberOf, type Json } from '../../../base/json.js';
import { poll } from '../../../io/waits.js';
import { API_ERROR } from '../../../nats/assumptions.js';
import { apiErrorOf } from '../../../nats/jetstream/requests.js';
import { listConsumers } from '../../../testbed/client.js';
import { Heartbeats } from '../heartbeats.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { Step } from '../proxy/traffic.js';
import { Quiet } from '../quiet.js';
import type { Service } from '../service.js';
import type { TestParts } from '../test-parts.js';
import { isAt, type Source } from './sites.js';

const LOOK_EVERY_MS = 50;
/** One that polls without waiting never has an open pull request. */
const FOR_A_PULL = { withinMs: 3_000, everyMs: LOOK_EVERY_MS };
const FOR_THE_BACKLOG = { withinMs: 10_000, everyMs: LOOK_EVERY_MS };
/** It takes up to 10 s to recognise a heartbeat. */
const FOR_SILENCE_MS = 15_000;
const HELD_UP_MS_MAX = 5_000;

type Parts = Pick<TestParts, 'client' | 'traffic' | 'signal'>;

interface Wish {
  readonly only: Source;
  readonly fits: (info: Json, readers: number) => boolean;
  readonly isOver: () => boolean;
}

/**
 * Waits for the silence that `settled()` needs. False: it did not come.
 *
 * @internal
 */
export function untilSilent(
  instances: readonly Service[],
  { traffic, signal }: Parts,
  quietMs: number,
): Promise<boolean> {
  const beats = new Heartbeats(traffic, traffic.heartbeats);
  const silence = new Quiet({ quietMs, heldUpMsMax: HELD_UP_MS_MAX, gapMsMax: 2 * LOOK_EVERY_MS });
  const look = (): boolean => {
    const isHeldUp = instances.some((instance) => instance.isHeldUp);
    const sinceMs = beats.lastWork().atMs;
    return signal.aborted || silence.hasLasted({ atMs: Date.now(), sinceMs, isHeldUp });
  };
  return poll({ withinMs: FOR_SILENCE_MS + quietMs, everyMs: LOOK_EVERY_MS }, look);
}

/**
 * Waits until each of their pull consumers has reported a request of each instance that reads it. They
 * may read one after the other. False: one has not.
 *
 * @param only  the one consumer that counts
 * @internal
 */
export function untilPulling(
  instances: readonly Service[],
  parts: Parts,
  only: Source = {},
): Promise<boolean> {
  const hasPulls = (info: Json, readers: number): boolean =>
    numberOf(info['num_waiting']) >= readers;
  return untilEach(instances, parts, FOR_A_PULL, { only, fits: hasPulls, isOver: () => false });
}

/**
 * Waits until they have fetched all that their pull consumers have for them.
 *
 * @internal
 */
export async function untilFetched(
  instances: readonly Service[],
  parts: Parts,
  isOver: () => boolean,
): Promise<void> {
  const isFetched = (info: Json): boolean => numberOf(info['num_pending']) === 0;
  await untilEach(instances, parts, FOR_THE_BACKLOG, { only: {}, fits: isFetched, isOver });
}

/**
 * Waits until no service is in a handler, and their consumers have nothing left. Silence alone may be a
 * slow handler upstream, or the delay of a nak. False: that did not come.
 *
 * @internal
 */
export function untilDrained(
  services: readonly Service[],
  { client, traffic, signal }: Parts,
): Promise<boolean> {
  const observers = services.map(({ proxies }) => proxies.observer);
  return poll(FOR_THE_BACKLOG, async () => {
    if (signal.aborted) return true;
    const consumers = await client.ask(listConsumers).catch(() => null);
    const hasWork = consumers?.some(
      ({ stream, name, info }) =>
        (traffic.isOpaque || observers.some((observer) => observer.reads(stream, name))) &&
        numberOf(info['num_pending']) + numberOf(info['num_ack_pending']) > 0,
    );
    return hasWork === false && observers.every(({ process }) => !process.inHand.isBusy);
  });
}

/** Whether each consumer from which they have pulled a message came to fit, or is gone. */
function untilEach(
  instances: readonly Service[],
  { client, traffic, signal }: Parts,
  pace: typeof FOR_A_PULL,
  { only, fits, isOver }: Wish,
): Promise<boolean> {
  const readersOf = ({ stream, consumer }: Step): number =>
    instances.filter(({ proxies }) => proxies.observer.hasPulled(stream!, consumer!)).length;
  const deliveries = traffic.steps.filter(
    (step) => step.kind === 'delivery' && isAt(only, step, true),
  );
  const latest = new Map(deliveries.map((step) => [sourceKey(step), step]));
  const open = new Set<Step>([...latest.values()].filter((step) => readersOf(step) > 0));
  const ask = async (step: Step): Promise<void> => {
    const isDone = await client
      .ask((admin) => admin.consumerInfo(step.stream!, step.consumer!))
      .then(
        (info) => fits(info, readersOf(step)),
        (error: unknown) => apiErrorOf(error) === API_ERROR.consumerNotFound,
      );
    if (isDone) open.delete(step);
  };
  return poll(pace, async () => {
    if (signal.aborted || isOver()) return true;
    await Promise.all(Array.from(open, ask));
    return open.size === 0;
  });
}
