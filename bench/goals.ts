/** The goals for three replicas on two idle cores, and how a result stands against them. */
import { isRate } from '../src/bench/statistics.js';
import { short, spreadText, valueText } from '../src/bench/text.js';
import type { BenchResult, Figure } from '../src/bench/types.js';
import type { DriverName } from '../src/scenario/types.js';

export const RESULT_FILE = 'results/bench.json';

export interface GoalsResult extends BenchResult {
  readonly processor: string;
  /** The load average of the minute before the start. */
  readonly load: number;
  /** The version of nats-server. */
  readonly server: string;
}

type Baseline = readonly [label: string, figure: string, on?: DriverName];

type Goal = readonly [
  title: string,
  figure: string,
  /** The least rate or the longest time: in the figure's unit, or in times the first baseline. */
  limit: number | { readonly times: number },
  ...baselines: [Baseline, ...Baseline[]],
];

const BARE = 'bare threads';

const GOALS: readonly Goal[] = [
  [
    'mirror 1 million messages',
    'mirror',
    { times: 30 },
    ['nats-server', 'mirror', 'nats'],
    ['with memory storage', 'mirror in memory', 'nats'],
  ],
  ['mirror 4 million', 'in memory', 5e6, [BARE, 'in memory, bare']],
  ['2 million in deliveries of ten', 'in tens', 1.5e6, [BARE, 'in tens, bare']],
  [
    '2 million with `sync: always`',
    'on disk',
    1.5e6,
    [BARE, 'on disk, bare'],
    ['mimics', 'on disk, mimic'],
  ],
  [
    'one commit in the leader, p50',
    'commit',
    45,
    [BARE, 'commit, bare'],
    ['mimics', 'commit, mimic'],
    ['no ports', 'commit, no ports'],
  ],
  [
    'one commit from the main thread, p50',
    'commit, from main',
    150,
    [BARE, 'commit, bare, from main'],
  ],
  [
    'one commit with `sync: always`, p50',
    'synced commit',
    { times: 3.5 },
    ['one fdatasync', 'fdatasync'],
    [BARE, 'synced commit, bare'],
    ['mimics', 'synced commit, mimic'],
  ],
  ['step-down to first message, p99 of 200', 'step-down p99', 20, ['its election', 'election p99']],
  ['gap of 1 million as entries', 'entries', 100, ['bare threads that clone', 'entries, bare']],
  [
    'gap of 1 million as a range, cold',
    'range',
    5,
    ['1 trillion', 'large range'],
    ['no gap', 'no gap'],
  ],
  ['the same in a cluster at work', 'warm range', 5, ['1 trillion', 'warm large range']],
  ['recover 10 million messages', 'recovery', 5_000, ['reading the files', 'recovery, bare']],
  [
    '`npm start` after its build',
    'main job',
    3_000,
    ['its paced load', 'main job, load'],
    ['a run of one message', 'one message'],
  ],
];

export const GOAL_COLUMNS = ['work', 'median', 'all runs', 'goal', 'reached', 'in the same run'];

export function figureOf(
  figures: readonly Figure[],
  name: string,
  on: DriverName = 'threads',
): Figure | undefined {
  return figures.find((each) => each.name === name && each.on === on);
}

export function figureText(figure: Figure | undefined): string {
  return figure === undefined ? 'not measured' : valueText(figure.median, figure.unit);
}

export function goalRows(figures: readonly Figure[]): string[][] {
  return GOALS.map(([title, name, limit, ...baselines]) => {
    const figure = figureOf(figures, name);
    const others = baselines.map(([, ...which]) => figureOf(figures, ...which));
    if (figure === undefined || others[0] === undefined)
      return [title, 'not measured', '', '', '', ''];
    const isPlain = typeof limit === 'number';
    const value = isPlain ? figure.median : figure.median / others[0].median;
    const bound = isPlain ? limit : limit.times;
    const isReached = isRate(figure.unit) ? value >= bound : value <= bound;
    return [
      title,
      isPlain ? figureText(figure) : `${figureText(figure)}, ${short(value)} x`,
      spreadText(figure),
      `${isRate(figure.unit) ? '≥' : '≤'} ${valueText(bound, isPlain ? figure.unit : 'x')}`,
      isReached ? 'yes' : 'no',
      baselines.map(([label], at) => `${label} ${figureText(others[at])}`).join(', '),
    ];
  });
}
