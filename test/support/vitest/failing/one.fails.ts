/** Each fails in another way; the same titles are in the other file. */
import { describe } from 'vitest';
import { expect, test } from '../../../../src/kit/vitest/index.js';

const SMALL = { synthetic: { messages: 50, size: 8 } };

describe('a cluster', () => {
  test.override('clusterOptions', { on: 'sim', origin: SMALL });

  test('a step-down', async ({ cluster }) => {
    await cluster.inject({ stepDown: 'leader' });
    await cluster.caughtUp();
    await expect(cluster).toHaveElected({ times: 7 });
  });

  test('another expectation', { retry: 1 }, async ({ cluster }) => {
    await cluster.caughtUp();
    expect(cluster.leader()).toBe('nobody');
  });

  test('its time is up', { timeout: 300 }, async ({ cluster }) => {
    for (;;) await cluster.pass('1h');
  });

  test('its time is up before it stands', { timeout: 1 }, async ({ cluster }) => {
    await cluster.caughtUp();
  });

  test('passes', async ({ cluster }) => {
    await cluster.caughtUp();
  });
});

test.scenario('ten.yaml', {
  on: ['sim'],
  check: ({ summary }) => {
    expect(summary.leadership.elections).toBe(99);
  },
});
