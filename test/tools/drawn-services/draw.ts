/** Draws a service from a seed. Every third seed is correct, and the others take the bugs in turn. */
import { createPrng, type Prng } from '../../../src/base/prng.js';
import { BUG_NAMES, BUGS } from './bugs.js';
import type { DrawnService, Kind, Shape } from './description.js';

const CORRECT_EVERY = 3;
const MESSAGES = 10;
const SLOW_MESSAGES = 2;
const SHAPES_MAX = 10_000;
/** One list for each place, so that the kinds of a service have different names. */
const NAMES = [
  ['created', 'OrderCreated', 'signup', 'CustomerAddressVerificationRequested'],
  ['paid', 'PaymentAuthorizationFailed', 'refund-issued', 'stock_reservation_confirmed'],
  ['shipped', 'InvoiceSent', 'cancelled', 'SubscriptionRenewalReminderDue'],
];

export function drawService(seed: number): DrawnService {
  const prng = createPrng(seed);
  if (isCorrect(seed)) return { seed, ...drawShape(prng), bug: null };
  const nthBroken = seed - Math.ceil(seed / CORRECT_EVERY);
  const name = BUG_NAMES[nthBroken % BUG_NAMES.length]!;
  for (let tries = 0; tries < SHAPES_MAX; tries++) {
    const shape = drawShape(prng);
    const kind = prng.pick('place', shape.kinds);
    if (!BUGS[name].fits(shape, kind)) continue;
    const gapMs = prng.pick('gap', [5, 20, 50, 100]);
    return { seed, ...shape, bug: { name, kind: kind.name, gapMs } };
  }
  throw new Error(`seed ${seed}: none of ${SHAPES_MAX} shapes fits the bug ${name}`);
}

/** The first seeds from `first` on that give this many broken and correct services. */
export function seedsFrom(first: number, wanted: { broken: number; correct: number }): number[] {
  const left = { ...wanted };
  const seeds = [];
  for (let seed = first; left.broken > 0 || left.correct > 0; seed++) {
    if (left[isCorrect(seed) ? 'correct' : 'broken']-- > 0) seeds.push(seed);
  }
  return seeds;
}

function isCorrect(seed: number): boolean {
  return seed % CORRECT_EVERY === 0;
}

function drawShape(prng: Prng): Shape {
  return {
    kinds: drawKinds(prng),
    order: prng.pick('order', ['blocks', 'interleaved']),
    isSentAsList: prng.chance('list', 2, 3),
    reader: prng.pick('reader', ['consume', 'consume', 'fetch', 'push']),
    prefetch: prng.pick('prefetch', [1, 4, 100, 100]),
    consumer: prng.pick('consumer', ['durable', 'durable', 'durable', 'ephemeral']),
    expiryMs: prng.pick('expiry', [5_000, 5_000, 10_000, 30_000]),
    ackWaitMs: prng.pick('ack wait', [2_000, 5_000, 10_000, 30_000, 30_000]),
    requestTimeoutMs: prng.pick('request timeout', [2_000, 5_000]),
    reconnectWaitMs: prng.pick('reconnect wait', [250, 2_000]),
    instances: prng.pick('instances', [1, 1, 2]),
    replicas: prng.pick('replicas', [1, 3, 3]),
    domain: prng.chance('domain', 1, 4) ? 'hub' : null,
    hasLauncher: prng.chance('launcher', 1, 5),
    heartbeatMs: prng.chance('beats', 1, 4) ? prng.pick('heartbeat', [250, 1_000, 2_000]) : null,
  };
}

function drawKinds(prng: Prng): Kind[] {
  const names = NAMES.slice(0, prng.between('kinds', 1, NAMES.length));
  const hasSlow = names.length > 1 && prng.chance('slow', 1, 6);
  const slowAt = hasSlow ? prng.below('slow place', names.length) : null;
  const count = Math.round(
    hasSlow ? (MESSAGES - SLOW_MESSAGES) / (names.length - 1) : MESSAGES / names.length,
  );
  return names.map((choices, at): Kind => {
    const name = prng.pick('name', choices);
    const idToken = prng.pick('id token', ['none', 'none', 'middle', 'last'] as const);
    const effect = prng.pick('effect', ['publish', 'publish', 'kv', 'file'] as const);
    if (at === slowAt) {
      const workMs = prng.pick('slow work', [1_500, 3_000]);
      return { name, idToken, role: 'event', effect, workMs, count: SLOW_MESSAGES };
    }
    const workMs = prng.pick('work', [0, 0, 5, 20, 20, 50, 100, 300]);
    const isPoison = at > 0 && prng.chance('poison', 1, 5);
    if (isPoison) return { name, idToken, role: 'poison', effect: 'publish', workMs, count };
    const role = prng.chance('request', 1, 4) ? 'request' : 'event';
    return { name, idToken, role, effect, workMs, count };
  });
}
