/** How far simulated times may be trusted, from measurements that were kept. */
import { calibrationRows, readCalibration } from '../../tools/conformance/calibration.js';
import type { Table } from './tables.js';

export function calibrationTable(row: (...cells: readonly string[]) => string): Table {
  return {
    page: 'docs/simulator.md',
    name: 'calibration',
    columns: [
      'fault',
      'servers',
      '`--timing nats-2.15`',
      'trust it',
      'simulator',
      'worker threads',
    ],
    rows: calibrationRows(readCalibration()).map((cells) => row(...cells)),
  };
}
