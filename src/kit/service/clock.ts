/** The clock of a service test's timeline. */

let lastMicroseconds = 0;

/** Milliseconds since 1970. Each result is above the last, so events of one millisecond keep order. */
export function timestamp(): number {
  lastMicroseconds = Math.max(Date.now() * 1_000, lastMicroseconds + 1);
  return lastMicroseconds / 1_000;
}
