import { expect, it } from 'vitest';
import { renderStreamsRun } from '../../../src/qualify/report/run.js';

const OPTIONS = { color: false, details: false, quiet: false, logs: '', report: null, replay: '' };

it.each([
  ['ORDER', 'ORDER, an origin that the scenario does not list; did you mean ORDERS?\n'],
  ['PRICES', 'PRICES, an origin that the scenario does not list\n'],
])('names the origin %s that it has added', (origin, line) => {
  const lists = { symptoms: [], reasons: [], servers: [], consumers: [], workloads: [] };
  const summary = {
    name: 'x',
    verdict: 'held',
    version: '2.15.2',
    upgradeTo: null,
    config: null,
    elapsedMs: 1,
    reasons: [],
    faults: [],
    notTested: [],
    unhealthy: {},
    addedOrigins: [origin],
    streams: ['ORDERS', origin].map((name) => ({ name, verdict: 'held', ...lists })),
  };
  expect(renderStreamsRun(summary as never, OPTIONS)).toContain(line);
});
