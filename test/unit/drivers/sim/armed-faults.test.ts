/** Armed faults of healed runs: a cell is met only once they struck something. */
import { describe, expect, it } from 'vitest';
import { faultCellOf } from '../../../../src/base/coverage-cells.js';
import type { FaultText } from '../../../../src/scenario/schema.js';
import { healedPlan, playOf } from '../../../support/sim/runs.js';

/** Of 100 messages a second the last one comes at 1 s; the run lasts until 2 s. */
async function cellsOf(kind: string, fault: FaultText, at: string): Promise<string[]> {
  const origin = { synthetic: { messages: 100, size: 32, rate: 100 } };
  const plan = healedPlan({ origin, faults: [{ ...fault, at }] }, { healAfter: '2s' });
  const { failure, cells, installed } = await playOf(plan);
  expect([failure, installed]).toEqual([null, { [kind]: 1 }]);
  return Object.keys(cells).flatMap((cell) => faultCellOf(cell)?.kind ?? []);
}

describe('sim: armed faults', () => {
  it.each<[string, FaultText]>([
    ['loseDeliveries', { loseDeliveries: 'origin' }],
    ['repeatDeliveries', { repeatDeliveries: 'origin' }],
    ['spoilDelivery', { spoilDelivery: 'cut' }],
    ['stallOrigin', { stallOrigin: 'origin', for: '50ms' }],
    ['slowDisk', { slowDisk: 'r2', by: '1ms', for: '50ms' }],
    ['diskFull', { diskFull: 'r2', for: '50ms' }],
    ['failWrites', { failWrites: 'r2', restartAfter: '50ms' }],
    ['tornTail', { tornTail: 'r2', restartAfter: '50ms' }],
    ['link', { link: 'isolate:leader', latency: '1ms', for: '50ms', between: 'origin' }],
  ])('%s: strikes while there is traffic, not after it', async (kind, fault) => {
    expect(await cellsOf(kind, fault, '500ms')).toEqual([kind]);
    if (kind !== 'link') expect(await cellsOf(kind, fault, '1800ms')).toEqual([]);
  });
});
