/** Creates the consumer, and opens a subscription to it in the drawn style. */
/* oxlint-disable typescript/no-deprecated -- services still use push consumers */
import {
  AckPolicy,
  ConsumerDebugEvents,
  consumerOpts,
  createInbox,
  DeliverPolicy,
  nanos,
  type ConsumerMessages,
  type JetStreamClient,
  type JetStreamManager,
  type JsMsg,
} from 'nats';
import { CONSUMER, INPUT } from '../description.js';
import { has, service } from './settings.js';

export interface Subscription {
  readonly messages: AsyncIterable<JsMsg>;
  /** The messages end after those that have already arrived. */
  readonly close: () => void;
}

const { reader, prefetch } = service;
const isDurable = service.consumer === 'durable';

/** Returns the consumer's name. */
export async function createConsumer(jsm: JetStreamManager): Promise<string> {
  const { name } = await jsm.consumers.add(INPUT, {
    ack_policy: AckPolicy.Explicit,
    ack_wait: nanos(service.ackWaitMs),
    deliver_policy: has('startsAtNew') ? DeliverPolicy.New : DeliverPolicy.All,
    max_deliver: has('deliversOnce') ? 1 : -1,
    ...(isDurable ? { durable_name: CONSUMER } : { inactive_threshold: nanos(service.expiryMs) }),
    ...(reader === 'push' && {
      deliver_subject: isDurable ? `deliver.${CONSUMER}` : createInbox(),
      deliver_group: CONSUMER,
      max_ack_pending: prefetch,
    }),
  });
  return name;
}

export async function subscribe(
  js: JetStreamClient,
  name: string,
  onLeaderChange: () => void,
): Promise<Subscription> {
  if (reader === 'push') {
    const options = consumerOpts().bind(INPUT, name).queue(CONSUMER).manualAck();
    const messages = await js.subscribe('in.>', options);
    return { messages, close: () => messages.unsubscribe() };
  }
  const consumer = await js.consumers.get(INPUT, name);
  const messages = await (reader === 'fetch'
    ? consumer.fetch({ max_messages: prefetch, expires: 2_000 })
    : consumer.consume({ max_messages: prefetch, expires: 4_000, idle_heartbeat: 1_000 }));
  void watchLeader(messages, onLeaderChange);
  return { messages, close: () => messages.stop() };
}

async function watchLeader(messages: ConsumerMessages, onChange: () => void): Promise<void> {
  for await (const { type, data } of await messages.status()) {
    if (type === ConsumerDebugEvents.DebugEvent && data === '409 leadership change') onChange();
  }
}
