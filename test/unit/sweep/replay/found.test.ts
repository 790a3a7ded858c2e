/** Replays of fixed bugs hold. The JSON files have the format of the first release. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseScenario } from '../../../../src/scenario/parse.js';
import { parseReplay } from '../../../../src/sweep/replay/format-1.js';
import { ofScenario, runReplay } from '../../../../src/sweep/replay/replay.js';
import { drawnPlan } from '../../../../src/sweep/seeds.js';
import { messageFaultId } from '../../../../src/sweep/replay/transcript.js';
import { hasher } from '../../../support/sim/runs.js';

const DIR = 'scenarios/found';
const files = readdirSync(DIR).map((name) => `${DIR}/${name}`);

describe('sim: found', () => {
  it('there are some', () => {
    expect(files.length).toBeGreaterThan(0);
  });

  it.each(files)('%s', async (path) => {
    const text = readFileSync(path, 'utf8');
    const plan = path.endsWith('.json')
      ? drawnPlan(parseReplay(text, path).scenario)
      : parseScenario(text, path, () => '');
    expect([plan.found, plan.name]).toEqual([undefined, expect.not.stringMatching(/^seed /)]);
    const { summary, lines } = await runReplay(ofScenario(plan), hasher);
    expect(summary).toMatchObject({ verdict: 'held', asExpected: true });
    // Its events still happen: a file whose faults miss shows nothing any more.
    const told = new Set(lines.map(({ id }) => id));
    const ids = [
      ...plan.faults.map(({ id }) => id),
      ...(plan.heal?.fates ?? []).map(messageFaultId),
    ];
    expect(ids.filter((id) => !told.has(id))).toEqual([]);
  });
});
