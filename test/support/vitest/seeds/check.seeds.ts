import { afterAll } from 'vitest';
import { expect, test } from '../../../../src/kit/vitest/index.js';

const checked: number[] = [];

test.scenario('scenarios/e5-origin-recreated.yaml', {
  on: ['sim'],
  check: ({ summary }) => void checked.push(summary.seed),
});

afterAll(() => {
  expect(checked).toEqual([1, 2]);
});
