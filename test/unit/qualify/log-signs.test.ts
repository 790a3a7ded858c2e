/** The lines are those of nats-server 2.15.2. */
import { expect, it } from 'vitest';
import { knownBugOf } from '../../../src/qualify/known.js';
import { monitoringPanicsIn, withCatchUpRetries } from '../../../src/qualify/log-signs.js';
import type { StreamResult } from '../../../src/qualify/stream-result.js';

const RETRY =
  '[7] 2027/01/03 04:13:37.100213 [WRN] RAFT [fjFyEjc1 - S-R3F-ITbNRqJJ] Expected first catchup entry to be a snapshot and peerstate, will retry\n';
const PANIC =
  '[7] 2027/01/03 04:13:37.100213 [ERR] monitoring: panic serving 127.0.0.1:51312: runtime error: index out of range\ngoroutine 9 [running]:\n';
const BEHIND = 'after 40 s n1 stays at 32 of 420';

it.each([
  ['n1', 10, 'behind', true],
  ['n1', 9, 'behind', false],
  ['n2', 10, 'behind', false],
  ['n1', 10, 'lost', false],
] as const)(
  'if %s retries %i times, a replica that is %s is known: %s',
  (server, count, symptom, isKnown) => {
    const stream = {
      symptoms: [{ symptom, text: BEHIND }],
      reasons: [BEHIND],
    } as unknown as StreamResult;
    const { symptoms, reasons } = withCatchUpRetries(
      stream,
      new Map([[server, RETRY.repeat(count)]]),
    );
    const finding = { ...symptoms[0]!, traits: 'stream, replicated' };
    expect(reasons).toEqual([finding.text]);
    expect(knownBugOf(finding, '2.15.2')).toBe(
      isKnown ? 'A former leader drops its uncommitted entries one at a time' : null,
    );
  },
);

it.each([
  ['n2', true],
  ['n3', false],
])(
  '%s retries, and the load stalls while n3 is away: the warning is named: %s',
  (server, isNamed) => {
    const text = 'for 1 min 10 s while n3 was away it took no message of its load';
    const symptom = { symptom: 'unavailable', text, parts: ['pauses of its load in an outage'] };
    const stream = { symptoms: [symptom], reasons: [text] } as unknown as StreamResult;
    const { reasons } = withCatchUpRetries(stream, new Map([[server, RETRY.repeat(10)]]));
    expect(reasons[0]!.includes(`the log of ${server} repeats`)).toBe(isNamed);
  },
);

it.each([
  ['M', 10, 'The followers of a mirror miss what its leader skips'],
  ['M', 1, null],
  ['OTHER_M', 10, null],
])('a stuck mirror M beside a mismatch of %s, %i times, looks like %s', (name, count, title) => {
  const line = `[7] 2027/01/08 17:02:07.994174 [ERR] Error applying stream entries to 'LOCKSTEP > ${name}': last sequence mismatch\n`;
  const symptom = { symptom: 'stuck', consumer: null, text: 'it stays at 356 of 358' };
  const stream = { name: 'M', symptoms: [symptom], reasons: [] } as unknown as StreamResult;
  const { symptoms } = withCatchUpRetries(stream, new Map([['n2', line.repeat(count)]]));
  expect(knownBugOf({ ...symptoms[0]!, traits: 'mirror, replicated' }, '2.15.2')).toBe(title);
});

it('a panic of the monitoring port is named once for its server', () => {
  const logs = new Map(Object.entries({ n1: RETRY, n2: PANIC.repeat(3) }));
  expect(monitoringPanicsIn(logs).map(({ text }) => text)).toEqual([
    'n2 panicked on a request to its monitoring port: runtime error: index out of range',
  ]);
});
