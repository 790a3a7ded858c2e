import { expect, it, vi } from 'vitest';
import * as early from '../../../../../src/kit/service/search/early-redelivery.js';
import { Help } from '../../../../../src/kit/service/search/help.js';
import { Recovery } from '../../../../../src/kit/service/search/recovery.js';
import { withoutIds } from '../../../../../src/kit/service/search/sites.js';
import { stepsOf, type Handled } from '../../../../support/nats/steps.js';

const LATE = { subject: 'in.a', receivedMs: 3_990, ackedMs: 4_000 };

function excuseOf(messages: readonly Handled[], failedPublishes: object[] = []): string | null {
  const recovery = new Recovery({
    teamOf: () => 'shop',
    mayTake: () => true,
    counts: () => true,
    isBeside: () => false,
    consumerOf: () => '',
    isSubscribed: () => true,
    isUsedUp: () => false,
    isHeartbeat: () => false,
    isGreeting: () => false,
    kindOf: withoutIds,
  });
  recovery.begin();
  recovery.end(1_000);
  const steps = stepsOf(messages);
  for (const step of steps) recovery.add(step);
  return new Help({
    point: { fault: 'killBeforeAck' },
    recovery,
    options: { recoverWithin: '2s' },
    target: { parts: { traffic: { steps, failedPublishes } } },
    circumstances: { earlyDeliveries: steps.filter(({ attempt }) => attempt === 2) },
  } as never).excuse;
}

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
    const failedPublishes = spans.map(([fromMs, toMs]) => ({ fromMs, toMs }));
    expect(excuseOf([LATE], failedPublishes) !== null).toBe(isExcused);
  },
);

it('a late redelivery blames the service only if new work waited for it', () => {
  const repeated = { ...LATE, again: { seq: 1, attempt: 2 } };
  expect(excuseOf([repeated])).toContain('send one more message on in.a');
  expect(excuseOf([repeated, LATE])).toBeNull();
  expect(excuseOf([repeated, { ...LATE, receivedMs: 5_000, ackedMs: 5_010 }])).not.toBeNull();
});

it.each<[string, [consumer: string, seq: number][], string[]]>([
  ['nothing', [], ['audit 1']],
  ['a newer one of another consumer', [['audit', 4]], ['audit 1']],
  ['a newer one', [['books', 4]], ['audit 1', 'books 3', 'books 1', 'books 2']],
  [
    'an old one by itself, and a newer one',
    [
      ['books', 1],
      ['books', 4],
    ],
    ['audit 1', 'books 3', 'books 2'],
  ],
])('redeliveries are to come amid newer messages, and %s comes', (_, deliveries, expected) => {
  const point = { fault: 'killBeforeAck', stream: 'IN', amidNewer: 1 };
  const struck = (): object => ({ stream: 'IN', consumer: 'books' });
  const help = new Help({ point, struck, options: {}, recovery: { endedMs: Infinity } } as never);
  using redeliverEarly = vi.spyOn(early, 'redeliverEarly').mockResolvedValue();
  help.begin();
  const { schedule } = redeliverEarly.mock.lastCall![1];
  const asked: string[] = [];
  for (const [consumer, seq] of [
    ['audit', 1],
    ['books', 1],
    ['books', 2],
    ['books', 3],
  ] as const)
    schedule({ stream: 'IN', consumer, seq }, () => asked.push(`${consumer} ${seq}`));
  for (const [consumer, seq] of deliveries)
    help.add({ kind: 'delivery', stream: 'IN', consumer, seq } as never);
  expect(asked).toEqual(expected);
});
