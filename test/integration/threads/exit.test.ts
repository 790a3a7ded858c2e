/** A replica's thread that ends, and no fault did it. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { ClusterEvent } from '../../../src/run/driver.js';
import { play, type PlayResult } from '../../../src/run/play.js';
import { ControlledWorker, crashText } from '../../../src/drivers/threads/control.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { endingOf } from '../../../src/drivers/threads/replica-handle.js';
import { loadHasher } from '../../../src/base/hasher.js';
import { planOf } from '../../support/threads/runs.js';

/** Ends the thread of r3 from outside when its time comes. */
async function playedWithout(isTime: (event: ClusterEvent) => boolean): Promise<PlayResult> {
  const call = vi.spyOn(ControlledWorker.prototype, 'call');
  onTestFinished(() => call.mockRestore());
  return play(planOf({ origin: { synthetic: { messages: 2_000, rate: 4_000 } } }), {
    driver: threadsDriver,
    hasher: await loadHasher(),
    replay: '',
    onEvent: (event) => {
      if (!isTime(event)) return;
      const workers = call.mock.contexts as readonly ControlledWorker<object>[];
      void workers.find(({ name }) => name === 'r3')!.terminate();
    },
  });
}

it.each<[string, (event: ClusterEvent) => boolean]>([
  ['in the middle', (event) => event.kind === 'firstDelivery'],
  [
    'as everything is mirrored: the run is not over before it is told',
    (event) => event.kind === 'progress' && event.slot === 'r3' && event.last === 2_001,
  ],
])('the run is not held by the others: %s', async (_, isTime) => {
  const { summary, reasons } = await playedWithout(isTime);
  expect([summary.verdict, reasons[0]]).toEqual([
    'harness',
    { verdict: 'harness', text: 'r3 crashed without an injected fault: ended with code 1' },
  ]);
});

it("a crash is one line: the error with Node's code, and the place that threw it", () => {
  const stack = 'Error [ERR_X]: no\n    at inner (a.js:1:2)\n    at outer (a.js:3:4)';
  expect(crashText(Object.assign(new Error('no'), { stack }))).toBe(
    'Error [ERR_X]: no, at inner (a.js:1:2)',
  );
});

it('a thread that throws has crashed, although a fault was to end it', () => {
  const endingAtWrite = { by: 'faults[0]', reason: 'a write failed', restartMs: null };
  const ending = { by: 'faults[1]', reason: 'out of memory', restartMs: null };
  const error = 'TypeError: log is null';
  expect(endingOf({ ending: null, endingAtWrite }, null)).toBe(endingAtWrite);
  expect(endingOf({ ending: null, endingAtWrite }, error)).toBeNull();
  expect(endingOf({ ending, endingAtWrite }, 'Error: ERR_WORKER_OUT_OF_MEMORY')).toBe(ending);
});
