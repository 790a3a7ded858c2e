/**
 * A leader without a consumer asks for one in time. After a loss, a mismatch or a refused proposal
 * it waits only for the gate of 2 s and its jitter. After failed set-ups it also waits for the
 * backoff that they add up to. It never waits for a health check, and never forever.
 * docs/mirror.md, rules 4 to 6; nats-server pull request 8152, scheduleSetupMirrorConsumerRetry.
 * Times are scaled, and read in ticks of the replica's own clock.
 */
import { TICK_MS } from '../../../base/limits.js';
import { ofLife } from './invariant.js';
import { backoffMs, SETUP_FAILURES } from './retry-pacing.js';

/** Repeated here on purpose: a rule that used the product's own constants could not fail. */
const GATE_AND_JITTER_MS = 2_200;
/** Gate, jitter and backoff are each rounded to ticks, and each is at least one tick. */
const ROUNDED_TICKS = 4;

interface Wait {
  readonly sinceTick: number;
  readonly ticksMax: number;
}

export const asksAgain = ofLife('asks again', (life, say) => {
  const { node, run } = life;
  let wait: Wait | null = null;
  let isOpen = false;
  /** False once the mirror ended blocked or diverged. */
  let isRunning = true;
  let isConfigured = true;
  /** How many set-ups failed in a row. In doubt, a set-up counts as failed. */
  let failures = 0;
  const waitFromNow = (): Wait => {
    const ms = (GATE_AND_JITTER_MS + backoffMs(failures)) * run.timeScale;
    return { sinceTick: node.quietTicks, ticksMax: Math.ceil(ms / TICK_MS) + ROUNDED_TICKS };
  };
  return {
    requested: () => (isOpen = true),
    closed({ cause }) {
      isOpen = false;
      if (SETUP_FAILURES.has(cause)) failures++;
      wait = waitFromNow();
    },
    propose({ what }) {
      if (what === 'messages') failures = 0;
    },
    ordered(order) {
      if (order.type === 'configure') isConfigured = order.mirror;
    },
    condition: ({ condition }) => (isRunning = condition === 'running'),
    stands({ serving }) {
      const owes = serving && isRunning && isConfigured;
      if (!owes) failures = 0;
      // A leader that hands over may wait.
      wait = owes && !isOpen && life.transfer === null ? (wait ?? waitFromNow()) : null;
      if (wait === null) return;
      const waited = node.quietTicks - wait.sinceTick;
      if (waited <= wait.ticksMax) return;
      const most = `${wait.ticksMax} at most`;
      say(`${node.member} leads and asks for no consumer for ${waited} ticks, ${most}`);
    },
  };
});
