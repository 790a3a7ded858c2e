/** The packaged scenario files, by what they are meant to show. */
import { readdirSync } from 'node:fs';

/** It shows a bug, so it fails on purpose. */
export const FAILING_SCENARIO = 'a1-a-ignored-refused-skip.yaml';

export function passingScenarios(): string[] {
  return readdirSync('scenarios').filter(
    (file) => file.endsWith('.yaml') && file !== FAILING_SCENARIO,
  );
}
