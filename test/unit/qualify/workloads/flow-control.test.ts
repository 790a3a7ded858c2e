import { expect, it } from 'vitest';
import { FlowControl } from '../../../../src/qualify/workloads/flow-control.js';

it.each([
  [[], false],
  [[1], false],
  [[1, 9], false],
  [[1, 2], true],
  [[1, 8, 9], true],
])('requests at %j, with a fault at 5, test it: %s', (timesMs, isTested) => {
  const flow = new FlowControl();
  for (const atMs of timesMs) flow.note(atMs);
  expect(flow.wasTested((fromMs, untilMs) => fromMs <= 5 && untilMs >= 5)).toBe(isTested);
});
