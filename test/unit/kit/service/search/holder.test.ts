import { expect, it } from 'vitest';
import type { ClientProcess } from '../../../../../src/kit/service/proxy/client-process.js';
import type { Holder } from '../../../../../src/kit/service/records.js';
import { mayBeAtWork } from '../../../../../src/kit/service/search/holder.js';

const FAILED = { isOpen: true, lostDependencyMs: 2, silentMs: 3_000 };
const REPORTED = { hasReported: true, silentMs: 9_000 };
const LOST = { isOpen: true, said: 'lost answer' };

it.each([
  ['its connection is open', { isOpen: true, silentMs: 99_000 }, 10, true],
  ['it has given it back after a failed dependency', { ...FAILED, said: 'nak' }, 10, false],
  ['a timer may report progress after a failed dependency', FAILED, 10, true],
  ['no such report has come', { ...FAILED, silentMs: 31_000 }, 10, false],
  ['the trial awaits no such report', { ...FAILED, awaitsReports: false }, 10, false],
  ['its next report may be due', { ...REPORTED, said: 'progress' }, 10, true],
  ['its timer may outlive a nak', { ...FAILED, ...REPORTED, said: 'nak' }, 10, true],
  ['its timer may outlive a lost ack', { ...LOST, ...REPORTED }, 10, true],
  ['its timer has ended with a lost ack', { ...LOST, ...REPORTED, silentMs: 31_000 }, 10, false],
  [
    'it got the message again after that',
    { isOpen: true, lostDependencyMs: 0, silentMs: 3_000 },
    10,
    true,
  ],
  ['it has ended', { isEnded: true }, 10, false],
  ['it has just reported progress', { silentMs: 200 }, 10, true],
  ['it has been silent for much longer than a handler takes', { silentMs: 3_000 }, 10, false],
  ['a handler can take that long', { silentMs: 9_000 }, 4_000, true],
  ['it may be waiting to publish again', { silentMs: 20_000, hasUnanswered: true }, 10, true],
  ['nothing is known of its handlers', { silentMs: 20_000 }, null, true],
])('whether a process may be at work on a message: %s', (_, facts, slowestHandlerMs, isAtWork) => {
  const usual = { isEnded: false, silentMs: 0, hasUnanswered: false, lostDependencyMs: -Infinity };
  const process = { ...usual, ...facts } as ClientProcess;
  const holder = {
    connection: { isOpen: 'isOpen' in facts },
    process,
    sinceMs: 1,
    ...facts,
  } as Holder;
  expect(mayBeAtWork(holder, slowestHandlerMs, !('awaitsReports' in facts))).toBe(isAtWork);
});
