/** Follows a service's consumers across restarts, after which an ephemeral one has a new name. */
import { objectOf, textOf, type Json } from '../../../base/json.js';
import { filtersOf, isDurable, type ListedConsumer } from '../../../testbed/client.js';
import type { Step, Traffic } from '../proxy/traffic.js';
import type { ConsumerRecord } from '../records.js';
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
  if (!actsAsDurable(consumer, traffic.earlierConsumers)) return false;
  const record = traffic.stream(consumer.stream);
  const filters = filtersOf(consumer.info).join(' ');
  const alike = record.consumers.filter(
    ({ creation, config }) =>
      creation !== null &&
      config['durable_name'] === undefined &&
      config['ack_policy'] !== 'none' &&
      filtersOf({ config }).join(' ') === filters &&
      expiryMsOf({ ...consumer, info: { config } }) === expiryMsOf(consumer),
  );
  return [...record.consumer(consumer.name).uses].some(([instance, own]) => {
    const mayPoll = !isGone && !own.process.isEnded && Date.now() < own.lastMs + POLL_PAUSE_MS;
    const isSuccessor = ({ creation, uses }: ConsumerRecord): boolean => {
      // A last pull can cross the creation of one that only a fault has brought. Otherwise it shows that both are read.
      const isOfFault = traffic.earlierConsumers?.has(creation!.name) === false;
      return (uses.get(instance)?.firstMs ?? 0) > (isOfFault ? own.firstMs : own.lastMs);
    };
    return mayPoll || !alike.some(isSuccessor);
  });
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
export function identityIn(
  traffic: Traffic,
  { stream, consumer }: Pick<Step, 'stream' | 'consumer'>,
): string {
  const isKnown = stream !== undefined && consumer !== undefined;
  const config = isKnown ? traffic.stream(stream).consumer(consumer).config : {};
  return identityOf(consumer ?? '', config, traffic.earlierConsumers);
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
