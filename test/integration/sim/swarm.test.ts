import { faultCellOf } from '../../../src/base/coverage-cells.js';
import { parseDuration } from '../../../src/base/units.js';
import type { ClusterEvent } from '../../../src/run/driver.js';
import type { Scenario } from '../../../src/scenario/schema.js';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from 'vitest';
import { drawnPlan, runSeed } from '../../../src/sweep/seeds.js';
import { DRAWN_KINDS } from '../../../src/drivers/sim/swarm/kinds.js';
import { FOCUSES, LEANINGS, type SwarmFocus } from '../../../src/drivers/sim/swarm/focus.js';
import { drawSwarm } from '../../../src/drivers/sim/swarm/swarm.js';
import { encodeEvent, bodyOf } from '../../../src/run/events.js';
import { hasher, healedPlan, playOf } from '../../support/sim/runs.js';

async function linesOf(of: Scenario): Promise<string[]> {
  const lines: string[] = [];
  const onEvent = (event: ClusterEvent): void => {
    const body = bodyOf(event, new Map());
    if (body !== null) lines.push(encodeEvent(event.atMs, body));
  };
  await playOf(drawnPlan(of), { onEvent });
  return lines;
}

describe('sim: swarm: seeds', () => {
  it('seeds hold until every kind of fault has struck', async () => {
    const failed: unknown[] = [];
    const kinds = new Set<string>();
    for (let seed = 1; seed <= 400 && !DRAWN_KINDS.every((kind) => kinds.has(kind)); seed++) {
      const { failure, cells } = await runSeed({ kind: 'drawn' }, seed, hasher);
      if (failure !== null) failed.push({ seed, failure });
      for (const cell of Object.keys(cells)) kinds.add(faultCellOf(cell)?.kind ?? cell);
    }
    expect(failed).toEqual([]);
    expect(DRAWN_KINDS.filter((kind) => !kinds.has(kind))).toEqual([]);
  });

  it('same seed -> same plan, same events, byte for byte', async () => {
    for (const seed of [12, 14]) {
      expect(drawSwarm(seed)).toEqual(drawSwarm(seed));
      const lines = await linesOf(drawSwarm(seed));
      expect(lines.length).toBeGreaterThan(50);
      expect((await linesOf(drawSwarm(seed))).join('\n') === lines.join('\n')).toBe(true);
    }
    expect(drawSwarm(3)).not.toEqual(drawSwarm(4));
  });

  it('a focus -> its kinds of fault alone; none asked -> all of them come up', () => {
    const seeds = Array.from({ length: 60 }, (_, at) => at + 1);
    const strange = FOCUSES.flatMap((focus) => {
      const { chances } = LEANINGS[focus];
      const drawn: string[] = chances === undefined ? DRAWN_KINDS : Object.keys(chances);
      const faults = seeds.flatMap((seed) => drawnPlan(drawSwarm(seed, { focus })).faults);
      return faults.map(({ action }) => action.kind).filter((kind) => !drawn.includes(kind));
    });
    expect(strange).toEqual([]);
    const same = (focus: SwarmFocus) => (seed: number) =>
      isDeepStrictEqual(drawSwarm(seed, { focus }), drawSwarm(seed));
    const counts = FOCUSES.map((focus) => seeds.filter(same(focus)).length);
    expect(counts.filter((count) => count < 3)).toEqual([]);
    expect(seeds.filter((seed) => !FOCUSES.some((focus) => same(focus)(seed)))).toEqual([]);
  });

  it('one fault less -> nothing before it changes', async () => {
    const seed = 17;
    const plan = drawSwarm(seed);
    const faults = plan.faults!;
    const lastMs = parseDuration('at', faults.at(-1)!.at);
    const before = (lines: string[]): string[] =>
      lines.filter((line) => (JSON.parse(line) as { at: number }).at < lastMs);
    const one = before(await linesOf(plan));
    const other = before(await linesOf({ ...plan, faults: faults.slice(0, -1) }));
    expect(one.length).toBeGreaterThan(20);
    expect(other).toEqual(one);
  });
});

describe('sim: swarm: found', () => {
  it('a cluster of one restarts: its first opening is newer than any before the kill', async () => {
    const faults = [100, 250, 400].map((atMs) => {
      return { kill: 'r1', restartAfter: '20ms', at: `${atMs}ms` };
    });
    const openings: string[] = [];
    const report = await playOf(healedPlan({ replicas: 1, faults }), {
      onEvent: (event) => {
        if (event.kind !== 'replica' || event.event.kind !== 'opening') return;
        const { state, opening } = event.event;
        if (state === 'opened') openings.push(`${opening.term} ${opening.generation}`);
      },
    });
    expect(report.failure).toBeNull();
    expect(openings).toEqual(['1 1', '2 1', '3 1', '4 1']);
  });
});

describe('sim: swarm: survivable faults', () => {
  it('all members killed at once come back from their disks with nothing lost', async () => {
    const faults = [{ killAll: 'all' as const, restartAfter: '50ms', at: '300ms' }];
    const report = await playOf(healedPlan({ faults }));
    expect(report.failure).toBeNull();
    expect(report.installed).toEqual({ killAll: 1 });
  });

  it('a core without an outsider that is still heard catches up', async () => {
    const report = await playOf(healedPlan({}, { core: ['r2', 'r3'] }));
    expect(report.failure).toBeNull();
  });

  it('a core without a majority stalls, and is excused', async () => {
    const plan = healedPlan({}, { core: ['r2'], healAfter: '200ms' });
    const { failure, cells } = await playOf(plan);
    expect(failure).toBeNull();
    expect(cells).toEqual({ 'excused: no quorum reachable': 1 });
  });
});
