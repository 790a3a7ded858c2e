/** The messages that a waiting pull has to get. */
import type { LimitFunction } from 'p-limit';
import { spread } from '../../base/collections.js';
import { poll } from '../../io/waits.js';
import { SIZE_MIN, type Published } from '../ledger.js';
import { WAIT_NS_MAX } from './consumer-config.js';
import type { Probe } from './long-pull.js';
import type { PendingLimit } from './pending-limit.js';
import type { Cause } from './redelivery-limits.js';
import type { Context } from './workload.js';

const SUBJECTS_MAX = 4;
/** A higher `max_ack_pending` is not filled, because that could fill the pull too. */
export const FILLED_MAX = 100;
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
  /** Null: a message that it leaves open need not come again. */
  readonly leavesOpen: {
    /** Makes it ignore or refuse its next message, and returns whether that has come again. */
    readonly mistakeNext: (cause: Cause) => () => boolean;
    /** Its `max_ack_pending`. */
    readonly limit: number;
    readonly fill: PendingLimit['fill'];
  } | null;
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
  { selects, hasGot, isCopied, leavesOpen }: Worker,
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
  const ofOpenMessages = ({
    mistakeNext,
    limit,
    fill,
  }: NonNullable<typeof leavesOpen>): Probe[] => {
    const publish = (): Promise<Published> => publisher.publish(first, SIZE_MIN);
    const redeliveryAfter = (cause: Cause): Probe => ({
      what: `redelivery after ${cause}`,
      // Another check finds a nak that only the ack wait answers.
      dueMs: WAIT_NS_MAX / 1e6,
      send: async () => {
        const hasReturned = mistakeNext(cause);
        return (await isDue(await publish())) ? hasReturned : null;
      },
    });
    const afterAcks: Probe = {
      what: 'message after an acknowledgement has made room',
      send: async () => {
        const sent = await fill(limit, publish);
        for (const each of sent) if (!(await isDue(each))) return null;
        return () => sent.every(hasGot);
      },
    };
    return [
      redeliveryAfter('the ack wait'),
      redeliveryAfter('a nak'),
      ...(limit <= FILLED_MAX ? [afterAcks] : []),
    ];
  };
  return [
    ...spread(own, SUBJECTS_MAX).map(plainOn),
    probeOf(async () => (await publisher.send(first, HEADERS)).message),
    ...(leavesOpen === null ? [] : ofOpenMessages(leavesOpen)),
    { ...plainOn(first), ageMs: OLD_PULL_MS },
    // A server may look at its old pulls only after a delivery.
    ...Array.from({ length: inARow }, (_, at) => plainOn(own[at % own.length]!)),
  ];
}
