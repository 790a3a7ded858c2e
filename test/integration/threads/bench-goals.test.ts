import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { goalRows } from '../../../bench/goals.js';
import type { Figure, Unit } from '../../../src/bench/types.js';

function figure(name: string, median: number, unit: Unit, on: Figure['on'] = 'threads'): Figure {
  return { name, median, unit, on, what: '', samples: [median] };
}

it('a rate must reach its goal, a time must not exceed it, and nothing unmeasured passes', () => {
  const rows = goalRows([
    ...[figure('mirror', 2.9e6, 'msgs/s'), figure('mirror', 1e5, 'msgs/s', 'nats')],
    ...[figure('range', 5.1, 'ms'), figure('large range', 6, 'ms')],
    { ...figure('warm range', 5, 'ms'), samples: [5, 7, 4] },
    figure('warm large range', 4, 'ms'),
  ]).map(([, ...cells]) => cells);
  expect(rows.filter(([, , reached]) => reached !== '')).toEqual([
    [
      '2.9M msgs/s, 29 x',
      '2.9M to 2.9M',
      '≥ 30 x',
      'no',
      'nats-server 100k msgs/s, with memory storage not measured',
    ],
    ['5.1 ms', '5.1 to 5.1', '≤ 5 ms', 'no', '1 trillion 6 ms, no gap not measured'],
    ['5 ms', '4 to 7', '≤ 5 ms', 'yes', '1 trillion 4 ms'],
  ]);
});

it('the measurements with threads of their own come to an end', async () => {
  const words = ['dist/bench/main.js', '--quick', 'commits', 'tens', 'recovery'];
  const { stdout } = await promisify(execFile)(process.execPath, words);
  const names = stdout
    .trim()
    .split('\n')
    .map((line) => line.split(/ {2,}/)[0]);
  const commits = (name: string): string[] =>
    [name, `${name}, bare`, `${name}, mimic`].flatMap((each) => [each, `${each}, from main`]);
  expect(names).toEqual([
    ...commits('commit'),
    'commit, no ports',
    ...commits('synced commit'),
    'fdatasync',
    'in tens',
    'in tens, bare',
    'recovery',
    'recovery, bare',
  ]);
});
