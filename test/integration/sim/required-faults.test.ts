/** Faults that cannot, or do not, happen while a run goes on: it is never held. */
import { describe, expect, it } from 'vitest';
import { planOf, playOnSim } from '../../support/sim/runs.js';

const LOAD = { synthetic: { messages: 2_000, size: 32, rate: 4_000 } };

describe('sim: demanded faults', () => {
  it.each<[string, object, string]>([
    [
      'a transfer that is abandoned',
      {
        origin: { synthetic: { messages: 5_000, size: 32, rate: 5_000 } },
        seed: 3,
        faults: [
          { freeze: 'r2', at: '10ms', for: '700ms' },
          { id: 'f', stepDown: 'r1', to: 'r2', at: '15ms' },
        ],
      },
      'stepDown (f) was uncovered: r1 abandoned its transfer to r2.1 and remained the leader',
    ],
    [
      'a step-down to the one that leads',
      { faults: [{ id: 'f', stepDown: 'leader', to: 'r1', at: '100ms' }] },
      'stepDown (f) was skipped: r1 leads already',
    ],
    [
      'the same, in the turn that reaches a state',
      { faults: [{ id: 'f', stepDown: 'leader', to: 'r1', when: { applied: 100 } }] },
      'stepDown (f) was skipped: r1 leads already',
    ],
    [
      'a time after the load',
      {
        origin: { synthetic: { messages: 1_000 } },
        faults: [{ id: 'f', kill: 'leader', at: '3s' }],
      },
      'kill (f) was uncovered: the run ended before the fault was due, after ',
    ],
    [
      'a slot that never leads',
      { faults: [{ id: 'f', stepDown: 'r3', at: '100ms' }] },
      'stepDown (f) was uncovered: its target did not exist when its time came; last seen r1 leading',
    ],
    [
      'a refusal to open that nobody asks for',
      { faults: [{ id: 'f', refuseOpening: true, at: '100ms' }] },
      'refuseOpening (f) was uncovered: armed, but no traffic matched',
    ],
    [
      'a silence of an origin that has nothing more to give',
      { faults: [{ id: 'f', stallOrigin: true, when: { applied: 2_001 } }] },
      'stallOrigin (f) was uncovered: armed, but no traffic matched',
    ],
    [
      'a slow disk that nothing is written to',
      { faults: [{ id: 'f', slowDisk: 'r2', when: { applied: 2_001 } }] },
      'slowDisk (f) was uncovered: armed, but no traffic matched',
    ],
    [
      'a chance that spares every message of its link',
      { faults: [{ id: 'f', link: 'isolate:r2', duplicate: 1e-6, at: '100ms', for: '10ms' }] },
      'link (f) was uncovered: armed, but no traffic matched',
    ],
  ])('%s', async (_, scenario, text) => {
    const { summary, reasons } = await playOnSim(planOf({ origin: LOAD, ...scenario }));
    expect([summary.verdict, reasons.length]).toEqual(['uncovered', 1]);
    expect(reasons[0]!.text.startsWith(text)).toBe(true);
    expect(summary.elapsedMs).toBeLessThan(2_000);
  });

  it.each([
    { stallOrigin: true },
    { diskFull: 'r2' },
    { slowDisk: 'r2' },
    { link: 'isolate:r2', latency: '1ms' },
  ])('%j: happened if it struck traffic, not if it came between two messages', async (kind) => {
    const origin = { synthetic: { messages: 10, size: 32, rate: 20 } };
    const verdicts = ['2ms', '60ms'].map(async (lasts) => {
      const faults = [{ ...kind, at: '120ms', for: lasts }];
      return (await playOnSim(planOf({ origin, faults }))).summary.verdict;
    });
    expect(await Promise.all(verdicts)).toEqual(['uncovered', 'held']);
  });
});
