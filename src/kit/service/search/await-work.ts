/** Requires work of a service, as far as the test has any for it. */
import { numberOf, objectOf } from '../../../base/json.js';
import { plain } from '../../../base/one-line.js';
import { listConsumers, type ListedConsumer } from '../../../testbed/client.js';
import { seenInError, type Look } from '../../../testbed/until.js';
import type { Traffic } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import type { Destination } from '../test-parts.js';
import { withoutReplaced } from './consumers.js';
import { isFor } from './effects/downtime.js';
import type { Injection } from './injection.js';

/** A message that has given no work after this time was not for these services. */
const NO_WORK_MS = 1_000;
const NO_WORK = { seen: 'no work waits' };
const LOOK_EVERY_MS = 100;

/** @internal */
export interface Demand {
  /** As in `waited 2m for shop to work while n1 is away`. */
  readonly what: string;
  readonly services: readonly Service[];
  readonly isMet: () => boolean;
  /** Gets the time for which a consumer has had messages to deliver. Its error ends the wait. */
  readonly onDelay?: (ms: number) => void;
}

type Waiting = Look<never> & { readonly isUndelivered?: boolean };

/**
 * False: the test had no work for them. Errors: timeout, if work was left undone.
 *
 * @internal
 */
export function awaitWork(
  { what, services, isMet, onDelay }: Demand,
  on: Injection,
): Promise<boolean> {
  let sent = on.gate.letOneThrough();
  let busyMs = Date.now();
  let dueMs: number | null = null;
  const look = async (): Promise<Look<boolean>> => {
    if (isMet() || on.parts.signal.aborted) return { value: isMet() };
    const askedMs = Date.now();
    const waiting: Waiting | null = await lookForWork(services, on).catch(seenInError);
    dueMs = waiting?.isUndelivered === true ? (dueMs ?? Date.now()) : null;
    if (dueMs !== null) onDelay?.(askedMs - dueMs);
    if (waiting !== null) busyMs = Date.now();
    const isOver = Date.now() - busyMs >= NO_WORK_MS;
    // A wait for each message that their filters exclude would outlast the pause that is to be timed.
    const isForOthers =
      onDelay !== undefined &&
      waiting === null &&
      isExcluded(sent?.destination ?? null, services, on);
    if (!isOver && !isForOthers) return waiting ?? NO_WORK;
    sent = on.gate.letOneThrough();
    if (sent !== null) busyMs = Date.now();
    return sent === null && isOver ? { value: isMet() } : NO_WORK;
  };
  return on.parts.patience.until(what, { within: on.parts.defaultWithin() }, look, {
    everyMs: LOOK_EVERY_MS,
  });
}

/**
 * Null: no work waits for them.
 *
 * @internal
 */
export async function lookForWork(
  services: readonly Service[],
  { parts, gate, sending }: Injection,
): Promise<Waiting | null> {
  const all = await parts.client.ask(listConsumers);
  for (const { stream, name, info } of services.flatMap((service) =>
    presentOf(service, all, parts.traffic),
  )) {
    const left = numberOf(info['num_pending']) + numberOf(info['num_ack_pending']);
    if (left === 0) continue;
    const pulls = `${numberOf(info['num_waiting'])} pull requests`;
    return {
      seen: `consumer ${plain(name)} of ${stream} has ${left} messages left, and ${pulls}`,
      isUndelivered: numberOf(info['num_pending']) > 0,
    };
  }
  return sending() > gate.waiting ? { seen: 'the test is sending' } : null;
}

/** Whether they read its stream, but not its subject. */
function isExcluded(
  to: Destination | null,
  services: readonly Service[],
  { parts }: Injection,
): boolean {
  if (to === null) return false;
  const read = parts.traffic.createdConsumers.filter(
    ({ stream, name }) =>
      stream === to.stream && services.some(({ proxies }) => proxies.observer.reads(stream, name)),
  );
  return read.length > 0 && !read.some((each) => isFor(each, to));
}

function presentOf(
  { proxies }: Service,
  all: readonly ListedConsumer[],
  traffic: Traffic,
): ListedConsumer[] {
  const { observer } = proxies;
  // It may have created a consumer for a service that starts later.
  const isUnread = ({ stream, name, info }: ListedConsumer): boolean =>
    objectOf(info['config'])['deliver_subject'] === undefined &&
    numberOf(objectOf(info['delivered'])['consumer_seq']) === 0 &&
    !observer.hasPulled(stream, name);
  const own = all.filter((each) => observer.reads(each.stream, each.name) && !isUnread(each));
  return withoutReplaced(own, traffic.earlierConsumers);
}
