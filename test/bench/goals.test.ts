import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { goalRows } from '../../bench/goals.js';
import type { Figure, Unit } from '../../src/bench/types.js';

function figure(name: string, median: number, unit: Unit, on: Figure['on'] = 'threads'): Figure {
  return { name, median, unit, on, what: '', samples: [median] };
}

it('a rate must reach its goal, a time must not exceed it, and nothing unmeasured passes', () => {
  const rows = goalRows([
    ...[figure('mirror', 2.9e6, 'msgs/s'), figure('mirror', 1e5, 'msgs/s', 'nats')],
    ...[figure('range', 5, 'ms'), figure('large range', 5.1, 'ms'), figure('no gap', 4, 'ms')],
  ]).map(([, ...cells]) => cells);
  expect(rows.filter(([, , reached]) => reached !== '')).toEqual([
    ['2.9M msgs/s, 29 x', '≥ 30 x', 'no', 'nats-server 100k msgs/s'],
    ['5 ms', '≤ 5 ms', 'yes', 'no gap 4 ms'],
    ['5.1 ms', '≤ 5 ms', 'no', 'no gap 4 ms'],
  ]);
});

it('the measurements with threads of their own come to an end', { tags: 'slow' }, async () => {
  const words = ['dist/bench/main.js', '--quick', 'tens', 'recovery'];
  const { stdout } = await promisify(execFile)(process.execPath, words);
  const names = stdout
    .trim()
    .split('\n')
    .map((line) => line.split(/ {2,}/)[0]);
  expect(names).toEqual(['in tens', 'in tens, bare', 'recovery', 'recovery, bare']);
});
