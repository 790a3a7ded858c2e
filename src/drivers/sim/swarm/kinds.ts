/** How seeds draw each kind of fault, one row each. */
import type { Prng } from '../../../base/prng.js';
import type { FaultText } from '../../../scenario/schema.js';
import { SHAPE_MEMBERS_MIN, shapeShift } from '../../../scenario/faults/topologies.js';
import type { FaultKind } from '../../../scenario/types.js';
import {
  ANSWER_FAULTS,
  DELIVERY_FAULTS,
  FALSEHOODS,
} from '../../../scenario/faults/corruptions.js';

/** The draws for a fault of any kind. A row uses the part that it needs. */
export interface Given {
  /** Draws for this fault only. */
  readonly prng: Prng;
  /** `leader` or a slot. */
  readonly who: string;
  readonly slots: readonly string[];
  /** The last sequence of the origin. */
  readonly last: number;
  readonly duration: string;
  readonly times: number;
  readonly changesMembers: boolean;
}

interface Row {
  /** The chance, out of 20, that the kind is part of a mixed run. */
  readonly chance: number;
  /** How often it is picked among the kinds of a run. */
  readonly weight: number;
  /** Null: the fault could change nothing. */
  readonly draw: (given: Given) => FaultText | null;
}

function row(chance: number, draw: Row['draw'], weight = 1): Row {
  return { chance, weight, draw };
}

/** Null: seeds do not draw the kind. */
export const DRAWS = {
  stepDown: row(12, ({ prng, who, slots }) => {
    const to = prng.pick('to', ['best', 'none', prng.pick('to whom', slots)]);
    return to === who ? null : { stepDown: who, to };
  }),
  flap: row(10, ({ who }) => ({ flap: who })),
  overrun: row(8, ({ prng, who }) => ({ overrun: who, entries: prng.pick('most', [0, 0, 1, 5]) })),
  failPropose: row(10, (given) => ({
    failPropose: given.who,
    ...dose(given),
    code: given.prng.pick('code', ['overrun', 'writeFailed']),
  })),
  storeAhead: null,
  removeMirror: null,
  kill: row(10, (given) => ({ kill: given.who, ...restart(given) })),
  // The simulator runs it as a kill.
  outOfMemory: null,
  failWrites: row(6, (given) => ({ failWrites: given.who, ...restart(given) })),
  failWriteOnce: row(10, (given) => ({ failWriteOnce: given.who, ...restart(given) })),
  failSync: row(8, (given) => ({ failSync: given.who, ...restart(given) })),
  tornTail: row(10, (given) => ({ tornTail: given.who, ...restart(given) })),
  wipe: row(4, (given) => ({ wipe: given.who, ...(given.changesMembers && restart(given)) })),
  addReplica: row(0, () => ({ addReplica: 'next' }), 2),
  removeReplica: row(0, ({ who }) => ({ removeReplica: who }), 2),
  replace: row(0, ({ prng, who }) => ({ replace: prng.pick('whom', [who, 'any', 'down']) })),
  reload: null,
  freeze: row(10, ({ who, duration }) => ({ freeze: who, for: duration })),
  slow: row(8, ({ prng, who, duration }) => {
    return { slow: who, by: prng.pick('turn', ['3ms', '9ms', '40ms']), for: duration };
  }),
  slowDisk: row(10, ({ prng, who, duration }) => {
    return { slowDisk: who, by: prng.pick('write', ['5ms', '50ms', '200ms']), for: duration };
  }),
  diskFull: row(8, ({ who, duration }) => ({ diskFull: who, for: duration })),
  clockRate: row(8, ({ prng, who, duration }) => {
    return { clockRate: who, factor: prng.pick('faster', [0.2, 0.7, 1.3, 2, 5]), for: duration };
  }),
  clog: row(10, ({ prng, who, duration }) => {
    return { clog: who, way: prng.pick('way', ['both', 'in', 'out']), for: duration };
  }),
  clogOrigin: row(10, ({ who, duration }) => ({ clogOrigin: who, for: duration })),
  echo: row(10, ({ prng, who, times }) => {
    return { echo: who, times: times * 4, by: `${prng.between('after', 50, 1_500)}ms` };
  }),
  falsify: row(10, ({ prng, who, duration }) => {
    return { falsify: who, says: prng.pick('how', FALSEHOODS), for: duration };
  }),
  misorder: row(10, ({ who }) => ({ misorder: who })),
  killAll: row(8, (given) => ({ killAll: 'all', ...restart(given) })),
  partition: row(14, partition, 3),
  link: row(8, ({ prng, who, slots, duration }) => ({
    link: `${prng.pick('way', WAYS)}:${who}`,
    between: slots.length === 1 ? 'origin' : prng.pick('between', ['peers', 'origin', 'all']),
    latency: prng.pick('latency', ['1ms..5ms', '1ms..80ms', '30ms']),
    [prng.pick('trouble', ['loss', 'duplicate', 'reorder'])]: 0.3,
    for: duration,
  })),
  metaStepDown: null,
  consumerStepDown: null,
  stop: null,
  upgrade: null,
  truncate: null,
  update: null,
  dropConsumer: row(10, () => ({ dropConsumer: 'origin' })),
  refuseOpening: row(8, (given) => ({ refuseOpening: 'origin', ...dose(given) })),
  loseDeliveries: row(10, (given) => ({ loseDeliveries: 'origin', ...dose(given) })),
  repeatDeliveries: row(10, (given) => ({ repeatDeliveries: 'origin', ...dose(given) })),
  stallOrigin: row(8, ({ duration }) => ({ stallOrigin: 'origin', for: duration })),
  spoilAnswer: row(8, ({ prng, times }) => {
    return { spoilAnswer: prng.pick('how', ANSWER_FAULTS), times };
  }),
  spoilDelivery: row(8, ({ prng, times }) => {
    return { spoilDelivery: prng.pick('how', DELIVERY_FAULTS), times };
  }),
  delayAnswer: row(8, ({ prng, times, duration }) => {
    const by = prng.chance('late', 1, 2) ? `${prng.between('by', 1, 2_500)}ms` : duration;
    return { delayAnswer: 'origin', times, by };
  }),
  originDelete: row(10, ({ prng, last, times }) => {
    if (prng.chance('next', 1, 2)) return { originDelete: `next:${times}` };
    const to = prng.between('last', 1, last);
    return { originDelete: `${prng.between('first', 1, to)}..${to}` };
  }),
  originPurge: row(8, ({ prng, last, times }) => ({
    originPurge: prng.chance('next', 2, 3) ? `next:${times}` : prng.between('below', 2, last),
  })),
  originExpire: row(8, ({ prng, duration, times }) => {
    return { originExpire: prng.between('count', 1, 20), every: duration, repeat: 2 * times };
  }),
  // Ends the mirror, so that later faults find less.
  originRecreate: row(1, ({ prng }) => ({ originRecreate: prng.between('messages', 1, 600) })),
} satisfies Record<FaultKind, Row | null>;

export type DrawnKind = {
  [Kind in FaultKind]: (typeof DRAWS)[Kind] extends null ? never : Kind;
}[FaultKind];

export const DRAWN_KINDS = (Object.keys(DRAWS) as FaultKind[]).filter(
  (kind): kind is DrawnKind => DRAWS[kind] !== null,
);

const WAYS = ['isolate', 'to', 'from'];

/** Some members restart almost at once, into the election that their end caused. */
function restart({ prng, duration }: Given): FaultText {
  const isSoon = prng.chance('at once', 1, 3);
  return { restartAfter: isSoon ? `${prng.between('soon', 1, 30)}ms` : duration };
}

function dose({ prng, times, duration }: Given): FaultText {
  if (!prng.chance('by chance', 1, 3)) return { times };
  return { rate: prng.pick('rate', [0.1, 0.5, 1]), for: duration };
}

/** Cuts a member off from the origin, isolates it, parts two sides or gives the network a shape. */
function partition(given: Given): FaultText | null {
  const { prng, who, slots, duration } = given;
  if (slots.length === 1 || prng.chance('origin', 1, 6)) {
    return { partition: `isolate:${who}`, between: 'origin', for: duration };
  }
  const links = prng.pick('links', [isolated, isolated, sides, shaped])(given);
  return links === null ? null : { partition: links, for: duration };
}

function isolated({ prng, who }: Given): string | null {
  return `${prng.pick('way', WAYS)}:${who}`;
}

function sides({ prng, slots }: Given): string {
  const mask = prng.between('mask', 1, (1 << slots.length) - 2);
  const side = (bit: number): string =>
    slots.filter((_, at) => ((mask >> at) & 1) === bit).join('+');
  return prng.chance('one way', 1, 3) ? `from:${side(1)}` : `${side(1)}/${side(0)}`;
}

function shaped({ prng, slots }: Given): string | null {
  const shapes = (['ring', 'bridge', 'spurs'] as const).filter(
    (shape) => slots.length >= SHAPE_MEMBERS_MIN[shape],
  );
  if (shapes.length === 0) return null;
  const shape = prng.pick('shape', shapes);
  const at = shapeShift(shape, prng.below('shift', slots.length), slots.length);
  return shape === 'ring' ? shape : `${shape}:${slots[at]}`;
}
