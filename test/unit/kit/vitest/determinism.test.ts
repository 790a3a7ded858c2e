/** LOCKSTEP_CHECK_DETERMINISM: the fixture compares the two plays of each test. */
import { expect, it, vi } from 'vitest';
import { KeptErrors } from '../../../support/captured-errors.js';

// The module reads its environment once, when it is loaded.
vi.stubEnv('LOCKSTEP_CHECK_DETERMINISM', '1');
vi.resetModules();
const { test } = await import('../../../../src/kit/vitest/index.js');
vi.unstubAllEnvs();
vi.resetModules();

const errors = new KeptErrors();
let plays = 0;

test.override('clusterOptions', { on: 'sim', origin: { synthetic: { messages: 50, size: 8 } } });

test.fails('another fault in each play', async ({ cluster, task, onTestFinished }) => {
  // The first play has nothing to be compared with: it fails here, once its errors are kept.
  onTestFinished(() => expect.fail());
  errors.keep({ task, onTestFinished });
  plays++;
  if (plays === 2) await cluster.inject({ stepDown: 'leader' });
  await cluster.caughtUp();
});

it('the second play fails, with the first difference', () => {
  const difference = /^not the same twice: event \d+ is .+"kind":"fault"/;
  expect(errors.texts).toEqual([[], [expect.stringMatching(difference)]]);
});
