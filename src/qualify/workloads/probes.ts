/** The messages that a waiting pull has to get. */
import type { LimitFunction } from 'p-limit';
import { spread } from '../../base/collections.js';
import { poll } from '../../io/waits.js';
import { SIZE_MIN, type Published } from '../ledger.js';
import { WAIT_NS_MAX } from './consumer-config.js';
import type { Probe } from './long-pull.js';
import type { Context } from './workload.js';

const SUBJECTS_MAX = 4;
const HEADERS = { 'Lockstep-Probe': '1' };
const OLD_PULL_MS = 4_000;
const FOR_THE_COPY = { withinMs: 3_000, everyMs: 20 };
export const FOR_THE_DELIVERY = { withinMs: 1_000, everyMs: 5 };

export interface Probing {
  /** How many plain messages come at the end. */
  readonly inARow: number;
  /** The consumers of a stream take turns, or under a tight limit one's message would replace another's before its delivery. */
  readonly inTurn: LimitFunction;
}

interface Worker {
  readonly selects: (message: Published) => boolean;
  readonly hasGot: (message: Published) => boolean;
  /** Set for a mirror: whether it holds a sequence. Only then is the delivery due. */
  readonly isCopied?: ((seq: number) => Promise<boolean>) | undefined;
  /** Makes it ignore its next message, and returns whether that has come again. Null: it need not. */
  readonly ignoreNext: (() => () => boolean) | null;
}

/** The subjects of the load that a consumer selects. */
export function subjectsFor(
  { publisher, ledger }: Pick<Context, 'publisher' | 'ledger'>,
  selects: Worker['selects'],
): string[] {
  const examples = new Map(ledger.messages.map((each) => [each.subject, each]));
  return publisher.subjects.filter(
    (subject) => examples.has(subject) && selects(examples.get(subject)!),
  );
}

export function probesOf(
  { publisher, ledger }: Pick<Context, 'publisher' | 'ledger'>,
  { inARow, inTurn }: Probing,
  { selects, hasGot, isCopied, ignoreNext }: Worker,
): Probe[] {
  const own = subjectsFor({ publisher, ledger }, selects);
  const [first] = own;
  if (first === undefined) return [];
  // The checks of the mirror itself report its stall.
  let hasStalled = false;
  const isDue = async (message: Published): Promise<boolean> => {
    const { seq } = message;
    if (seq === null || isCopied === undefined) return seq !== null;
    hasStalled ||= !(await poll(FOR_THE_COPY, () => hasGot(message) || isCopied(seq)));
    return !hasStalled;
  };
  const probeOf = (publish: () => Promise<Published>): Probe => ({
    what: 'new message',
    send: async () => {
      const sending = inTurn(publish);
      const untilDelivered = (sent: Published): Promise<boolean> =>
        poll(FOR_THE_DELIVERY, () => sent.seq === null || hasGot(sent));
      void inTurn(() => sending.then(untilDelivered, () => false));
      const message = await sending;
      return (await isDue(message)) ? () => hasGot(message) : null;
    },
  });
  const plainOn = (subject: string): Probe => probeOf(() => publisher.publish(subject, SIZE_MIN));
  const redeliveryAfter = (ignore: () => () => boolean): Probe => ({
    what: 'redelivery',
    dueMs: WAIT_NS_MAX / 1e6,
    send: async () => {
      const hasReturned = ignore();
      return (await isDue(await publisher.publish(first, SIZE_MIN))) ? hasReturned : null;
    },
  });
  return [
    ...spread(own, SUBJECTS_MAX).map(plainOn),
    probeOf(async () => (await publisher.send(first, HEADERS)).message),
    ...(ignoreNext === null ? [] : [redeliveryAfter(ignoreNext)]),
    { ...plainOn(first), ageMs: OLD_PULL_MS },
    // A server may look at its old pulls only after a delivery.
    ...Array.from({ length: inARow }, (_, at) => plainOn(own[at % own.length]!)),
  ];
}
