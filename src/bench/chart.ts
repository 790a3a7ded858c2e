/** A timeline in one line: a bar for each part, high where messages were slow. */
import type { Timeline } from './types.js';

const BARS = '▁▂▃▄▅▆▇█';
/** Of the lowest bar and of the highest; those between rise by the same factor. */
const LOW_MS = 1;
const HIGH_MS = 1_000;

export function chartOf({ slowestMs }: Timeline): string {
  return slowestMs
    .map((ms) => (ms === null ? ' ' : barOf(ms)))
    .join('')
    .trimEnd();
}

/** An arrow above the part in which the fault fell, and what the bars mean. */
export function chartHead({ fromMs, stepMs }: Timeline): string {
  const arrow = `fault ↓`.padStart(Math.floor(-fromMs / stepMs) + 1);
  return `${arrow}  ${BARS[0]!} 1 ms  ${BARS.at(-1)!} 1 s`;
}

function barOf(ms: number): string {
  const height = Math.log(ms / LOW_MS) / Math.log(HIGH_MS / LOW_MS);
  const at = Math.floor(height * (BARS.length - 1) + 0.5);
  return BARS[Math.max(0, Math.min(BARS.length - 1, at))]!;
}
