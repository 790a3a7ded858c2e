import { expect, it } from 'vitest';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { failureLines } from '../../../../../src/kit/service/search/failure-lines.js';

const nats = { parts: { traffic: new Traffic() }, armed: null };
const failure = { error: new Error('no'), timeline: { summary: () => [] }, nats };

it.each([
  ['failed', 3, 3, true, /pin it: here$/],
  ['failed', 3, 0, false, /here\nthat point is a race/],
  ['failed', 3, 1, true, /here\nthat point is a race/],
  ['failed', 3, 0, true, /here\nit failed only beside other trials.*nats\.index/],
  ['undecided', 0, 0, false, /here\nit was not repeated, and may be a race/],
])(
  'a trial that %s, and %i repeats of which %i failed; beside others: %s',
  (outcome, repeats, failedAgain, wasBesideOthers, end) => {
    const run = { trial: { outcome, reached: true }, failure } as never;
    const found = { point: { fault: 'sigterm' }, pin: 'here', repeats, failedAgain } as const;
    expect(failureLines(run, found, wasBesideOthers).join('\n')).toMatch(end);
  },
);
