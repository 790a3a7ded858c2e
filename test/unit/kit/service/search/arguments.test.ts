import { expect, it } from 'vitest';
import { checkPoint } from '../../../../../src/kit/service/search/arguments.js';

const POINT = { fault: 'sigterm', at: 'idle', hold: 2, amidMessages: true } as const;

it.each([{ fault: 'randomKill' }, { hold: undefined }, { amidMessages: 'yes' }])(
  'amidMessages is refused with %o',
  (change) => {
    expect(() => checkPoint(POINT)).not.toThrow();
    expect(() => checkPoint({ ...POINT, ...change } as never)).toThrow('amidMessages');
  },
);

it.each([
  ['sameInstance', { fault: 'randomKill', alone: true }, { fault: 'randomKill' }],
  ['sameInstance', { fault: 'killBeforeAck', alone: true }, { fault: 'killAfterAck', alone: true }],
  ['othersAlone', { fault: 'sigterm' }, { fault: 'loseAck' }],
  ['together', { fault: 'partition' }, { fault: 'partition', alone: true }],
  ['dueAtStart', { fault: 'randomKill' }, { fault: 'killAfterAck' }],
  ['orderly', { fault: 'loseDependencyResponse' }, { fault: 'dependencyOutage' }],
  ['idleClose', { fault: 'dependencyOutage', at: 'idle' }, { fault: 'dependencyOutage' }],
  ['staysOpen', { fault: 'losePublishAck' }, { fault: 'losePublish' }],
  ['staysOpen', { fault: 'loseAck' }, { fault: 'loseReply' }],
] as const)('%s fits %o, and not %o', (flag, fitting, other) => {
  expect(() => checkPoint({ ...fitting, [flag]: true })).not.toThrow();
  expect(() => checkPoint({ ...other, [flag]: true })).toThrow(flag);
});

it.each([{ fault: 'randomKill' }, { at: 'work' }, { quiet: 'long' }])(
  'quiet is refused with %o',
  (change) => {
    const point = { fault: 'sigterm', at: 'idle', quiet: '1s' } as const;
    expect(() => checkPoint(point)).not.toThrow();
    expect(() => checkPoint({ ...point, ...change } as never)).toThrow('quiet');
  },
);

it.each([{ fault: 'loseDependencyResponse' }, { exchange: undefined }, { begins: 'later' }])(
  'begins is refused with %o',
  (change) => {
    const point = { fault: 'dependencyOutage', exchange: 1, begins: 'afterResponse' } as const;
    expect(() => checkPoint({ ...point, idleClose: true })).not.toThrow();
    expect(() => checkPoint({ ...point, ...change } as never)).toThrow('begins');
  },
);

it.each([
  { fault: 'loseDependencyRequest' },
  { hangsFor: 'long' },
  { hangsFor: undefined, pastAnswer: true },
  { hangsFor: undefined, allHang: true },
  { hangsFor: undefined, resetFirst: true },
  { hangsFor: undefined, confirmations: 1 },
])('hangsFor is refused with %o', (change) => {
  const point = { fault: 'killBeforeDependencyRequest', hangsFor: '1s' } as const;
  expect(() => checkPoint(point)).not.toThrow();
  expect(() => checkPoint({ ...point, ...change } as never)).toThrow('hangsFor');
});

it.each([
  [{ fault: 'killAfterAck', hold: 2, amidNewer: 1 }, 'amidNewer needs'],
  [{ fault: 'killBeforeAck', amidNewer: 1 }, 'amidNewer needs'],
  [{ fault: 'randomKill', hold: 2, amidNewer: 0 }, 'arm: amidNewer'],
  [{ fault: 'killAfterPublish', refusedFirst: true }, 'refusedFirst needs'],
  [{ fault: 'killBeforePublish', refusedFirst: true, dueAtStart: true }, 'refusedFirst needs'],
  [{ fault: 'killBeforePublish', refusedFor: '2s' }, 'refusedFor needs'],
  [{ fault: 'killBeforePublish', refusedFirst: true, refusedFor: 'long' }, 'arm: refusedFor'],
  [{ fault: 'killBeforePublish', refusedFirst: true, response: 'dropped' }, 'arm: response'],
  [{ hangsFor: '1s', laterRequests: 'pass' }, 'laterRequests needs resetFirst'],
  [{ hangsFor: '1s', resetFirst: true, laterRequests: 'fail' }, 'arm: laterRequests'],
  [{ hangsFor: '1s', confirmations: 0 }, 'arm: confirmations'],
])('%o is refused', (fields, text) => {
  expect(() => checkPoint({ fault: 'killBeforeDependencyRequest', ...fields } as never)).toThrow(
    text,
  );
});
