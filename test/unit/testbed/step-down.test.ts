import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import { moveLeader, type Patience } from '../../../src/testbed/step-down.js';

/** Looks at the leaders one after the other. The run ends after the last. */
async function moved(
  leaders: readonly (string | null | false)[],
  { refusal, ...patience }: Partial<Patience> & { readonly refusal?: LockstepError } = {},
): Promise<{ result: unknown; requests: number }> {
  const end = new AbortController();
  const rest = [...leaders];
  let requests = 0;
  const group = {
    name: 'ORDERS',
    leader: () => {
      if (rest.length === 1) end.abort();
      return Promise.resolve(rest.shift()!);
    },
    askToStepDown: () => {
      requests++;
      return refusal === undefined ? Promise.resolve() : Promise.reject(refusal);
    },
  };
  const result = await moveLeader(group, {
    withinMs: Infinity,
    everyMs: 0,
    signal: end.signal,
    processOf: () => 1,
    ...patience,
  }).catch((error: unknown) => (error as Error).message);
  return { result: typeof result === 'string' ? result : result !== null, requests };
}

describe('a step-down on real servers', () => {
  const waited = 'waited until the end for another server to lead ORDERS; last seen: ';

  it.each([
    [[null, 'n1', null, 'n2'], true, 1],
    [['n1', false], false, 1],
    [['n1', null, 'n1'], `${waited}n1 leads`, 1],
    [['n1', null], `${waited}no leader`, 1],
    [[null, null], `${waited}no leader`, 0],
  ] as const)('leaders %j', async (leaders, result, requests) => {
    expect(await moved(leaders, { processOf: undefined })).toEqual({ result, requests });
  });

  it('a leader that is elected again is asked again', async () => {
    const leaders = ['n1', 'n1', 'n2'];
    let nowMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 3_000));
    onTestFinished(() => clock.mockRestore());
    expect(await moved(leaders)).toEqual({ result: true, requests: 2 });
  });

  it.each([
    ['always wins', null, [1_000, 4_000, 9_000, 18_000, 29_000, 40_000]],
    ['never leaves', 'n1', [1_000]],
  ])('one that %s is asked ever more rarely', async (_, afterRequest, reportedMs) => {
    let nowMs = 0;
    using _clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    const [askedMs, reported]: [number[], number[]] = [[], []];
    const group = {
      name: 'ORDERS',
      leader: () => {
        const wasAsked = askedMs.at(-1) === nowMs;
        return (nowMs += 1_000) >= 45_000 ? 'n2' : wasAsked ? afterRequest : 'n1';
      },
      askToStepDown: () => Promise.resolve(void askedMs.push(nowMs)),
      onAsked: () => void reported.push(nowMs),
    };
    const { signal } = new AbortController();
    await moveLeader(group, { withinMs: 50_000, everyMs: 0, signal, processOf: () => 1 });
    expect(askedMs).toEqual([1_000, 4_000, 9_000, 18_000, 29_000, 40_000]);
    expect(reported).toEqual(reportedMs);
  });

  it.each([
    ['killed', [1, null]],
    ['restarted', [1, 2]],
    ['cut off before the request', [null, null]],
  ])('a leader that is %s has not stepped down, so its successor is asked', async (_, ids) => {
    const processOf = (server: string): number | null =>
      server === 'n1' ? (ids.shift() ?? null) : 9;
    expect(await moved(['n1', 'n2', 'n3'], { processOf })).toEqual({ result: true, requests: 2 });
  });

  it("a refusal is reported, and on a user's cluster it is final", async () => {
    const refusal = new LockstepError('originRefused', 'not now');
    expect(await moved(['n1'], { refusal })).toEqual({ result: `${waited}not now`, requests: 1 });
    const once = await moved(['n1', 'n2'], { refusal, processOf: undefined });
    expect(once).toEqual({ result: 'not now', requests: 1 });
  });
});
