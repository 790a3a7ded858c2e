/** Smaller numbers that a shrinker tries in place of a number. */

/** A few whole numbers from `least` to below `value`, the smallest first. */
export function lower(value: number, least: number): number[] {
  const span = value - least;
  const parts = [0, 1, 2, 4, 6, 7].map((eighths) => least + Math.floor((span * eighths) / 8));
  return [...new Set(parts)].filter((part) => part < value);
}
