import { expect, it } from 'vitest';
import { attempt } from '../../../../src/base/errors.js';
import { checkMemory } from '../../../../src/drivers/threads/memory-guard.js';
import { planOf } from '../../../support/threads/runs.js';

/** About 100 MB. */
const STREAM = { messages: 1_000, size: 100_000 };
const RESTART = { kill: 'follower', at: '1ms', restartAfter: '1ms' };
const RESTART_ALL = { killAll: true, at: '1ms', restartAfter: '1ms' };

function withGap(after: number): object {
  return { origin: { synthetic: { ...STREAM, gaps: [{ after, count: 6_250_000 }] } } };
}

it.each([
  ['one restart', 2, { faults: [RESTART] }, false],
  ['more restarts than replicas', 4, { faults: Array.from({ length: 5 }, () => RESTART) }, false],
  ['a restart of all', 4, { beyondQuorum: true, faults: [RESTART_ALL] }, false],
  ['kept journals', 4, {}, true],
  ['kept journals of seven', 8, { replicas: 7 }, true],
  ['kept journals with 100 MB of skips', 7, withGap(1), true],
  ['kept journals with a leading gap', 4, withGap(0), true],
])('%s: needs %i times the memory of the stream', (_, copies, fields, isKept) => {
  const plan = planOf({ origin: { synthetic: STREAM }, ...fields });
  const fits = (bytes: number): boolean => attempt(() => checkMemory(plan, isKept, bytes)) !== null;
  expect([fits(copies * 99e6), fits(copies * 101e6)]).toEqual([false, true]);
});
