import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../../src/kit/cluster/cluster.js';
import type { PlayResult } from '../../../../src/run/run.js';
import '../../../../src/kit/vitest/matchers.js';

const GOOD = await played();

async function played(): Promise<PlayResult> {
  await using cluster = await startCluster({
    on: 'sim',
    seed: 3,
    origin: { synthetic: { messages: 500, size: 32 } },
    replay: 'npx vitest run here',
  });
  await cluster.when({ applied: 200 }).stepDown('leader', { to: 'none' });
  return await cluster.verify();
}

/** The good run with something else in its summary. */
function summed(change: Partial<PlayResult['summary']>): PlayResult {
  return { ...GOOD, summary: { ...GOOD.summary, ...change } };
}

function unchecked(
  verdict: 'harness' | 'inconclusive',
  text: string,
  rest: Partial<PlayResult>,
): PlayResult {
  return { ...summed({ verdict }), reasons: [{ verdict, text }], ...rest };
}

function sided(result: PlayResult, not: boolean) {
  return not ? expect(result).not : expect(result);
}

function textOf(assertion: () => void): string {
  try {
    assertion();
  } catch (error) {
    return (error as Error).message;
  }
  throw new Error('it did not fail');
}

function orNull(assertion: () => void): string | null {
  try {
    assertion();
  } catch (error) {
    return (error as Error).message;
  }
  return null;
}

type Ask = (result: PlayResult, not: boolean) => void;
/** Each matcher, or what it denies. */
const ASKED: Readonly<Record<string, Ask>> = {
  toHaveHeld: (result, not) => sided(result, not).toHaveHeld(),
  toHoldRaftInvariants: (result, not) => sided(result, not).toHoldRaftInvariants(),
  toHaveLostNothing: (result, not) => sided(result, not).toHaveLostNothing(),
  toMirrorExactly: (result, not) => sided(result, not).toMirrorExactly(),
  toRecoverWithin: (result, not) => sided(result, not).toRecoverWithin('1s'),
  toHaveElected: (result, not) => sided(result, not).toHaveElected({ times: 2 }),
};

const LOST = { kind: 'lost', replica: 'r2', seq: 1_204, text: 'it holds a gap there' } as const;
const { messages, replicas, faults } = GOOD.summary;
const [fault] = faults;
const COPIES = 'toHaveLostNothing, toMirrorExactly, toRecoverWithin';
const BROKEN = unchecked('harness', 'worker r2 is gone', { comparedInMs: null });
const CUT = unchecked('inconclusive', 'ended by a signal', { cutShort: true });
const UNANSWERED = unchecked('inconclusive', 'no answer', { comparedInMs: null });
const BUSY = unchecked('inconclusive', 'machine too busy', {});
const [first, ...others] = replicas;
const UNCOVERED: PlayResult = {
  ...summed({ verdict: 'uncovered' }),
  reasons: [{ verdict: 'uncovered', text: 'kill never happened' }],
};
const BEHIND = summed({ verdict: 'stalled', replicas: [{ ...first!, last: 400 }, ...others] });

const BEHIND_BUSY = { ...BUSY, summary: { ...BUSY.summary, replicas: BEHIND.summary.replicas } };
const BEHIND_COPIES = 'toHaveLostNothing, toMirrorExactly';

describe('vitest: matchers', () => {
  it('a good run passes all of them', () => {
    expect(GOOD).toHaveHeld();
    expect(GOOD).toHoldRaftInvariants();
    expect(GOOD).toHaveLostNothing();
    expect(GOOD).toMirrorExactly();
    expect(GOOD).toRecoverWithin('1s');
    expect(GOOD).toHaveElected();
    expect(GOOD).toHaveElected({ times: 2 });
    expect(GOOD).toHaveElected({ leader: GOOD.timeline.leaders[0]!.slot });
  });

  it('a failure names property, replica, sequence, reasons, seed and replay', () => {
    const bad: PlayResult = {
      ...summed({ verdict: 'violated', messages: { ...messages, lost: 1 } }),
      differences: [LOST],
      reasons: [{ verdict: 'violated', text: 'lost at 1204 on r2: it holds a gap there' }],
    };
    const reason = '  violated: lost at 1204 on r2: it holds a gap there';
    const end = ['replay: npx vitest run here'];
    expect(textOf(() => expect(bad).toHaveLostNothing()).split('\n')).toEqual([
      'toHaveLostNothing: failed',
      '  1 message lost',
      '  lost at 1,204 on r2: it holds a gap there',
      'on sim, seed 3: violated',
      reason,
      ...end,
    ]);
    expect(textOf(() => expect(bad).toHaveHeld()).split('\n')).toEqual([
      'toHaveHeld: failed',
      reason,
      'on sim, seed 3: violated',
      ...end,
    ]);
    expect(bad).not.toMirrorExactly();
  });

  it('however much is wrong, the files and the command still fit into 20 lines', () => {
    const bad: PlayResult = {
      ...summed({ verdict: 'violated', messages: { ...messages, lost: 40 } }),
      differences: Array.from({ length: 40 }, (_, at) => ({ ...LOST, seq: at + 1 })),
      reasons: Array.from({ length: 40 }, (_, at) => ({ verdict: 'violated', text: `${at}` })),
    };
    const lines = textOf(() => expect(bad).toMirrorExactly()).split('\n');
    expect(lines).toContain('    … and 36 more lines');
    expect(lines.length).toBeLessThanOrEqual(13);
  });

  it('toHoldRaftInvariants: a broken property', () => {
    const at = { property: 'log matching', slot: 'r1', seq: 1_500, text: 'entry 7 differs' };
    const text = textOf(() => expect({ ...GOOD, violations: [at] }).toHoldRaftInvariants());
    expect(text).toContain('  log matching on r1 at 1,500: entry 7 differs\n');
  });

  it('toHaveLostNothing: messages that were not compared do not count as present', () => {
    const unknown = summed({ messages: { ...messages, unknown: 2 } });
    expect(textOf(() => expect(unknown).toHaveLostNothing())).toContain('2 messages not compared');
    expect({ ...GOOD, differences: [{ ...LOST, kind: 'corrupt' }] }).not.toHaveLostNothing();
    expect({ ...GOOD, differences: [{ ...LOST, kind: 'phantom' }] }).toHaveLostNothing();
  });

  it('toMirrorExactly: other content, and a replica that is behind', () => {
    const corrupt: PlayResult = { ...GOOD, differences: [{ ...LOST, kind: 'corrupt' }] };
    expect(textOf(() => expect(corrupt).toMirrorExactly())).toContain('corrupt at 1,204 on r2');
    const behind = summed({ replicas: [{ ...first!, last: 400 }, ...others] });
    expect(textOf(() => expect(behind).toMirrorExactly())).toContain(
      '  behind on r1: ends at 400 of 501\n',
    );
    expect(summed({ messages: { ...messages, phantom: 1 } })).not.toMirrorExactly();
  });

  it('toRecoverWithin: a stall, a slow recovery, no fault, no recovery', () => {
    expect(textOf(() => expect(summed({ stallMs: 1_200 })).toRecoverWithin('1s'))).toContain(
      '  no progress for 1.2 s (limit 1 s)\n',
    );
    const slow = summed({ faults: [{ ...fault!, target: 'r2', caughtUpMs: 1_500 }] });
    expect(textOf(() => expect(slow).toRecoverWithin('1s'))).toContain(
      '  stepDown on r2: caught up after 1.5 s (limit 1 s)\n',
    );
    expect(slow).toRecoverWithin('1500ms');
    const open = { faults: [{ ...fault!, caughtUpMs: null, firstMessageMs: null }] };
    expect(summed(open)).toRecoverWithin('1s');
    const unled = { ...summed(open), leader: null };
    expect(textOf(() => expect(unled).toRecoverWithin('1s'))).toContain(
      'no leader had a majority at the end\n',
    );
    const late = summed({ faults: [{ ...open.faults[0]!, target: 'r2', newLeaderMs: 5_000 }] });
    expect(textOf(() => expect(late).toRecoverWithin('1s'))).toContain(
      '  stepDown on r2: a new leader after 5 s (limit 1 s)\n',
    );
    const behind = replicas.map((state) => ({ ...state, last: 1 }));
    expect(summed({ ...open, replicas: behind })).not.toRecoverWithin('1s');
    expect(textOf(() => expect({ ...GOOD, unledMs: 2_000 }).toRecoverWithin('1s'))).toContain(
      '  no leader for 2 s (limit 1 s)\n',
    );
    const text = textOf(() => expect({ ...GOOD, mirror: 'diverged' }).toRecoverWithin('1s'));
    expect(text).toContain('the mirror is diverged\n');
  });

  it('toHaveElected: others, fewer and more than that', () => {
    const told = GOOD.timeline.leaders.map(({ slot, term }) => `${slot} in term ${term}`);
    expect(textOf(() => expect(GOOD).toHaveElected({ leader: 'r9' }))).toContain(
      `  elected: ${told.join(', ')}; expected: r9\n`,
    );
    expect(textOf(() => expect(GOOD).toHaveElected({ times: 1 }))).toContain(
      '; expected: 1 election\n',
    );
    expect(textOf(() => expect(GOOD).toHaveElected({ leader: 'r1', atLeast: 3 }))).toContain(
      '; expected: r1, at least 3 elections\n',
    );
    expect(GOOD).not.toHaveElected({ times: 1 });
    expect(GOOD).not.toHaveElected({ times: 3 });
    expect(GOOD).not.toHaveElected({ atLeast: 3 });
    expect({ ...GOOD, timeline: { ...GOOD.timeline, leaders: [] } }).not.toHaveElected();
    expect(textOf(() => expect({ ...GOOD, leader: null }).toHaveElected())).toContain(
      `  elected: ${told.join(', ')}; expected: a leader at the end\n`,
    );
  });

  it.each<[string, PlayResult, string, string]>([
    ['lockstep failed', BROKEN, 'all', '  harness: worker r2 is gone\n'],
    ['a signal came', CUT, 'all', '  inconclusive: ended by a signal\n'],
    ['no answer in time', UNANSWERED, 'all', '  inconclusive: no answer\n'],
    ['too busy', BUSY, 'toHaveHeld, toRecoverWithin', '  inconclusive: machine too busy\n'],
    ['stalled', BEHIND, 'toHaveLostNothing', '  behind on r1: ends at 400 of 501\n'],
    ['busy and behind', BEHIND_BUSY, BEHIND_COPIES, '  behind on r1: ends at 400 of 501\n'],
    ['no fault', summed({ faults: [] }), 'toRecoverWithin', '  no fault was injected'],
    ['uncovered', UNCOVERED, 'toHaveHeld', '  uncovered: kill never happened\n'],
    ['nobody left', summed({ replicas: [] }), COPIES, '  no replica was compared\n'],
    [
      'content unknown',
      summed({ messages: { ...messages, unknown: 2 } }),
      COPIES,
      '  2 messages not',
    ],
  ])('an unchecked claim fails, with `not` too: %s', (_, result, which, line) => {
    const told = Object.entries(ASKED)
      .filter(([, ask]) => {
        const texts = [false, true].map((not) => orNull(() => ask(result, not)));
        return texts.every((text) => text?.includes('cannot decide') && text.includes(line));
      })
      .map(([name]) => name);
    expect(told).toEqual(which === 'all' ? Object.keys(ASKED) : which.split(', '));
  });

  it('toHaveElected of an interrupted run: observed elections still count', () => {
    expect(CUT).toHaveElected();
    expect(CUT).toHaveElected({ atLeast: 2 });
    expect(CUT).not.toHaveElected({ times: 1 });
    expect(textOf(() => expect(CUT).toHaveElected({ times: 2 }))).toContain('cannot decide');
    expect(textOf(() => expect(CUT).not.toHaveElected({ atLeast: 3 }))).toContain('cannot decide');
  });

  it('a finding counts however the run ended', () => {
    expect({ ...CUT, differences: [LOST] }).not.toHaveLostNothing();
    const at = { property: 'log matching', slot: 'r1', seq: 7, text: 'entry 7 differs' };
    expect({ ...BROKEN, violations: [at] }).not.toHoldRaftInvariants();
  });

  it('an uncovered run was played and compared: only the verdict fails', () => {
    const failed = Object.entries(ASKED)
      .filter(([, ask]) => orNull(() => ask(UNCOVERED, false)) !== null)
      .map(([name]) => name);
    expect(failed).toEqual(['toHaveHeld']);
  });

  it('toMatchLedger: cannot decide if the origin delivered nothing', async () => {
    await using cluster = await startCluster({ on: 'sim' });
    const nothing = { ...(await cluster.ledger.report()), delivered: [] };
    const ledger = { ...cluster.ledger, report: () => Promise.resolve(nothing) };
    const text = 'toMatchLedger: cannot decide\n  nothing was published';
    await expect(expect([]).toMatchLedger(ledger)).rejects.toThrow(text);
    await expect(expect([]).not.toMatchLedger(ledger)).rejects.toThrow(text);
    await expect(expect([]).toMatchLedger([])).rejects.toThrow(text);
  });

  it('toMatchLedger: bodies that were not compared', async () => {
    const published = ['a', 'b'].map((id) => ({ id, body: id }));
    const slip = published.map(({ id }) => ({ id, data: 'WRONG' }));
    const text =
      'toMatchLedger: cannot decide\n  received[0]: id a has no body to compare; it has data';
    await expect(expect(slip).toMatchLedger(published)).rejects.toThrow(text);
    await expect(expect(slip).not.toMatchLedger(published)).rejects.toThrow(text);
    await expect(slip).toMatchLedger(published, { bodies: 'ignored' });
    // What speaks against it does so, whatever else was not compared.
    await expect(slip.slice(1)).not.toMatchLedger(published);
  });

  it('slips: wrong arguments and unknown options', async () => {
    const elected = { leaders: 'r1' } as object;
    expect(textOf(() => expect(GOOD).toHaveElected(elected))).toBe(
      'toHaveElected: "leaders" is not a known option; did you mean leader?',
    );
    const matched = (ledger: unknown, options: object): Promise<void> =>
      expect([{ seq: 1 }]).toMatchLedger(ledger as [], options);
    await expect(matched({}, {})).rejects.toThrow('toMatchLedger compares with cluster.ledger');
    await expect(matched([], { duplicate: 'allowed' })).rejects.toThrow(
      'toMatchLedger: "duplicate" is not a known option; did you mean duplicates?',
    );
    await expect(matched([], { bodies: 'any' })).rejects.toThrow(
      "toMatchLedger: bodies: write 'ignored', or leave it out",
    );
    await expect(matched([], { order: 'none' })).rejects.toThrow(
      'toMatchLedger: order: "none" is not one of total, subject, any',
    );
    await expect(matched([], { duplicates: true })).rejects.toThrow(
      "toMatchLedger: duplicates: write 'allowed', or leave it out",
    );
  });

  it('takes the result of a play or a cluster, and nothing else', () => {
    const other = (): void => {
      expect({ summary: {} }).toHaveHeld();
    };
    expect(textOf(other)).toBe('toHaveHeld takes the result of a run, or a cluster');
  });
});
