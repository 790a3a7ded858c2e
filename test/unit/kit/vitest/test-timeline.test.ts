/** What the report of a failed test with servers gets from its faults, histories and error. */
import { describe, expect, it } from 'vitest';
import { checkSet } from '../../../../src/kit/history/set.js';
import { suspectNear } from '../../../../src/kit/received/fault-marks.js';
import { FaultLog } from '../../../../src/kit/service/fault-log.js';
import type { TimedEvent } from '../../../../src/run/events.js';
import { Histories, recordHistory } from '../../../../src/kit/vitest/histories.js';
import { Timeline } from '../../../../src/kit/service/timeline.js';

const run = { name: 'a test', driver: 'nats', seed: 1, replay: 'npx vitest run a' };

function violations(events: readonly TimedEvent[]): unknown[] {
  return events.flatMap(({ atMs, body }) =>
    body.kind === 'violation' ? [[Math.round(atMs), body.property, body.text]] : [],
  );
}

/** The clocks of faults and of histories agree to a millisecond. */
function outlastClockError(): void {
  const untilMs = Date.now() + 2;
  while (Date.now() < untilMs);
}

describe('vitest: the timeline of a test', () => {
  it('a wrong state is placed at the fault that its check names, whatever the error says', () => {
    const log = new FaultLog();
    using histories = new Histories(log.zeroMs);
    log.add({ fault: 'kill', on: 'n1' }, undefined, log.zeroMs + 1_000);
    log.add({ fault: 'kill', on: 'shop', detail: ' on n2' }, undefined, log.zeroMs + 2_000);
    const marks = log.marks('ORDERS', [{ seq: 6, atMs: log.zeroMs + 1_500 }]);
    const of = { stream: 'ORDERS', consumer: null };
    log.suspect(of, [suspectNear(marks, { first: 1, last: 1 }, 'an earlier finding')]);
    log.suspect(of, [suspectNear(marks, { first: 7, last: 7 }, 'as if seq 7 was lost')]);
    const line = 'as if seq 7 was lost, after the kill of shop on n2 at 2 s';
    const events = new Timeline(log).events(run, 'the kill of n1 at 1 s', histories);
    expect(violations(events)).toEqual([[2_000, 'state', line]]);
    expect(events.at(-1)!.body).toMatchObject({ kind: 'failure', replay: run.replay });
  });

  it('a wrong answer is placed at the first fault that can explain it', async () => {
    const log = new FaultLog();
    using histories = new Histories(log.zeroMs);
    const history = recordHistory();
    log.add({ fault: 'kill', on: 'n1' }, undefined, log.zeroMs - 1_000);
    await history.call('add', 'orders', 1, () => undefined);
    await history.call('add', 'orders', 2, () => Promise.reject(new Error('late')));
    outlastClockError();
    log.add({ fault: 'kill', on: 'shop' });
    outlastClockError();
    await history.call('read', 'orders', () => []);
    Histories.checked(history, checkSet(history));
    const events = new Timeline(log).events(run, 'failed', histories);
    const kill = events.findLast(({ body }) => body.kind === 'fault')!;
    const text = 'key "orders": 1 is not in this read, but was in the set';
    expect(violations(events)).toEqual([[Math.round(kill.atMs), 'answer', text]]);
    const calls = events.flatMap(({ body }) => (body.kind === 'operation' ? [body] : []));
    expect(calls.map((call) => [call.text, call.tookMs === null, call.isWrong])).toEqual([
      ['add 1', false, false],
      ['add 2: no response (late)', true, false],
      ['read -> []', false, true],
    ]);
  });

  it('tests that run at the same time: no history is shown in the wrong one', async () => {
    using one = new Histories(0);
    using other = new Histories(0);
    await recordHistory().call('read', 'a', () => 1);
    expect([one.events(), other.events()]).toEqual([[], []]);
  });
});
