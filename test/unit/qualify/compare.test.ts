/** The result of a row when two versions are compared. */
import { expect, it } from 'vitest';
import { resultOf, rowsOf, type Cell, type Row } from '../../../src/qualify/compare.js';
import { planExplicit } from '../../../src/qualify/plan.js';
import { comparisonOf } from '../../../src/qualify/report/compare.js';

const RUNS = 2;

/** @param streams  those that failed, in one run */
function cell(held: number, ...streams: string[]): Cell {
  const finding = { verdict: 'violated', symptom: 'lost', traits: '', text: '' } as const;
  const findings = streams.map((stream) => ({ ...finding, stream }));
  return {
    setup: { binary: '' },
    held,
    failed: Math.min(1, streams.length),
    findings,
    gaps: [],
    report: null,
  };
}

it.each<[Row['cells'], string, string]>([
  [[cell(2), cell(2)], 'holds on both', 'no worse'],
  [[cell(1, 'A'), cell(2)], 'better', 'no worse'],
  [[cell(1, 'A'), cell(1, 'A')], 'fails on both', 'no worse'],
  [[cell(2), cell(1, 'A')], 'worse', 'worse'],
  [[cell(1, 'A'), cell(1, 'A', 'B')], 'worse', 'worse'],
  [[cell(2), cell(1)], 'undecided', 'inconclusive'],
  [[cell(0), cell(1, 'A')], 'undecided', 'inconclusive'],
  [[cell(2)], 'holds', 'no worse'],
  [[cell(1, 'A')], 'fails', 'worse'],
  [[cell(0)], 'undecided', 'inconclusive'],
])('case %#', (cells, ofRow, overall) => {
  expect(resultOf({ cells }, RUNS)).toBe(ofRow);
  const about = { old: '1', new: '2', config: null, runs: RUNS, elapsedMs: 0 };
  expect(comparisonOf([{ name: 'a', cells } as Row], about).result).toBe(overall);
});

it('a new symptom of a stream that failed before is worse', () => {
  const lost = cell(1, 'A');
  const vanished: Cell = { ...lost, findings: [{ ...lost.findings[0]!, symptom: 'vanished' }] };
  expect(resultOf({ cells: [lost, vanished] }, RUNS)).toBe('worse');
});

it("a user's streams also go through the upgrade and the rollback", () => {
  const streams = [{ config: { name: 'A' } }];
  const planOf = () => planExplicit({ version: 1, name: 'a', streams, faults: [] }, false);
  const rows = rowsOf([{ name: 'a', planOf, isUpgraded: true }], { binary: '1', upgradeTo: '2' });
  const ways = rows.map(({ cells }) => cells.map(({ setup }) => [setup.binary, setup.upgradeTo]));
  expect(ways).toEqual([
    [
      ['1', undefined],
      ['2', undefined],
    ],
    [['1', '2']],
    [['2', '1']],
  ]);
  const targets = rows[1]!.planOf(1).faults.map(({ action, target }) => [action.kind, target]);
  expect(targets).toEqual(['r1', 'r2', 'r3'].map((slot) => ['upgrade', { kind: 'slot', slot }]));
});
