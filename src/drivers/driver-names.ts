/** The names of the drivers that a caller can choose. This module loads none of the drivers. */
import { usageError } from '../base/errors.js';
import { nearest } from '../io/usage-errors.js';

export const TEST_DRIVERS = ['threads', 'sim', 'nats'] as const;

/** A driver that can run the cluster of a test. */
export type TestDriver = (typeof TEST_DRIVERS)[number];

/** Errors: usage. */
export function driverNameOf(where: string, name: string): TestDriver {
  const known = TEST_DRIVERS.find((each) => each === name);
  if (known !== undefined) return known;
  throw usageError(where, name, `one of ${TEST_DRIVERS.join(', ')}${nearest(name, TEST_DRIVERS)}`);
}
