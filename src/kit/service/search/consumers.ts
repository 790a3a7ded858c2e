/** Follows a service's consumers across restarts, after which an ephemeral one has a new name. */
import { objectOf, textOf, type Json } from '../../../base/json.js';
import { plain } from '../../../base/one-line.js';
import { filtersOf, isDurable, type ListedConsumer } from '../../../testbed/client.js';
import type { Step, Traffic } from '../proxy/traffic.js';
import type { ConsumerRecord, Use } from '../records.js';
import { expiryMsOf } from './expiry.js';
import { isChosen, withoutIds } from './sites.js';

/** Servers and clients make up names of this length, and about one in 300 looks like a word. */
const MADE_UP_LENGTH = 8;
/** Such as `s3`, `001` or `OrdersV2`, and no process id. */
const NAME_PART = /^(.{0,3}|[A-Za-z][a-z]{5,}[A-Z\d]{0,3})$/;
/** No service is down for that long. */
const KEPT_MS_MIN = 30_000;

/** A process that begins to read a second consumer comes back to the first one within this time. */
const POLL_PAUSE_MS = 5_000;

type Names = Traffic['earlierConsumers'];

/** What a consumer has in common with the one that replaces it. */
export function identityOf(name: string, config: Json, earlier: Names): string {
  if (hasLastingName({ stream: '', name, info: { config } }, earlier)) return name;
  return filtersOf({ config })
    .map((filter) => withoutIds(filter))
    .join(' ');
}

export function hasLastingName(consumer: ListedConsumer, earlier: Names): boolean {
  const { name } = consumer;
  return actsAsDurable(consumer, earlier) || (isChosen(name) && !isNew(name, earlier));
}

/**
 * Whether a service relies on it as on a durable, though it may only poll. Not so if each instance has gone on to
 * another name for the same messages, as one does that numbers its consumers or draws their names.
 *
 * @param isGone  whether it is deleted or has expired
 */
export function isReliedOn(consumer: ListedConsumer, traffic: Traffic, isGone = false): boolean {
  const earlier = traffic.earlierConsumers;
  if (!actsAsDurable(consumer, earlier)) return false;
  const record = traffic.stream(consumer.stream);
  const filters = filtersOf(consumer.info).join(' ');
  // A name that came in two trials is not drawn, so neither is the next one.
  const isChosenAgain = earlier?.has(consumer.name) === true;
  const alike = record.consumers.filter(({ creation, config }) => {
    if (creation === null || config['durable_name'] !== undefined) return false;
    const other = { stream: consumer.stream, name: creation.name, info: { config } };
    return (
      config['ack_policy'] !== 'none' &&
      filtersOf({ config }).join(' ') === filters &&
      expiryMsOf(other) === expiryMsOf(consumer) &&
      (!isChosenAgain || actsAsDurable(other, earlier) || isDerived(other, consumer))
    );
  });
  const { uses } = record.consumer(consumer.name);
  const isInUse = ([instance, own]: [string, Use]): boolean => {
    const mayPoll = !isGone && !own.process.isEnded && Date.now() < own.lastMs + POLL_PAUSE_MS;
    const isSuccessor = ({ creation, uses: others }: ConsumerRecord): boolean => {
      // A last pull can cross the creation of one that only a fault has brought. Otherwise it shows that both are read.
      const isOfFault = earlier?.has(creation!.name) === false;
      return (others.get(instance)?.firstMs ?? 0) > (isOfFault ? own.firstMs : own.lastMs);
    };
    return mayPoll || !alike.some(isSuccessor);
  };
  return uses.size === 0 || [...uses].some(isInUse);
}

/** As `worker-1000` is from `worker-999`, or `worker-4f9k2m` from `worker`. */
function isDerived(one: ListedConsumer, from: ListedConsumer): boolean {
  const stemOf = ({ name }: ListedConsumer): string => name.replace(/\d+$/, '');
  return stemOf(one).startsWith(stemOf(from));
}

/** As a pass names the messages that `settled()` does not ask for, since a service has replaced their consumer or its filter. */
export function uncheckedConsumers(traffic: Traffic): string[] {
  // A name that differs in each trial would give a line for each.
  const titleOf = (name: string): string =>
    traffic.earlierConsumers?.has(name) === true ? plain(name) : 'a consumer';
  const streams = new Set(traffic.steps.flatMap(({ stream }) => stream ?? []));
  const narrowed = [...streams]
    .flatMap((stream) => traffic.stream(stream).consumers)
    .filter(({ hasLostFilter, config }) => hasLostFilter && config['ack_policy'] !== 'none');
  return [
    ...Array.from(
      traffic.replacedConsumers,
      (name) => `${titleOf(name)} (its service went on to another name)`,
    ),
    ...narrowed.map(({ creation }) => `${titleOf(creation!.name)} when its filter changed`),
  ].map((where) => `whether messages were left in ${where}`);
}

/** Whether it keeps messages for a service that is down: a durable, or one with a name that is used as such. */
export function actsAsDurable(consumer: ListedConsumer, earlier: Names): boolean {
  return isDurable(consumer) || signsOfDurable(consumer, earlier).every(Boolean);
}

/** Whether it takes acks, and only its name or only its expiry keeps it from counting as durable. */
export function isNearlyDurable(consumer: ListedConsumer): boolean {
  const [takesAcks, isNamed, isKept] = signsOfDurable(consumer, null);
  return !isDurable(consumer) && takesAcks && isNamed !== isKept;
}

function signsOfDurable(
  consumer: ListedConsumer,
  earlier: Names,
): [takesAcks: boolean, isNamed: boolean, isKept: boolean] {
  const { name, info } = consumer;
  const hasWords =
    isChosen(name) || name.split(/[_-]/).every((part) => isChosen(part) || NAME_PART.test(part));
  return [
    objectOf(info['config'])['ack_policy'] !== 'none',
    hasWords && !isNew(name, earlier),
    expiryMsOf(consumer) >= KEPT_MS_MIN,
  ];
}

function isNew(name: string, earlier: Names): boolean {
  return name.length === MADE_UP_LENGTH && earlier?.has(name) === false;
}

/** The identity of a consumer that the proxies have seen. */
export function identityIn(traffic: Traffic, step: Pick<Step, 'stream' | 'consumer'>): string {
  return identityOf(step.consumer ?? '', configIn(traffic, step), traffic.earlierConsumers);
}

/** Empty if no proxy saw how it was created. */
export function configIn(
  traffic: Traffic,
  { stream, consumer }: Pick<Step, 'stream' | 'consumer'>,
): Json {
  const isKnown = stream !== undefined && consumer !== undefined;
  return isKnown ? traffic.stream(stream).consumer(consumer).config : {};
}

/** The server keeps a consumer for a while after its successor was created. */
export function withoutReplaced(
  consumers: readonly ListedConsumer[],
  earlier: Names,
): ListedConsumer[] {
  const createdMs = ({ info }: ListedConsumer): number => Date.parse(textOf(info['created']));
  const oldestFirst = consumers.toSorted((one, other) => createdMs(one) - createdMs(other));
  const keyOf = ({ stream, name, info }: ListedConsumer): string =>
    `${stream} ${identityOf(name, objectOf(info['config']), earlier)}`;
  return [...new Map(oldestFirst.map((each) => [keyOf(each), each])).values()];
}
