import { expect, it } from 'vitest';
import { PublishWindow } from '../../../../src/drivers/nats/publish-window.js';

const BASE_MS = 2;

/** Servers that keep so many messages busy; each more makes all wait. Returns the last sizes. */
function settledOn(capacity: number, most = 4_096): number[] {
  const window = new PublishWindow(BASE_MS, most);
  const sizes: number[] = [];
  let nowMs = 0;
  for (let round = 0; round < 400; round++) {
    const { size } = window;
    const latencyMs = BASE_MS * Math.max(1, size / capacity);
    nowMs += latencyMs;
    for (let at = 0; at < size; at++) window.acknowledged(latencyMs, nowMs);
    sizes.push(size);
  }
  return sizes.slice(-100);
}

it('grows to its limit while servers keep up', () => {
  expect(new Set(settledOn(Infinity))).toEqual(new Set([4_096]));
});

it('backs off when acknowledgements become much slower, and never stops', () => {
  const sizes = settledOn(50);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(50 * 4 + 2);
  expect(Math.min(...sizes)).toBeGreaterThanOrEqual(50);
  expect(Math.min(...settledOn(0.1))).toBe(1);
});
