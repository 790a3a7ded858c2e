/** The packaged scenario files, by what they are meant to show. */
import { readdirSync } from 'node:fs';

/** They show bugs, so they fail on purpose. */
const FAILING = ['a1-a-ignored-refused-skip.yaml', 'a1-d-seen-sequence-waits.yaml'];

export function passingScenarios(): string[] {
  return readdirSync('scenarios').filter(
    (file) => file.endsWith('.yaml') && !FAILING.includes(file),
  );
}
