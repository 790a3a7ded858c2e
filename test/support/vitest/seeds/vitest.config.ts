/** Tests under LOCKSTEP_SEEDS, which lockstep reads once in each process. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/support/vitest/seeds/*.seeds.ts'],
    env: { LOCKSTEP_SEEDS: '2', LOCKSTEP_CORES: '1' },
  },
});
