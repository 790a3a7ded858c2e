/** The packaged scenarios of nats-server pull request 8152: each reaches its situation. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { PlayResult } from '../../../src/run/play.js';
import { parseScenario } from '../../../src/scenario/parse.js';
import type { Plan } from '../../../src/scenario/types.js';
import { playOnSim } from '../../support/sim/runs.js';
import { playPlanUntilFallen } from '../../support/threads/runs.js';

function planOf(name: string, edit = (text: string) => text): Plan {
  return parseScenario(edit(readFileSync(`scenarios/${name}.yaml`, 'utf8')), name, () => '');
}

function eventsOf({ timeline }: PlayResult): string[] {
  return timeline.moments.map(({ text }) => text);
}

describe.each([
  ['sim', playOnSim],
  ['threads', playPlanUntilFallen],
] as const)('%s', (_, play) => {
  it('a refused skip is ignored -> violated, and the first reason names the skip', async () => {
    const { summary, reasons } = await play(planOf('a1-a-ignored-refused-skip'));
    expect(summary).toMatchObject({
      verdict: 'violated',
      skip: { sequences: 10, batches: 1, refused: 1 },
    });
    expect(reasons[0]?.text).toContain('6..15');
  });

  it('a refused skip is rolled back -> held', async () => {
    const fixed = (text: string): string => text.replace('onRefusedSkip: ignore', '');
    const { summary } = await play(planOf('a1-a-ignored-refused-skip', fixed));
    expect(summary).toMatchObject({ verdict: 'held', skip: { refused: 1 } });
  });

  it('the mirror is removed between two batches -> held, and the next consumer ends the skip', async () => {
    const result = await play(planOf('a1-e-mirror-removed'));
    expect(result.summary.verdict).toBe('held');
    expect(eventsOf(result)).toContain('closed its consumer: the mirror was removed');
    const { skips = [] } = result.timeline;
    expect(skips[0]).toMatchObject({ first: 21, last: 10_020, batches: 1 });
    expect(skips.at(-1)).toMatchObject({ last: 25_020, refused: null });
  });

  it('a mismatch on a stored sequence -> the cursor moves to the store, and a retry follows', async () => {
    const result = await play(planOf('a1-d-seen-sequence-retried'));
    expect(result.summary.verdict).toBe('held');
    const [, stored, moved] =
      /refused messages (\d+) .*: mismatch\ncursor moved from \d+ to (\d+)/.exec(
        eventsOf(result).join('\n'),
      )!;
    expect(moved).toBe(stored);
    expect(result.timeline.mismatches).toEqual(result.timeline.moments.slice(-3));
    expect(eventsOf(result).at(-1)).toMatch(/^new consumer in .*: sequence mismatch$/);
  });

  it('a mismatch without a retry -> only the health check ends the pause', async () => {
    const result = await play(planOf('a1-d-seen-sequence-waits'));
    expect(result.summary).toMatchObject({ messages: { ok: 301 }, mirror: { rollbacks: 0 } });
    expect(result.summary.stallMs).toBeGreaterThan(1_900);
    expect(result.summary.faults[0]?.caughtUpMs).toBeGreaterThan(1_900);
    expect(result.violations).toEqual([]);
    expect(eventsOf(result).slice(-2)).toEqual([
      expect.stringMatching(/^refused messages .*: mismatch$/),
      expect.stringMatching(/^new consumer in .*: the consumer went silent$/),
    ]);
  });
});

describe('sim', () => {
  it('the scenario without a retry is stalled, and passes without its one line', async () => {
    const { summary, violations } = await playOnSim(planOf('a1-d-seen-sequence-waits'));
    expect([summary.verdict, violations]).toEqual(['stalled', []]);
    const fixed = (text: string): string => text.replace('onMismatch: wait', '');
    const after = await playOnSim(planOf('a1-d-seen-sequence-waits', fixed));
    expect(after.summary.verdict).toBe('held');
  });

  it('storeAhead after the last delivery -> uncovered', async () => {
    const late = (text: string): string => text.replace('applied: 100', 'applied: 301');
    const { summary } = await playOnSim(planOf('a1-d-seen-sequence-retried', late));
    expect(summary.verdict).toBe('uncovered');
  });

  it('removeMirror on a leader without a consumer -> uncovered', async () => {
    const early = (text: string): string => text.replace('skipped: 10000', 'role: leader');
    const { summary } = await playOnSim(planOf('a1-e-mirror-removed', early));
    expect(summary.verdict).toBe('uncovered');
  });
});

it('onRefusedSkip: ignore with a rate -> refused', () => {
  const byChance = (text: string): string => text.replace('    when:', '    rate: 0.5\n    when:');
  expect(() => planOf('a1-a-ignored-refused-skip', byChance)).toThrow(/onRefusedSkip/);
});
