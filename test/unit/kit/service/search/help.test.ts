import { expect, it } from 'vitest';
import { Help, type Helped } from '../../../../../src/kit/service/search/help.js';
import { Recovery } from '../../../../../src/kit/service/search/recovery.js';
import { stepsOf } from '../../../../support/nats/steps.js';

it.each<[string, [number, number][], boolean]>([
  ['none fails', [], false],
  ['one fails for long enough', [[1_000, 2_500]], true],
  [
    'two fail at the same short time',
    [
      [1_000, 1_800],
      [1_000, 1_800],
    ],
    false,
  ],
  [
    'they fail before and after it',
    [
      [0, 1_500],
      [4_000, 9_000],
    ],
    false,
  ],
])(
  "a recovery from 1 s to 4 s may take 2 s. Of the test's publishes, %s",
  (_, spans, isExcused) => {
    const recovery = new Recovery({
      teamOf: () => 'shop',
      counts: () => true,
      consumerOf: () => '',
      isSubscribed: () => true,
    });
    recovery.begin();
    recovery.end(1_000);
    for (const step of stepsOf([{ subject: 'in.a', receivedMs: 3_990, ackedMs: 4_000 }]))
      recovery.add(step);
    const traffic = { failedPublishes: spans.map(([fromMs, toMs]) => ({ fromMs, toMs })) };
    const helped = { recovery, options: { recoverWithin: '2s' }, target: { parts: { traffic } } };
    expect(new Help(helped as Helped).excuse !== null).toBe(isExcused);
  },
);
