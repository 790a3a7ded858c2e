import { describe, expect, it } from 'vitest';
import { decide, examined } from '../../../src/run/decide.js';
import { EXIT, type Reason } from '../../../src/run/types.js';
import { EXIT_USAGE } from '../../../src/base/errors.js';

const COMPLETE = [examined('seeds', 3, 3)];
const ORDER = ['violated', 'harness', 'stalled', 'inconclusive', 'uncovered'] as const;

describe('verdict: decide', () => {
  it('without a reason, only complete evidence holds', () => {
    expect(decide([], COMPLETE)).toBe('held');
    for (const evidence of [[], [examined('seeds', 2, 3)], [examined('seeds', 3, null)]]) {
      expect(decide([], evidence)).toBe('inconclusive');
    }
  });

  it('the gravest reason decides, in whatever order they come', () => {
    for (let from = 0; from < ORDER.length; from++) {
      const reasons: Reason[] = ORDER.slice(from).map((verdict) => ({ verdict, text: verdict }));
      expect(decide(reasons, COMPLETE)).toBe(ORDER[from]);
      expect(decide([...reasons].reverse(), COMPLETE)).toBe(ORDER[from]);
    }
  });

  it('exit codes', () => {
    expect({ ...EXIT, usage: EXIT_USAGE }).toEqual({
      held: 0,
      violated: 1,
      inconclusive: 2,
      stalled: 3,
      uncovered: 4,
      usage: 64,
      harness: 70,
    });
  });
});
