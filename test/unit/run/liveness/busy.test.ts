import { describe, expect, it } from 'vitest';
import { Busy } from '../../../../src/run/liveness/busy.js';

const TEXT = 'no progress';
const EXCUSED = 'inconclusive: machine too busy: main late by 0.4 s';

/** What took from 1,000 to 2,000, and may have taken 600. */
const DELAY = { text: TEXT, fromMs: 1_000, toMs: 2_000, overMs: 400 };

describe('verdict: busy', () => {
  const cases: [string, [who: string, atMs: number, byMs: number][], string][] = [
    ['nothing was late', [], `stalled: ${TEXT}`],
    ['late before it', [['main', 999, 400]], `stalled: ${TEXT}`],
    ['late after it', [['main', 2_401, 400]], `stalled: ${TEXT}`],
    ['late in it, for as long as it took too long', [['main', 1_500, 400]], EXCUSED],
    ['late in it, for less than that', [['main', 1_500, 399]], `stalled: ${TEXT}`],
    ['late into it, most of it before', [['main', 1_100, 400]], `stalled: ${TEXT}`],
    [
      'several, one after the other: together long enough; the latest of them is named',
      [
        ['r1', 1_200, 150],
        ['origin', 1_600, 250],
        ['main', 2_900, 850],
      ],
      'inconclusive: machine too busy: origin late by 0.3 s',
    ],
    [
      'several at once: what overlaps counts once',
      [
        ['r1', 1_400, 300],
        ['r2', 1_400, 300],
      ],
      `stalled: ${TEXT}`,
    ],
  ];

  it.each(cases)('%s', (_, late, told) => {
    const busy = new Busy();
    for (const [who, atMs, byMs] of late) busy.add({ who, atMs, byMs });
    const { verdict, text } = busy.reason(DELAY);
    expect(`${verdict}: ${text}`).toBe(told);
  });
});
