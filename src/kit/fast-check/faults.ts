/**
 * Generates faults. It draws a kind and all parameters that any kind may need, and each kind uses
 * only its own. So every parameter and the kind itself shrink independently. Weak and early faults
 * come first.
 */
import * as fc from 'fast-check';
import { FAULT_KINDS } from '../../scenario/faults/catalog.js';
import { ANSWER_FAULTS, DELIVERY_FAULTS, FALSEHOODS } from '../../scenario/faults/corruptions.js';
import type { FaultText } from '../../scenario/schema.js';
import type { DriverName, FaultKind } from '../../scenario/types.js';
import { InOrder, inOrder } from './in-order.js';

const parts = fc.record({
  member: inOrder('leader', 'follower', 'follower:lagging', 'follower:ahead', 'any', 'r1'),
  links: inOrder(
    'isolate:leader',
    'isolate:follower',
    'from:any',
    'to:follower',
    'minority:with-leader',
  ),
  isEverywhere: inOrder(false, true),
  to: inOrder('best', 'none'),
  code: inOrder('overrun', 'writeFailed'),
  latency: inOrder('1ms', '1ms..5ms'),
  loss: inOrder(0, 0.02, 0.1),
  forMs: fc.integer({ min: 1, max: 200 }),
  restarts: inOrder(false, true),
  factor: inOrder(2, 0.5, 10, 0.1),
  way: inOrder('both', 'in', 'out'),
  says: inOrder(...FALSEHOODS),
  answerFault: inOrder(...ANSWER_FAULTS),
  deliveryFault: inOrder(...DELIVERY_FAULTS),
  refusals: fc.integer({ min: 1, max: 2 }),
  deliveries: fc.integer({ min: 1, max: 20 }),
  messages: fc.integer({ min: 1, max: 50 }),
});

type Parts = typeof parts extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function crash(kind: FaultKind): (parts: Parts) => FaultText {
  return ({ member, restarts, forMs }) => ({
    [kind]: member,
    ...(restarts && { restartAfter: `${forMs}ms` }),
  });
}

/** For every kind, how it is generated, or why it is not. */
const FAULTS = {
  stepDown: ({ to }) => ({ stepDown: 'leader', to }),
  flap: () => ({ flap: 'leader' }),
  kill: crash('kill'),
  failWrites: crash('failWrites'),
  freeze: ({ member, forMs }) => ({ freeze: member, for: `${forMs}ms` }),
  slow: ({ member, forMs }) => ({ slow: member, by: '2ms', for: `${forMs}ms` }),
  failPropose: ({ refusals, code }) => ({ failPropose: 'leader', times: refusals, code }),
  partition: ({ links, forMs }) => ({ partition: links, for: `${forMs}ms` }),
  link: ({ links, isEverywhere, latency, loss, forMs }) => {
    return { link: isEverywhere ? 'all' : links, latency, loss, for: `${forMs}ms` };
  },
  dropConsumer: () => ({ dropConsumer: 'origin' }),
  refuseOpening: () => ({ refuseOpening: 'origin', times: 1 }),
  loseDeliveries: ({ deliveries }) => ({ loseDeliveries: 'origin', times: deliveries }),
  repeatDeliveries: ({ deliveries }) => ({ repeatDeliveries: 'origin', times: deliveries }),
  stallOrigin: ({ forMs }) => ({ stallOrigin: 'origin', for: `${forMs}ms` }),
  originDelete: ({ messages }) => ({ originDelete: `next:${messages}` }),
  originPurge: ({ messages }) => ({ originPurge: `next:${messages}` }),
  originExpire: ({ deliveries }) => ({ originExpire: deliveries }),
  overrun: () => ({ overrun: 'leader' }),
  outOfMemory: crash('outOfMemory'),
  failWriteOnce: crash('failWriteOnce'),
  failSync: crash('failSync'),
  tornTail: crash('tornTail'),
  wipe: crash('wipe'),
  slowDisk: ({ member, forMs }) => ({ slowDisk: member, by: '10ms', for: `${forMs}ms` }),
  diskFull: ({ member, forMs }) => ({ diskFull: member, for: `${forMs}ms` }),
  clockRate: ({ member, factor, forMs }) => ({ clockRate: member, factor, for: `${forMs}ms` }),
  addReplica: () => ({ addReplica: 'next' }),
  removeReplica: ({ member }) => ({ removeReplica: member }),
  replace: ({ member }) => ({ replace: member }),
  killAll: ({ forMs }) => ({ killAll: 'all', restartAfter: `${forMs}ms` }),
  clog: ({ member, way, forMs }) => ({ clog: member, way, for: `${forMs}ms` }),
  clogOrigin: ({ member, forMs }) => ({ clogOrigin: member, for: `${forMs}ms` }),
  echo: ({ member, deliveries, forMs }) => ({ echo: member, times: deliveries, by: `${forMs}ms` }),
  falsify: ({ member, says, forMs }) => ({ falsify: member, says, for: `${forMs}ms` }),
  misorder: ({ member }) => ({ misorder: member }),
  spoilAnswer: ({ answerFault }) => ({ spoilAnswer: answerFault }),
  spoilDelivery: ({ deliveryFault }) => ({ spoilDelivery: deliveryFault }),
  delayAnswer: ({ forMs }) => ({ delayAnswer: 'origin', by: `${forMs}ms` }),
  reload: ({ member }) => ({ reload: member }),
  metaStepDown: () => ({ metaStepDown: 'meta' }),
  stop: ({ member, forMs }) => ({ stop: member, restartAfter: `${forMs}ms` }),
  storeAhead: 'it needs a cluster of one',
  removeMirror: 'it reproduces one reported case',
  consumerStepDown: 'it needs a scenario with streams',
  upgrade: 'it needs a second binary',
  truncate: 'no server promises to survive it',
  update: 'it needs a scenario with streams',
  originRecreate: 'it stops the mirror permanently',
} as const satisfies Readonly<Record<FaultKind, ((parts: Parts) => FaultText) | string>>;

/** The kinds of faults that can be generated. */
export type DrawnKind = {
  [K in FaultKind]: (typeof FAULTS)[K] extends string ? never : K;
}[FaultKind];

/** In the order in which they shrink. */
export const DRAWN_KINDS = Object.keys(FAULTS).filter(
  (kind) => whyNotDrawn(kind) === null,
) as readonly DrawnKind[];

/** Why a known kind is never generated; null: it is, or it is unknown. */
export function whyNotDrawn(kind: string): string | null {
  const known = FAULT_KINDS.find((each) => each === kind);
  const entry = known && FAULTS[known];
  return typeof entry === 'string' ? entry : null;
}

/** An election of real servers takes up to 9 s, so their faults last up to 12 s. */
const SERVER_TIME_FACTOR = 60;

/** Servers always choose a successor, and remove messages only by their sequences. */
function onServers(kind: DrawnKind, parts: Parts): FaultText {
  if (kind === 'originDelete')
    return { originDelete: `${parts.deliveries}..${parts.deliveries + parts.messages}` };
  if (kind === 'originPurge') return { originPurge: parts.messages + 1 };
  return FAULTS[kind]({ ...parts, to: 'best', forMs: parts.forMs * SERVER_TIME_FACTOR });
}

/** A fault without its trigger, and the data for its trigger. */
export interface FaultDraw {
  readonly text: FaultText;
  readonly atMs: number;
  /** Null: the fault fires at its time. */
  readonly applied: number | null;
}

export function faultOf(
  kinds: readonly [DrawnKind, ...DrawnKind[]],
  on: DriverName | undefined,
): fc.Arbitrary<FaultDraw> {
  return fc
    .record({
      kind: new InOrder(kinds),
      parts,
      waits: inOrder(false, true),
      atMs: fc.nat({ max: 500 }),
      applied: fc.integer({ min: 1, max: 200 }),
    })
    .map(({ kind, parts, waits, atMs, applied }) => {
      const text = on === 'nats' ? onServers(kind, parts) : FAULTS[kind](parts);
      return { text, atMs, applied: waits ? applied : null };
    });
}
