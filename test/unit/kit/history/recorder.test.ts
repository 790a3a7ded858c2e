import { describe, expect, it } from 'vitest';
import { recordHistory } from '../../../../src/kit/history/recorder.js';

const NEVER = (): void => undefined;

describe('history: recorder', () => {
  it('answers, errors and calls in progress', async () => {
    const refused = new Error('connection refused');
    const history = recordHistory({ didNotHappen: (error) => error === refused });
    const value = { count: 1 };
    await history.call('write', 'a', value, () => new Response());
    value.count = 2;
    expect(await history.call('read', 'a', () => Promise.resolve(3))).toBe(3);
    expect(
      await history.call('write', 'a', 4, () => Promise.reject<number>(refused)),
    ).toBeUndefined();
    await history.call('write', 'a', 5, () => Promise.reject(new Error('timed out')));
    const endless = new Promise<unknown>(NEVER);
    void history.call('write', 'a', 6, () => endless);
    const times = { invoked: expect.any(Number) as number };
    expect(history.operations).toEqual([
      {
        ...times,
        kind: 'write',
        key: 'a',
        value: { count: 1 },
        returned: expect.any(Number) as number,
      },
      { ...times, kind: 'read', key: 'a', answer: 3, returned: expect.any(Number) as number },
      { ...times, kind: 'write', key: 'a', value: 5, error: 'timed out' },
      { ...times, kind: 'write', key: 'a', value: 6, inProgress: true },
    ]);
    const [first, second] = history.operations;
    expect(first!.returned).toBeLessThan(second!.invoked);
  });

  it('an HTTP status that reports an error confirms nothing', async () => {
    const history = recordHistory();
    const answer = new Response('busy', { status: 503 });
    expect(await history.call('write', 'a', 1, () => answer)).toBe(answer);
    const [operation] = history.operations;
    expect([operation!.returned, operation!.error]).toEqual([undefined, 'HTTP 503']);
  });

  it('throws a failed assertion of an action', async () => {
    const call = recordHistory().call('read', 'a', () => expect(1).toBe(2));
    await expect(call).rejects.toMatchObject({ name: 'AssertionError' });
  });

  it('refuses an answer whose content is in private fields', async () => {
    class Row {
      readonly table = 'stock';
      readonly #count = 1;
      count(): number {
        return this.#count;
      }
    }
    const call = recordHistory().call('read', 'a', () => new Row());
    await expect(call).rejects.toMatchObject({ code: 'usage' });
  });

  it('is bounded, and refuses values that it cannot compare', async () => {
    const history = recordHistory({ operationsMax: 2 });
    await history.call('write', 'a', 1, () => 1);
    await expect(history.call('read', 'a', () => new Response())).rejects.toThrow(
      'history.call: answer of read: a Response has no data to compare; return its content',
    );
    await expect(history.call('read', 'a', () => 1)).rejects.toThrow(
      'history.call: the limit is 2 operations: check them and start another history',
    );
  });
});
