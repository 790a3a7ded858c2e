/** The words for a refused batch of skips. The page bundles this file, so it imports nothing. */

/** @param grouped  formats a sequence */
export function refusalText(
  code: string,
  rolledBackTo: number | null,
  grouped: (seq: number) => string,
): string {
  const cursor =
    rolledBackTo === null ? 'not rolled back' : `rolled back to ${grouped(rolledBackTo)}`;
  return `refused (${code}), cursor ${cursor}`;
}
