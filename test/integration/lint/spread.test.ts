import { ESLint } from 'eslint';
import { expect, it } from 'vitest';

const REFUSED = [
  '(list: number[]) => Math.max(...list);',
  '(set: Set<number>) => [0].push(1, ...set);',
  '(list: [number, ...number[]]) => new Array(...list);',
];
const ALLOWED = [
  '(pair: [number, number]) => Math.max(...pair);',
  '(...rest: number[]) => () => Math.max(...rest);',
  '(list: number[]) => [...list];',
];

it('the product cannot spread a list of unknown length into a call', async () => {
  const eslint = new ESLint({ ruleFilter: ({ ruleId }) => ruleId.startsWith('lockstep/') });
  const lines = [...REFUSED, ...ALLOWED];
  const [result] = await eslint.lintText(lines.join('\n'), { filePath: 'src/base/collections.ts' });
  expect(result!.messages.map(({ line }) => lines[line - 1])).toEqual(REFUSED);
});
