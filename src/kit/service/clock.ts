/** The clock of a service test's timeline. */

let lastMs = 0;
let lastMicroseconds = 0;

/**
 * Milliseconds since 1970. Each result is above the last, so events of one millisecond keep order.
 * It follows a system clock that is set back, since its times are compared with those of `Date.now()`.
 */
export function timestamp(): number {
  const nowMs = Date.now();
  lastMicroseconds = Math.max(nowMs * 1_000, nowMs < lastMs ? 0 : lastMicroseconds + 1);
  lastMs = nowMs;
  return lastMicroseconds / 1_000;
}
