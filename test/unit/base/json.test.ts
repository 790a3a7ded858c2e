import { expect, it } from 'vitest';
import { merged } from '../../../src/base/json.js';

it('fields of flags join a mapping, and never hide a value of the wrong type', () => {
  const values = [undefined, { a: 1 }, [{ a: 1 }], 'a'];
  expect(values.map((value) => merged(value, { b: 2 }))).toEqual([
    { b: 2 },
    { a: 1, b: 2 },
    [{ a: 1 }],
    'a',
  ]);
});
