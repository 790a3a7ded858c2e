/** Tests that fail, for what is left of them. Those with a cluster have a time-out of their own. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: { include: ['test/support/vitest/failing/*.fails.ts'], testTimeout: 1 },
});
