import { expect, it } from 'vitest';
import { streamsRunJunit } from '../../../src/qualify/report/run.js';

it('the reasons of the whole run are one test case, with the gravest verdict', () => {
  const reasons = [
    { verdict: 'inconclusive', text: 'n1 was silent' },
    { verdict: 'violated', text: 'n2 panicked' },
  ];
  const lists = { streams: [], faults: [], notTested: [] };
  const summary = {
    ...lists,
    name: 'x',
    version: '2.15.2',
    upgradeTo: null,
    elapsedMs: 1,
    reasons,
  };
  const report = streamsRunJunit(summary as never, 'replay');
  expect(report.match(/<testcase [^>]*name="the run"/g)).toHaveLength(1);
  expect(report).toContain('type="violated"');
  expect(report).toContain('message="n1 was silent; n2 panicked"');
});
