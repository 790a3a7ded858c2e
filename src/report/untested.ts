/** The line with which a pass ends, in a terminal, a JUnit report and a page. */

export function untestedLines(notTested: readonly string[]): string[] {
  return notTested.length === 0 ? [] : [`not tested: ${notTested.join('; ')}`];
}
