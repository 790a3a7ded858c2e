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
  // The types of the whole project take half a minute to load.
  const parserOptions = {
    projectService: false,
    project: 'test/fixtures/tsconfig.lint.json',
    // In CI the parser would otherwise read the file, and not the text.
    disallowAutomaticSingleRunInference: true,
  };
  const eslint = new ESLint({
    ruleFilter: ({ ruleId }) => ruleId.startsWith('lockstep/'),
    overrideConfig: { languageOptions: { parserOptions } },
  });
  const lines = [...REFUSED, ...ALLOWED];
  const [result] = await eslint.lintText(lines.join('\n'), { filePath: 'src/base/collections.ts' });
  expect(result!.messages.map(({ line }) => lines[line - 1])).toEqual(REFUSED);
});
