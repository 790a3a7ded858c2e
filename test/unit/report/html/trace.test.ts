import { expect, it } from 'vitest';
import { Trace } from '../../../../src/report/html/trace.js';

it('a long trace keeps the message in question, its surroundings and the leaders', () => {
  const trace = new Trace();
  trace.add(0, { kind: 'leader', slot: 'n1', stream: 'JOBS' });
  for (let at = 1; at < 5_000; at++) {
    trace.add(at, at === 2_000 ? { kind: 'frame', isSuspect: true } : { kind: 'log' });
  }
  const rows = trace.rows();
  expect(rows.length).toBeLessThan(100);
  expect(rows.map(({ atMs }) => atMs)).toEqual(
    expect.arrayContaining([0, 1_999, 2_000, 2_001, 4_999]),
  );
  expect(rows.reduce((sum, { omitted }) => sum + omitted + 1, 0)).toBe(5_000);
});

it('a run without a service has no trace', () => {
  const trace = new Trace();
  trace.add(0, { kind: 'fault', fault: 'kill', slot: 'r1' });
  expect(trace.rows()).toEqual([]);
});
