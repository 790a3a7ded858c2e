/**
 * Generates faults. It draws a kind and all parameters that any kind may need, and each kind uses
 * only its own. So every parameter and the kind itself shrink independently. Weak and early faults
 * come first.
 */
import * as fc from 'fast-check';
import type { FaultText } from '../../scenario/schema.js';
import type { FaultKind } from '../../scenario/types.js';
import { inOrder } from './in-order.js';

const parts = fc.record({
  member: inOrder('leader', 'follower', 'follower:lagging', 'follower:ahead', 'any', 'r1'),
  links: inOrder(
    ...(['isolate:leader', 'isolate:follower', 'from:any', 'to:follower'] as const),
    'minority:with-leader',
  ),
  isEverywhere: inOrder(false, true),
  to: inOrder('best', 'none'),
  code: inOrder('overrun', 'writeFailed'),
  latency: inOrder('1ms', '1ms..5ms'),
  loss: inOrder(0, 0.02, 0.1),
  forMs: fc.integer({ min: 1, max: 200 }),
  refusals: fc.integer({ min: 1, max: 2 }),
  deliveries: fc.integer({ min: 1, max: 20 }),
  messages: fc.integer({ min: 1, max: 50 }),
});

type Parts = typeof parts extends fc.Arbitrary<infer Drawn> ? Drawn : never;

/**
 * Two sorts of faults are missing: those that end the mirror permanently, and those that must be
 * known from the start.
 */
const FAULTS = {
  stepDown: ({ to }) => ({ stepDown: 'leader', to }),
  flap: () => ({ flap: 'leader' }),
  kill: ({ member }) => ({ kill: member }),
  failWrites: ({ member }) => ({ failWrites: member }),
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
} as const satisfies Readonly<Partial<Record<FaultKind, (parts: Parts) => FaultText>>>;

/** The kinds of faults that are drawn. */
export type DrawnKind = keyof typeof FAULTS;

export const DRAWN_KINDS = Object.keys(FAULTS) as readonly DrawnKind[];

/** A fault without its trigger, and the data for its trigger. */
export interface FaultDraw {
  readonly text: FaultText;
  readonly atMs: number;
  /** Null: the fault strikes at its time. */
  readonly applied: number | null;
}

export function faultOf(kinds: readonly [DrawnKind, ...DrawnKind[]]): fc.Arbitrary<FaultDraw> {
  return fc
    .record({
      kind: inOrder(...kinds),
      parts,
      waits: inOrder(false, true),
      atMs: fc.nat({ max: 500 }),
      applied: fc.integer({ min: 1, max: 200 }),
    })
    .map(({ kind, parts, waits, atMs, applied }) => {
      return { text: FAULTS[kind](parts), atMs, applied: waits ? applied : null };
    });
}
