import { describe, expect, it } from 'vitest';
import { Quiet } from '../../../../src/kit/service/quiet.js';

const EVERY_50 = Array.from({ length: 200 }, (_, at) => 50 * at);

/** The time of the first look at which the quiet has lasted. */
function endOf(
  times: readonly number[],
  isHeldUp: (atMs: number) => boolean,
  sinceMs: (atMs: number) => number = () => 0,
): number | undefined {
  const quiet = new Quiet({ quietMs: 300, heldUpMsMax: 5_000, gapMsMax: 100 });
  return times.find((atMs) =>
    quiet.hasLasted({ atMs, sinceMs: sinceMs(atMs), isHeldUp: isHeldUp(atMs) }),
  );
}

describe('Quiet', () => {
  it('ends after its time if nothing holds the services up', () => {
    expect(endOf(EVERY_50, () => false)).toBe(300);
  });

  it('does not count the time in which a service is held up', () => {
    expect(endOf(EVERY_50, (atMs) => atMs < 1_000)).toBe(1_300);
  });

  it('does not count a stall of this process', () => {
    expect(endOf([0, 2_000, 2_050, 2_100, 2_150, 2_200], () => false)).toBe(2_200);
  });

  it('begins again after an activity', () => {
    const sinceMs = (atMs: number): number => (atMs < 250 ? 0 : 250);
    expect(endOf(EVERY_50, () => false, sinceMs)).toBe(550);
  });

  it('ends although a service is always held up', () => {
    expect(endOf(EVERY_50, () => true)).toBe(5_300);
  });
});
