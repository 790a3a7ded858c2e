import { expect, it } from 'vitest';
import type { FaultPoint } from '../../../../../src/kit/service/search/fault-point.js';
import { labelAmong } from '../../../../../src/kit/service/search/point-text.js';

it('a label has the hold only if two points differ in nothing else', () => {
  const points: FaultPoint[] = [
    { fault: 'killBeforeAck', nth: 3, hold: 0 },
    { fault: 'killBeforeAck', nth: 3, hold: 8 },
    { fault: 'killAfterAck', nth: 3, hold: 8 },
  ];
  expect(points.map((point) => labelAmong(point, points))).toEqual([
    'killBeforeAck (ack 3, hold 0)',
    'killBeforeAck (ack 3, hold 8)',
    'killAfterAck (ack 3)',
  ]);
});
