/** When a stall is excused, and by what. */
import { describe, expect, it } from 'vitest';
import {
  exemptionOf,
  type ClusterAtStall,
  type MemberAtStall,
} from '../../../../src/drivers/sim/healed/liveness-exemption.js';

/** A log by its terms, from index 1 on. */
function logOf(...terms: number[]): MemberAtStall['log'] {
  return { lastIndex: terms.length, termAt: (index) => terms[index - 1] };
}

/** Three members, all linked, all well; entry 2 of term 1 is committed and on two of them. */
function standing(
  changes: readonly Partial<MemberAtStall>[] = [],
  whole: Partial<ClusterAtStall> = {},
): ClusterAtStall {
  const logs = [logOf(1, 1), logOf(1, 1), logOf(1)];
  const members = logs.map((log, at) => {
    const well = { reachable: true, wiped: false, linked: [0, 1, 2], log };
    return { ...well, ...changes[at] };
  });
  const committed = { index: 2, term: 1 };
  return { members, committed, preVote: true, checkQuorum: true, ...whole };
}

const AWAY = { reachable: false, linked: [] };
const WIPED = { reachable: false, wiped: true, linked: [] };

describe('sim: excuse', () => {
  it('a healthy majority that holds the committed entries owes progress', () => {
    expect(exemptionOf(standing())).toBeNull();
    expect(exemptionOf(standing([AWAY]))).toBeNull();
    expect(exemptionOf(standing([WIPED, {}, {}]))).toBeNull();
    expect(exemptionOf(standing([], { committed: null }))).toBeNull();
  });

  it('no quorum reachable: too few, or not linked with each other', () => {
    expect(exemptionOf(standing([AWAY, AWAY]))).toBe('no quorum reachable');
    const alone = [{ linked: [0] }, { linked: [1] }, { linked: [2] }];
    expect(exemptionOf(standing(alone))).toBe('no quorum reachable');
    expect(exemptionOf(standing([WIPED, AWAY, AWAY]))).toBe('no quorum reachable');
  });

  it('votes forgotten: a majority would need the members that lost their disks', () => {
    const linked = [0, 1, 2];
    expect(
      exemptionOf(
        standing([
          { ...WIPED, linked },
          { ...WIPED, linked },
        ]),
      ),
    ).toBe('votes forgotten');
    const running = { reachable: true, wiped: true };
    expect(exemptionOf(standing([running, running]))).toBe('votes forgotten');
  });

  it('log held by nobody alive: only absent or wiped members hold the committed entries', () => {
    const only = [{ ...AWAY }, { log: logOf(1) }, { log: logOf(1, 2) }];
    expect(exemptionOf(standing(only))).toBe('log held by nobody alive');
    expect(exemptionOf(standing([{ ...WIPED }, { log: logOf(1) }]))).toBe(
      'log held by nobody alive',
    );
  });

  it('un-synced tail lost everywhere: no disk at all holds it', () => {
    const lost = [{ log: logOf(1) }, { log: logOf(1) }];
    expect(exemptionOf(standing(lost))).toBe('un-synced tail lost everywhere');
  });

  it('pre-vote or check-quorum off: outsiders may depose any leader', () => {
    const off = 'pre-vote or check-quorum off';
    expect(exemptionOf(standing([AWAY], { preVote: false }))).toBe(off);
    expect(exemptionOf(standing([AWAY], { checkQuorum: false }))).toBe(off);
    expect(exemptionOf(standing([], { preVote: false, checkQuorum: false }))).toBeNull();
    expect(exemptionOf(standing([AWAY, AWAY], { preVote: false }))).toBe('no quorum reachable');
  });
});
