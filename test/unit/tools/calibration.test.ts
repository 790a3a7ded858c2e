import { describe, expect, it } from 'vitest';
import {
  bandOf,
  calibrationRows,
  readCalibration,
  type Calibration,
  type Runs,
} from '../../tools/conformance/calibration.js';

function runs(leader: readonly (number | null)[]): Runs {
  const none = { resumed: [], stopped: [], caughtUp: [] };
  return { date: '2026-01-01', versions: {}, load: [0, 0], times: { leader, ...none } };
}

function rowsOf(kill: Calibration['faults']['kill']): string[][] {
  return calibrationRows({ method: '', faults: { kill } as Calibration['faults'] });
}

describe('calibration', () => {
  it('the band has 90 % of the values, in any order', () => {
    const values = Array.from({ length: 101 }, (_, at) => (at * 37) % 101);
    expect(bandOf(values)).toEqual([5, 95]);
    expect(bandOf([7])).toEqual([7, 7]);
  });

  it('trusted where the median of the servers lies within the band', () => {
    const timed = runs([4_000, 5_000, 6_000]);
    expect(rowsOf({ timed, nats: runs([1, null, 5_500, 9_000]), threads: runs([210.4]) })).toEqual([
      ['kill: election', '5.5 s', '4 s to 6 s', 'yes', '', '210 ms'],
    ]);
    expect(rowsOf({ timed, nats: runs([6_001]) })[0]![3]).toBe('**no**');
  });

  it('no line without measurements of both', () => {
    expect(rowsOf({ timed: runs([1]) })).toEqual([]);
    expect(rowsOf({ timed: runs([null]), nats: runs([1]) })).toEqual([]);
  });

  it('stored results: 20 step-downs and 10 kills of servers, each time within its band', () => {
    const { faults } = readCalibration();
    expect(faults['step-down'].nats?.times.leader.length).toBeGreaterThanOrEqual(20);
    expect(faults.kill.nats?.times.leader.length).toBeGreaterThanOrEqual(10);
    const struck = { 'step-down': faults['step-down'], kill: faults.kill };
    const rows = calibrationRows({ method: '', faults: struck as Calibration['faults'] });
    expect(rows.map(([name, , , trusted]) => [name, trusted])).toEqual(
      ['step-down', 'kill'].flatMap((fault) =>
        ['election', 'first message', 'stall', 'catch-up'].map((time) => [
          `${fault}: ${time}`,
          'yes',
        ]),
      ),
    );
  });
});
