/** The packaged scenario of nats-server pull request 8152 fails because of one line. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseScenario } from '../../../src/scenario/parse.js';
import type { Plan } from '../../../src/scenario/types.js';
import { FAILING_SCENARIO } from '../../support/packaged.js';
import { playOnSim } from '../../support/sim/runs.js';
import { playPlanUntilFallen } from '../../support/threads/runs.js';

const TEXT = readFileSync(`scenarios/${FAILING_SCENARIO}`, 'utf8');
const planOf = (text: string): Plan => parseScenario(text, FAILING_SCENARIO, () => '');

describe.each([
  ['sim', playOnSim],
  ['threads', playPlanUntilFallen],
] as const)('%s: a refused skip', (_, play) => {
  it('is ignored -> violated, and the first reason names the skip', async () => {
    const { summary, reasons } = await play(planOf(TEXT));
    expect(summary).toMatchObject({ verdict: 'violated', skip: { refused: 1 } });
    expect(reasons[0]?.text).toContain('6..15');
  });

  it('is rolled back -> held', async () => {
    const { summary } = await play(planOf(TEXT.replace('onRefusedSkip: ignore', '')));
    expect(summary).toMatchObject({ verdict: 'held', skip: { refused: 1 } });
  });
});

it('onRefusedSkip: ignore with a rate -> refused', () => {
  expect(() => planOf(TEXT.replace('    when:', '    rate: 0.5\n    when:'))).toThrow(
    /onRefusedSkip/,
  );
});
