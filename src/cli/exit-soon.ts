/**
 * Ends the process after a command, even if something still runs, such as a timer or socket that a
 * user's own module left open.
 */

/** How long the remaining work may take to end by itself. */
const GRACE_MS = 1_000;

/** Call this after all output. The process ends only once the output is written. */
export function exitSoon(): void {
  setInterval(() => {
    if (process.stdout.writableLength + process.stderr.writableLength === 0) process.exit();
  }, GRACE_MS).unref();
}
