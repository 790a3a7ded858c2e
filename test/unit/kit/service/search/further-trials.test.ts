/** The trials that a kill after an error or a hang calls for. */
import { expect, it } from 'vitest';
import { hungUntilTheKill } from '../../../../../src/kit/service/search/effects/after-hang.js';
import { refusedUntilTheKill } from '../../../../../src/kit/service/search/effects/refused-kill.js';

const WHOLE = { pastAnswer: true, hold: 0 };
const REPEAT = { ...WHOLE, confirmations: 1 };
const [PASS, RESET] = [{ laterRequests: 'pass' }, { laterRequests: 'reset' }];
const ERRORS = { ...WHOLE, ...RESET, hangsFor: '5500ms' };
const ALL_HANG = { ...WHOLE, allHang: true };
const REPLIED = { wasCutShort: true, endedAfterMs: 5 };
const SILENT = { wasCutShort: false, endedAfterMs: null };
const CONFIRMED = { confirmed: [{ afterMs: 10, subject: 'in' }] };

/** @param later  the kinds of step that its message has after the kill */
function furtherAt(kind: string, fields: object, seen: object, later: string[] = []): unknown {
  const step = { kind, subject: 'in', label: 'a' };
  const on = {
    point: { fault: 'killBeforeDependencyRequest', hangsFor: '5500ms', ...fields },
    options: {},
    step,
    exchange: { dependency: 'db', lost: 'request', bytes: 1 },
    parts: { traffic: { steps: [step, ...later.map((each) => ({ ...step, kind: each }))] } },
  };
  const hang = { hungMs: 5_600, confirmed: [], heldLater: false, endedAtStep: 1, ...seen };
  return hungUntilTheKill(hang as never, on as never).further;
}

const confirmedAt = (...places: number[]): object[] =>
  places.map((confirmations) => ({ confirmations, pastAnswer: true }));
const NINE = { confirmed: Array.from({ length: 9 }, () => CONFIRMED.confirmed[0]) };

it.each<[string, string, object, object, object[]]>([
  ['a reply', 'request', {}, REPLIED, [REPEAT, ERRORS]],
  ['a silence', 'request', {}, SILENT, [REPEAT, ERRORS]],
  ['a retry that hangs', 'request', {}, { ...SILENT, heldLater: true }, [PASS, ERRORS]],
  ['a reply at a deadline', 'request', {}, { ...REPLIED, heldLater: true }, [PASS, REPEAT, ERRORS]],
  ['a reply after a good retry', 'request', PASS, REPLIED, [REPEAT]],
  ['a repeat that hangs', 'request', REPEAT, { ...REPLIED, heldLater: true }, [PASS, RESET]],
  ['a repeat that fails', 'request', { ...REPEAT, ...RESET }, { ...SILENT, heldLater: true }, []],
  ['an ack', 'delivery', {}, REPLIED, [ERRORS]],
  ['a nak, and nothing else', 'delivery', {}, { endedAfterMs: 5 }, [ERRORS]],
  ['a relay', 'delivery', { hangsFor: '1s' }, SILENT, [ERRORS]],
  ['naks', 'delivery', ERRORS, { endedAfterMs: 5, heldLater: true }, []],
  [
    'an ack after retries',
    'delivery',
    ERRORS,
    { isAnswered: true, heldLater: true },
    [{ pastAnswer: false }],
  ],
  ['the kill at such a reply', 'request', { ...ERRORS, pastAnswer: false }, REPLIED, [REPEAT]],
  ['an ack of a later message', 'delivery', ERRORS, CONFIRMED, confirmedAt(1)],
  ['replies to later requests', 'request', ERRORS, NINE, confirmedAt(1, 2, 3, 8)],
])('after a reset: %s', (_, kind, fields, seen, further) => {
  expect(furtherAt(kind, { resetFirst: true, ...fields }, seen)).toEqual(further);
});

it.each<[number, string[], object[]]>([
  [1, [], []],
  [1, ['reply'], []],
  [1, ['request', 'reply'], [{ confirmations: 2 }]],
  [2, ['request', 'reply'], [{ confirmations: 3 }]],
  [3, ['request', 'reply'], []],
])('the reply to repeat %i is followed by %j', (confirmations, later, further) => {
  const point = { ...REPEAT, ...PASS, resetFirst: true, confirmations };
  const confirmed = Array.from({ length: confirmations }, () => CONFIRMED.confirmed[0]);
  expect(furtherAt('request', point, { ...REPLIED, confirmed }, later)).toEqual(further);
});

const LATE = { isAnswered: true, heldLater: true, endedAfterMs: 4_000 };

it.each<[string, object, object, object[]]>([
  ['it waits', {}, SILENT, []],
  ['its next message is held back', {}, { ...SILENT, wasShielded: true }, [ALL_HANG]],
  ['a relay asks again', {}, { ...SILENT, askedAgain: true }, [ALL_HANG]],
  ['it does so in the short one', { hangsFor: '1s' }, { ...SILENT, askedAgain: true }, []],
  ['it answers after its retries', ALL_HANG, LATE, [{ pastAnswer: false }]],
  ['it answers at once', ALL_HANG, { ...LATE, endedAfterMs: 5 }, []],
  ['it naks', ALL_HANG, { ...LATE, isAnswered: false }, []],
  [
    'the kill meets that answer',
    { ...ALL_HANG, pastAnswer: false },
    { ...LATE, wasCutShort: true },
    [],
  ],
])('after a hang: %s', (_, fields, seen, further) => {
  expect(furtherAt('delivery', fields, seen)).toEqual(further);
});

it.each<[number, boolean, object, object[] | undefined]>([
  [0, false, {}, []],
  [2, false, {}, [{ confirmations: 1 }, { confirmations: 2 }]],
  [4, false, {}, [1, 2, 3, 4].map((confirmations) => ({ confirmations }))],
  [9, false, {}, [1, 2, 3, 8].map((confirmations) => ({ confirmations }))],
  [0, true, {}, [{ response: 'electionEnds' }]],
  [0, true, { response: 'electionEnds' }, []],
  [1, true, { confirmations: 1 }, undefined],
])(
  'after a refusal with %i confirmations, that met others: %s, at %j',
  (confirmed, metOthers, point, further) => {
    const seen = { refused: 1, confirmed, metOthers };
    const on = { point, service: { group: 'shop' } };
    expect(refusedUntilTheKill(seen as never, on as never).further).toEqual(further);
  },
);

it('a confirmation on a subject with another id is of the same kind', () => {
  const on = {
    point: { fault: 'killBeforeDependencyRequest', hangsFor: '5s', pastAnswer: true },
    options: {},
    step: { subject: 'in.order.1' },
    parts: { traffic: { kindNames: new Set() } },
    exchange: { dependency: 'db', lost: 'request', bytes: 1 },
  };
  const confirmed = ['in.ping', 'in.order.2'].map((subject) => ({ afterMs: 10, subject }));
  const { further } = hungUntilTheKill({ hungMs: 5_000, confirmed } as never, on as never);
  expect(further?.map(({ confirmations }) => confirmations)).toEqual([1, 2]);
});
