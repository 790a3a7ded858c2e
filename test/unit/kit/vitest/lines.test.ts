/** What the matchers for services print stays short, however much is wrong. */
import { expect, it } from 'vitest';
import type { Operation } from '../../../../src/kit/history/operation.js';
import type { StreamMessage } from '../../../../src/kit/service/messages.js';
import type { Stream } from '../../../../src/kit/service/stream.js';
import { FOUND_MAX } from '../../../../src/kit/vitest/lines.js';
import '../../../../src/kit/vitest/history-matchers.js';
import '../../../../src/kit/vitest/matchers.js';

const PUBLISHED = Array.from({ length: 400 }, (_, at) => ({ seq: at + 1, body: `${at + 1}` }));

/** Faults of every kind, each 40 times and with a correct message after it. */
const RECEIVED = PUBLISHED.flatMap((message, at) => {
  const { seq, body } = message;
  if (at % 2 === 1) return [message];
  if (at < 80) return [];
  if (at < 160) return [message, message];
  if (at < 240) return [{ seq, body: `not ${body}` }];
  if (at < 320) return [message, { seq: 1_000 + seq, body }];
  return [PUBLISHED[at === 320 ? 398 : at - 2]!];
});
/** All reads return a value that was written before the last write. */
const STALE: Operation[] = Array.from({ length: 60 }, (_, at) => ({
  key: `k${at % 7}`,
  invoked: at,
  returned: at + 20,
  ...(at < 30 ? { kind: 'write', value: at } : { kind: 'read', answer: 1_000 + at }),
}));

async function linesOf(assertion: () => unknown): Promise<string[]> {
  try {
    await assertion();
  } catch (error) {
    return (error as Error).message.split('\n');
  }
  throw new Error('it did not fail');
}

it('toMatchLedger: some of each kind', async () => {
  const lines = await linesOf(() => expect(RECEIVED).toMatchLedger(PUBLISHED));
  for (const kind of ['lost', 'duplicated', 'reordered', 'corrupt', 'phantom']) {
    expect(lines.filter((line) => line.startsWith(`  ${kind}: `)).length).toBeGreaterThan(0);
  }
  expect(lines.at(-1)).toMatch(/^ {2}… and \d+ more$/);
  expect(lines.length).toBeLessThanOrEqual(FOUND_MAX);
});

it('toMatchFold: the first differences', async () => {
  const fold = (state: Record<string, number>, { seq }: StreamMessage) => ({ ...state, [seq]: 1 });
  const messages = PUBLISHED as unknown as StreamMessage[];
  const lines = await linesOf(() => expect({}).toMatchFold(messages, fold, {}));
  expect(lines.at(-1)).toBe('  and 395 more');
  expect(lines.length).toBeLessThanOrEqual(FOUND_MAX);
});

it('toMatchFold: a function that does not return the state compares nothing', async () => {
  const messages = PUBLISHED as unknown as StreamMessage[];
  const forgetful = (): undefined => undefined;
  const lines = await linesOf(() => expect({}).not.toMatchFold(messages, forgetful, {}));
  expect(lines).toEqual([
    'toMatchFold: cannot decide',
    '  no message changes the state; does the function return it?',
  ]);
});

it('a stream to which the test still publishes is not compared', async () => {
  const orders = { name: 'ORDERS', isPublishing: true, messages: () => [] } as unknown as Stream;
  const why = 'ORDERS: publish is not over: await it before the comparison';
  await expect(expect([]).toMatchLedger(orders)).rejects.toThrow(why);
  await expect(expect(0).toMatchFold(orders, (count: number) => count + 1, 0)).rejects.toThrow(why);
});

it.each(['toBeLinearizable', 'toBehaveAsCounter', 'toBehaveAsSet'] as const)(
  '%s: the first wrong answer',
  async (name) => {
    const history = STALE.map((each): Operation => {
      if (each.kind === 'write')
        return name === 'toBeLinearizable' ? each : { ...each, kind: 'add' };
      return name === 'toBehaveAsSet' ? { ...each, answer: [each.answer] } : each;
    });
    const lines = await linesOf(() => expect(history)[name]());
    expect(lines.length).toBeGreaterThan(2);
    expect(lines.length).toBeLessThanOrEqual(FOUND_MAX);
  },
);
