/** Scenarios drawn from a seed: some of all faults at drawn moments, within what is tolerated. */
import { ORIGIN_WINDOW_BYTES, UNCOMMITTED_BYTES_MAX } from '../../../src/base/limits.js';
import { createPrng, type Prng } from '../../../src/base/prng.js';
import type { FaultKind } from '../../../src/scenario/types.js';
import { FAULT_KINDS, endsMember, factsOf } from '../../../src/scenario/faults/catalog.js';
import { ANSWER_FAULTS, DELIVERY_FAULTS } from '../../../src/scenario/faults/corruptions.js';

/**
 * More than a mirror can be handed while nothing of it is applied: what the leader may hold
 * uncommitted, and the origin's window. Twice that.
 */
const BEYOND_REACH = {
  messages: (2 * (UNCOMMITTED_BYTES_MAX + ORIGIN_WINDOW_BYTES)) / 1_024,
  size: 1_024,
};
const MESSAGES = 20_000;
const RATE = 40_000;
/** Faults fall while there is a load. */
const SPAN = '5ms..400ms';
const MEMBERS = ['leader', 'follower', 'follower:lagging', 'follower:ahead', 'any', 'r2'];
const LINKS = [
  'isolate:leader',
  'from:any',
  'to:follower',
  'minority:with-leader',
  'r1/r2+r3+r4+r5',
  'ring',
  'bridge:leader',
];

type Draw = (prng: Prng) => object;

/** test/integration/sim/mirror-faults.test.ts mixes these, in the clusters that they need. */
const OF_MIRRORS: readonly FaultKind[] = ['storeAhead', 'removeMirror'];

/** Those that more than one driver can play. */
export const DRAWN_KINDS = FAULT_KINDS.filter((kind) => {
  const { only, strikes } = factsOf(kind);
  return only === undefined && strikes !== 'all' && !OF_MIRRORS.includes(kind);
});

/** Of those that take more than a target and a time. */
const FAULTS: Readonly<Partial<Record<FaultKind, Draw>>> = {
  stepDown: (prng) => ({ stepDown: 'leader', to: prng.pick('to', ['best', 'none', 'r3']) }),
  failSync: (prng) => ({ failSync: prng.pick('who', MEMBERS), restartAfter: '100ms' }),
  tornTail: (prng) => ({ tornTail: prng.pick('who', MEMBERS), restartAfter: '100ms' }),
  slowDisk: (prng) => ({ slowDisk: prng.pick('who', MEMBERS), by: '10ms', for: '150ms' }),
  clockRate: (prng) => ({
    clockRate: prng.pick('who', MEMBERS),
    for: '150ms',
    factor: prng.pick('factor', [0.5, 1.5]),
  }),
  slow: (prng) => ({ slow: prng.pick('who', MEMBERS), by: '2ms', for: '150ms' }),
  failPropose: (prng) =>
    prng.chance('by chance', 1, 2)
      ? { failPropose: 'leader', rate: 0.1, for: '100ms' }
      : { failPropose: 'leader', times: 2, code: 'writeFailed' },
  partition: (prng) => ({ partition: prng.pick('links', LINKS), for: '200ms' }),
  link: (prng) => ({
    link: prng.pick('links', [...LINKS, 'all']),
    for: '200ms',
    loss: 0.05,
    reorder: 0.05,
    latency: '1ms..5ms',
    duplicate: 0.05,
    between: prng.pick('between', ['peers', 'origin', 'all']),
  }),
  addReplica: () => ({ addReplica: 'next' }),
  removeReplica: (prng) => ({ removeReplica: prng.pick('who', MEMBERS) }),
  replace: (prng) => ({ replace: prng.pick('who', MEMBERS) }),
  refuseOpening: () => ({ refuseOpening: true, times: 1 }),
  loseDeliveries: (prng) =>
    prng.chance('by chance', 1, 2)
      ? { loseDeliveries: true, rate: 0.01, for: '100ms' }
      : { loseDeliveries: true, times: 50 },
  repeatDeliveries: () => ({ repeatDeliveries: true, times: 100 }),
  originDelete: () => ({ originDelete: 'next:200' }),
  originPurge: () => ({ originPurge: 'next:100' }),
  originExpire: () => ({ originExpire: 1_000 }),
  originRecreate: () => ({ originRecreate: 500 }),
  spoilAnswer: (prng) => ({ spoilAnswer: prng.pick('how', ANSWER_FAULTS) }),
  spoilDelivery: (prng) => ({ spoilDelivery: prng.pick('how', DELIVERY_FAULTS) }),
};

/**
 * What ends its member for good: of five, two may go. At most one of these is drawn, which may
 * strike twice; the rest takes members away for a while.
 */
const ENDING = DRAWN_KINDS.filter(
  (kind) => endsMember(kind) && !('restartAfter' in drawFault(kind, createPrng(1))),
);

/** One of a kind as it is written, without its trigger. */
export function drawFault(kind: FaultKind, prng: Prng): object {
  const { strikes, takes = {} } = factsOf(kind);
  const whom =
    strikes === 'member' ? prng.pick('who', MEMBERS) : strikes === 'leader' ? 'leader' : true;
  return FAULTS[kind]?.(prng) ?? { [kind]: whom, ...('for' in takes && { for: '150ms' }) };
}

/** Raw data of a scenario: five replicas, and so many faults. */
export function mixedScenario(seed: number): Record<string, unknown> {
  const prng = createPrng(seed).fork('mixed');
  const kinds: FaultKind[] = [];
  for (let fault = 0; fault < 7; fault++) {
    const kind = prng.pick('kind', DRAWN_KINDS);
    const endings = kinds.filter((known) => ENDING.includes(known)).length;
    if (ENDING.includes(kind) && endings === 1) continue;
    // Each refusal in a row is waited for longer: many of them are a stall that is meant to be.
    if (kind === 'refuseOpening' && kinds.includes(kind)) continue;
    // What takes the name of the origin ends what there is to mirror: it is drawn alone, below.
    if (kind !== 'originRecreate') kinds.push(kind);
  }
  const faults = kinds.map((kind, at) => ({
    ...drawFault(kind, prng.fork(String(at))),
    ...triggerOf(prng.fork(`trigger ${at}`)),
  }));
  const isLast = prng.chance('recreate', 1, 10);
  // Set off while there is more to come: whoever was handed everything is never told.
  const recreated = { ...drawFault('originRecreate', prng), when: { applied: 5_000 } };
  return {
    version: 1,
    name: `mixed ${seed}`,
    seed,
    replicas: 5,
    mirror: { skip: prng.pick('skip', ['entries', 'range']) },
    origin: {
      synthetic: {
        ...(isLast ? BEYOND_REACH : { messages: MESSAGES, rate: RATE }),
        gaps: [{ after: 4_000, count: 25_000 }],
      },
    },
    // Alone: a mirror that came to the end before it, or has no leader just then, is not told.
    faults: isLast ? [recreated] : faults,
    expect: { covered: [], stallAtMost: '5s', mirror: isLast ? 'diverged' : 'running' },
  };
}

/** A time, or a state that the load passes through; now and then it strikes again. */
function triggerOf(prng: Prng): object {
  switch (prng.below('trigger', 5)) {
    case 0:
      return { when: { skipped: prng.between('skipped', 1, 20_000) } };
    case 1:
      return { when: { applied: prng.between('applied', 1, 10_000) } };
    case 2:
      return { when: { appended: { on: prng.between('on', 1, 5), of: 5 } } };
    case 3:
      return { at: SPAN, every: '30ms..60ms', repeat: 2 };
    default:
      return { at: SPAN };
  }
}
