/** The lines with which a pass ends, in a terminal, a JUnit report and a page. */
import { grouped } from '../base/text.js';

/** Two lines of a wide terminal. */
export const LAST_LINE_MAX = 300;

/**
 * The last line has the texts that fit, from the first on, and always the last one, which stands
 * for the limits of all runs. Each of the others gets a line before it.
 */
export function untestedLines(notTested: readonly string[]): string[] {
  if (notTested.length === 0) return [];
  const own = notTested.slice(0, -1);
  const lineWith = (count: number): string => {
    const rest = count === own.length ? [] : [`the ${grouped(own.length - count)} left out above`];
    return `not tested: ${[...own.slice(0, count), ...rest, notTested.at(-1)!].join('; ')}`;
  };
  if (lineWith(own.length).length <= LAST_LINE_MAX) return [lineWith(own.length)];
  let shown = 0;
  while (shown < own.length && lineWith(shown + 1).length <= LAST_LINE_MAX) shown++;
  return [...own.slice(shown).map((text) => `left out: ${text}`), lineWith(shown)];
}
