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
