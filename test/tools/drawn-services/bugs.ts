/** The planted bugs: the shapes in which each can do harm, and the experiment that shows it. */
import { totalWorkMs, type BugName, type Cue, type Kind, type Shape } from './description.js';

/** A fault while the worker pauses at a step of one message. */
export interface Interruption {
  readonly fault: 'kill' | 'sigterm' | 'refusal';
  readonly step: Cue['step'];
}

/** A fault while the worker is idle. More work follows it. */
export type Outage = 'disconnect' | 'longPartition' | 'allServersAway' | 'serverAway' | 'stepDown';

export interface BugRow {
  readonly text: string;
  /** Whether the bug can do harm in this place under a fault, and does none without a fault. */
  readonly fits: (shape: Shape, kind: Kind) => boolean;
  readonly experiment: Interruption | Outage;
  /** `stall`: messages are still available, but the worker no longer handles them. */
  readonly harm: 'loss' | 'duplicate' | 'stall';
}

const KILL_BEFORE = { fault: 'kill', step: 'beforeEffect' } as const;
const KILL_AFTER = { fault: 'kill', step: 'afterEffect' } as const;
const REFUSAL = { fault: 'refusal', step: 'beforeEffect' } as const;

/** A new ephemeral consumer delivers everything again, which would repair a loss. */
function isNeverReplayed({ consumer }: Shape, { role }: Kind): boolean {
  return role === 'request' || consumer === 'durable';
}

/** Without a fault, one instance gets each message, and no ack wait runs out. */
function arrivesOnce(shape: Shape, { role }: Kind): boolean {
  if (role === 'request') return true;
  const isShared = shape.consumer === 'durable' || shape.instances === 1;
  return isShared && shape.ackWaitMs >= 2 * totalWorkMs(shape) + 4_000;
}

/** A second delivery would repair a loss, and cause a duplicate without a fault. */
function hasOneChance(shape: Shape, kind: Kind): boolean {
  return isNeverReplayed(shape, kind) && arrivesOnce(shape, kind);
}

function isOnlyEphemeral({ consumer, instances }: Shape, { role }: Kind): boolean {
  return role !== 'request' && consumer === 'ephemeral' && instances === 1;
}

export const BUGS: Readonly<Record<BugName, BugRow>> = {
  ackFirst: {
    text: 'acknowledges before the effect',
    fits: (shape, kind) => kind.role === 'event' && hasOneChance(shape, kind),
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  replyFirst: {
    text: 'replies before the effect',
    fits: (_, { role }) => role === 'request',
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  termFirst: {
    text: 'terminates a message before it stores the dead letter',
    fits: (shape, kind) => kind.role === 'poison' && hasOneChance(shape, kind),
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  writeBehind: {
    text: 'confirms at once, and writes from a buffer in memory',
    fits: (shape, kind) => kind.role !== 'poison' && hasOneChance(shape, kind),
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  claimFirst: {
    text: 'stores a claim and then the effect, and skips a claimed message',
    fits: arrivesOnce,
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  dropsOnStop: {
    text: 'abandons the message in hand on SIGTERM, and still confirms it',
    fits: (shape, kind) => kind.workMs >= 20 && hasOneChance(shape, kind),
    experiment: { fault: 'sigterm', step: 'atWork' },
    harm: 'loss',
  },
  notAwaited: {
    text: 'confirms without waiting for the result of its publish',
    fits: (shape, kind) => kind.effect !== 'file' && hasOneChance(shape, kind),
    experiment: REFUSAL,
    harm: 'loss',
  },
  ignoresError: {
    text: 'logs the error of a publish, and confirms',
    fits: (shape, kind) => kind.effect !== 'file' && hasOneChance(shape, kind),
    experiment: REFUSAL,
    harm: 'loss',
  },
  purgesAtStart: {
    text: 'purges its output at each start',
    fits: (shape, kind) => kind.effect === 'publish' && isNeverReplayed(shape, kind),
    experiment: KILL_AFTER,
    harm: 'loss',
  },
  deliversOnce: {
    text: 'sets max_deliver to 1',
    fits: (shape, kind) => kind.role !== 'request' && hasOneChance(shape, kind),
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  startsAtNew: {
    text: 'starts each new ephemeral consumer after the last message',
    fits: isOnlyEphemeral,
    experiment: KILL_BEFORE,
    harm: 'loss',
  },
  notIdempotent: {
    text: 'adds to its store on each delivery',
    fits: (shape, kind) => kind.effect !== 'publish' && arrivesOnce(shape, kind),
    experiment: KILL_AFTER,
    harm: 'duplicate',
  },
  dedupInMemory: {
    text: 'remembers handled ids only in memory',
    fits: arrivesOnce,
    experiment: KILL_AFTER,
    harm: 'duplicate',
  },
  noId: {
    text: 'publishes without a message id',
    fits: (shape, kind) => kind.effect === 'publish' && arrivesOnce(shape, kind),
    experiment: KILL_AFTER,
    harm: 'duplicate',
  },
  idPerDelivery: {
    text: 'publishes with a new message id on each delivery',
    fits: (shape, kind) => kind.effect === 'publish' && arrivesOnce(shape, kind),
    experiment: KILL_AFTER,
    harm: 'duplicate',
  },
  shortWindow: {
    text: 'has a duplicate window that is shorter than its ack wait',
    fits: (shape, kind) =>
      kind.role !== 'request' &&
      kind.effect === 'publish' &&
      shape.ackWaitMs >= 10_000 &&
      hasOneChance(shape, kind),
    experiment: KILL_AFTER,
    harm: 'duplicate',
  },
  consumerExpires: {
    text: 'never creates its ephemeral consumer again',
    fits: isOnlyEphemeral,
    experiment: 'longPartition',
    harm: 'stall',
  },
  givesUp: {
    text: "keeps the client's default limit of reconnects, and stays alive without a connection",
    fits: ({ reconnectWaitMs }) => reconnectWaitMs === 2_000,
    experiment: 'allServersAway',
    harm: 'stall',
  },
  firstServerOnly: {
    text: 'uses only the first server',
    fits: ({ replicas }) => replicas === 3,
    experiment: 'serverAway',
    harm: 'stall',
  },
  deafAfterReconnect: {
    text: 'stops reading after a reconnect',
    fits: () => true,
    experiment: 'disconnect',
    harm: 'stall',
  },
  stopsAtLeaderChange: {
    text: 'stops reading when its pull request ends with a leadership change',
    fits: ({ consumer, reader, replicas }, { role }) =>
      role !== 'request' && consumer === 'durable' && reader !== 'push' && replicas === 3,
    experiment: 'stepDown',
    harm: 'stall',
  },
  stopsAtError: {
    text: 'lets the error of a publish end its reading loop, and stays alive',
    fits: (_, { role, effect }) => role !== 'request' && effect !== 'file',
    experiment: REFUSAL,
    harm: 'stall',
  },
};

export const BUG_NAMES = Object.keys(BUGS) as readonly BugName[];
