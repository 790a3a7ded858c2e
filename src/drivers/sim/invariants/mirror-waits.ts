/**
 * A mirror waits exactly 30 s for a response, and exactly 10 s for each later frame. It retries at
 * the tick that it announced, which includes the gate, backoff and jitter. Its status shows an error
 * and how many set-ups failed in a row. Times are scaled. nats-server stream.go, setupMirrorConsumer
 * and sourceHealthCheckInterval.
 */
import { TICK_MS } from '../../../base/limits.js';
import type { Opening } from '../../../core/mirror/types.js';
import type { Replica } from '../../../core/replica/replica.js';
import { ofLife } from './invariant.js';
import { SETUP_FAILURES } from './retry-pacing.js';

/** Repeated here on purpose: a rule that used the product's own constants could not fail. */
const WAITS_MS = { createTimeout: 30_000, silence: 10_000 };
const PACE_MS = { gate: 2_000, backoff: 10_000, backoffMax: 120_000, jitter: 100 };

export const mirrorWaits = ofLife('mirror waits', ({ node, run }, say) => {
  let live: Opening | null = null;
  let awaited: keyof typeof WAITS_MS = 'createTimeout';
  let [since, asksAt, failures] = [0, 0, 0];
  let askedAt = -Infinity;
  let replica: Replica;
  const ticksOf = (ms: number): number => Math.max(1, Math.round((ms * run.timeScale) / TICK_MS));
  const isOver = (): boolean => node.ticks - since >= ticksOf(WAITS_MS[awaited]);
  const isPaced = (inTicks: number): boolean => {
    const { gate, backoff, backoffMax, jitter } = PACE_MS;
    const gated = Math.max(0, askedAt + ticksOf(gate) - node.ticks);
    const left = inTicks - gated - Math.min(failures * ticksOf(backoff), ticksOf(backoffMax));
    return left >= ticksOf(jitter) && left <= ticksOf(2 * jitter);
  };
  return {
    started: (started) => (replica = started),
    elected() {
      if (run.gateOf === 'leadership') askedAt = -Infinity;
    },
    retry({ cause, attempt, inTicks }) {
      if (inTicks === null) return;
      asksAt = node.ticks + inTicks;
      if (cause === 'leading') failures = 0;
      else if (SETUP_FAILURES.has(cause)) failures++;
      if (attempt !== failures)
        say(`${node.member} counts ${attempt} of ${failures} failed set-ups`);
      if (!isPaced(inTicks)) say(`${node.member} plans to wait ${inTicks} ticks after ${cause}`);
      const { error, attempts } = replica.status().mirror!;
      if (attempts !== attempt || (error === null) !== (cause === 'leading')) {
        say(`the status of ${node.member} does not fit its retry after ${cause}`);
      }
    },
    requested({ opening }) {
      [live, awaited, since] = [opening, 'createTimeout', node.ticks];
      askedAt = since;
      if (since !== asksAt) say(`${node.member} asks at tick ${since} and announced ${asksAt}`);
    },
    opened: () => ([awaited, since] = ['silence', node.ticks]),
    takesIn({ opening: { term, generation } }) {
      const isLive = term === live?.term && generation === live.generation;
      if (isLive && awaited === 'silence') since = node.ticks;
    },
    closed({ cause }) {
      live = null;
      if ((cause !== 'silence' && cause !== 'createTimeout') || (cause === awaited && isOver()))
        return;
      say(`${node.member} closes its consumer for ${cause} after ${node.ticks - since} ticks`);
    },
    advances() {
      if (failures > 0 && replica.openingPhase === 'receiving') failures = 0;
    },
    worked() {
      if (live !== null && isOver())
        say(`${node.member} has waited ${node.ticks - since} ticks for its origin`);
    },
  };
});
