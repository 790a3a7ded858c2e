/** The trials that a kill after an error or a hang calls for. */
import { expect, it } from 'vitest';
import { hungUntilTheKill } from '../../../../../src/kit/service/search/effects/hang.js';
import { refusedUntilTheKill } from '../../../../../src/kit/service/search/effects/refused-kill.js';

const REPEAT = { pastAnswer: true, confirmations: 1, hold: 0 };
const LATER = [{ laterRequests: 'pass' }, { laterRequests: 'reset' }];
const REPLIED = { wasCutShort: true, endedAfterMs: 5 };
const SILENT = { wasCutShort: false, endedAfterMs: null };

it.each<[string, string, object, object, object[]]>([
  ['a reply', 'request', {}, REPLIED, [REPEAT]],
  ['a silence', 'request', {}, SILENT, [REPEAT]],
  ['a retry that hangs', 'request', {}, { ...SILENT, heldLater: true }, LATER],
  ['a reply at a deadline', 'request', {}, { ...REPLIED, heldLater: true }, [...LATER, REPEAT]],
  ['a reply after retries', 'request', LATER[1]!, { ...REPLIED, heldLater: true }, [REPEAT]],
  ['a repeat that hangs', 'request', REPEAT, { ...REPLIED, heldLater: true }, LATER],
  [
    'a repeat that fails',
    'request',
    { ...REPEAT, ...LATER[1] },
    { ...SILENT, heldLater: true },
    [],
  ],
  ['an ack', 'delivery', {}, REPLIED, []],
])('after a reset: %s', (_, kind, fields, seen, further) => {
  const on = {
    point: { fault: 'killBeforeDependencyRequest', hangsFor: '1s', resetFirst: true, ...fields },
    step: { kind },
    exchange: { dependency: 'db', lost: 'request', bytes: 1 },
  };
  const hang = { hungMs: 1_000, confirmed: [], heldLater: false, ...seen };
  expect(hungUntilTheKill(hang as never, on as never).further).toEqual(further);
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
    step: { subject: 'in.order.1' },
    exchange: { dependency: 'db', lost: 'request', bytes: 1 },
  };
  const confirmed = ['in.ping', 'in.order.2'].map((subject) => ({ afterMs: 10, subject }));
  const { further } = hungUntilTheKill({ hungMs: 5_000, confirmed } as never, on as never);
  expect(further?.map(({ confirmations }) => confirmations)).toEqual([1, 2]);
});
