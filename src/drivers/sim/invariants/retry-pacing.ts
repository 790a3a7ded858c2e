/**
 * A replica asks for a consumer at most once in 2 s (scaled), and never while an earlier one is
 * open or requested. After set-ups that failed in a row it also waits for 10 s for each of them,
 * 120 s at most. nats-server stream.go, sourceConsumerRetryThreshold, setupMirrorConsumer and
 * calculateRetryBackoff. Times are of the replica's own clock, which it reads in ticks.
 */
import { MIRROR_GATE_MS, TICK_MS } from '../../../base/limits.js';
import type { MirrorCause } from '../../../core/mirror/types.js';
import { ofLife } from './invariant.js';

/** The causes that end a consumer before it is set up. */
export const SETUP_FAILURES: ReadonlySet<MirrorCause | undefined> = new Set<MirrorCause>([
  'createRefused',
  'createTimeout',
  'malformedAnswer',
  'setupSkipRefused',
  'identityRefused',
]);

/** Repeated here on purpose: a rule that used the product's own constants could not fail. */
const BACKOFF_MS = 10_000;
const BACKOFF_MAX_MS = 120_000;
/** After a late tick the next one comes early, so two ticks may be one tick closer than usual. */
const TICKED_MS = 2 * TICK_MS;

export function backoffMs(failures: number): number {
  return Math.min(BACKOFF_MS * failures, BACKOFF_MAX_MS);
}

export const retryPacing = ofLife('retry pacing', ({ node, run }, say) => {
  let askedMs = -Infinity;
  let isInFlight = false;
  let failed: { readonly times: number; readonly untilMs: number } | null = null;
  return {
    role() {
      failed = null;
      if (run.gateOf !== 'member') askedMs = -Infinity;
    },
    requested() {
      const { member, clockMs } = node;
      if (isInFlight) say(`${member} asked again while a consumer request was in flight`);
      if (failed !== null && clockMs < failed.untilMs) {
        const early = Math.round(failed.untilMs - clockMs);
        say(`${member} asked again ${early} ms early after ${failed.times} failed set-ups`);
      }
      if (clockMs - askedMs < Math.max(0, MIRROR_GATE_MS * run.timeScale - TICKED_MS)) {
        say(`${member} asked again after ${Math.round(clockMs - askedMs)} ms`);
      }
      isInFlight = true;
      askedMs = clockMs;
    },
    opened: () => (failed = null),
    closed({ cause }) {
      isInFlight = false;
      if (!SETUP_FAILURES.has(cause)) return;
      const times = (failed?.times ?? 0) + 1;
      failed = { times, untilMs: node.clockMs + backoffMs(times) * run.timeScale - TICKED_MS };
    },
    // If no retry is planned, the refusal concerned the leadership and is not a failed set-up.
    retry({ inTicks }) {
      if (inTicks === null) failed = null;
    },
  };
});
