/**
 * Limits the lines of errors. The error of a failed test has at most 20: what a matcher found, the
 * faults, how to repeat the run, and where its files are.
 */
import { counted, printable } from '../../base/text.js';

/** For what a matcher found, its first line included. */
export const FOUND_MAX = 12;
/** For what lockstep adds about the run, without the lines on how to repeat it and its files. */
export const REMARKS_MAX = 3;

/** The first lines, and how many there are more. */
export function atMost(lines: readonly string[], max: number): readonly string[] {
  if (lines.length <= max) return lines;
  const shown = lines.slice(0, max - 1);
  return [...shown, `  … and ${counted(lines.length - shown.length, 'more line')}`];
}

/**
 * Shortens a list of findings such as `lost: seq 3 never came`. Each kind keeps its first ones, and
 * the order remains.
 */
export function someOfEach(findings: readonly string[], max: number): readonly string[] {
  const kindOf = (text: string): string => text.slice(0, text.indexOf(':'));
  for (let many = max; findings.length > max && many > 0; many--) {
    const seen = new Map<string, number>();
    const shown = findings.filter((text) => {
      const nth = (seen.get(kindOf(text)) ?? 0) + 1;
      seen.set(kindOf(text), nth);
      return nth <= many;
    });
    if (shown.length < max) return [...shown, `… and ${findings.length - shown.length} more`];
  }
  return atMost(findings, max);
}

export function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${printable(line)}`);
}
