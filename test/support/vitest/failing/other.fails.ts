import { describe } from 'vitest';
import { expect, test } from '../../../../src/kit/vitest/index.js';

describe('a cluster', () => {
  test.override('clusterOptions', { on: 'sim', origin: { synthetic: { messages: 50, size: 8 } } });

  test('a step-down', async ({ cluster }) => {
    await cluster.caughtUp();
    expect(cluster.states()).toEqual([]);
  });
});
