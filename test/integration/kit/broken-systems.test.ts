/** Guards the suite of broken systems, which test/support/broken-systems.ts describes. */
import ts from 'typescript';
import { expect, it } from 'vitest';
import { newProgram } from '../../../src/cli/program.js';
import * as lockstep from '../../../src/index.js';
import {
  importsOf,
  load,
  parse,
  resolve,
  visit,
  type SourceFile,
} from '../../support/source-files.js';

/** Commands that give no verdict on a system. Every other command needs cases. */
const WITHOUT_VERDICT = [
  'bench',
  'check',
  'completion',
  'completion-server',
  'init',
  'nats',
  'report',
  'scenarios',
  'schema',
  'worker',
];
/** A public method is a wait if it takes one of these options, or options that extend them. */
const WAIT_OPTIONS = ['Within', 'WaitOptions'];
/** These take a time limit, but they act on the system and do not check it. */
const ACTIONS = ['start', 'restart', 'publish', 'service'];
const ENTRY_POINTS = ['src/index.ts', 'src/kit/vitest/index.ts', 'src/kit/fast-check/index.ts'];

const kit = load('src').filter(({ path }) => path.startsWith('src/kit/'));
const suite = load('test').filter(({ path }) => path.endsWith('.broken.test.ts'));

function nodesOf<T extends ts.Node>(
  files: readonly SourceFile[],
  is: (node: ts.Node) => node is T,
): T[] {
  const nodes: T[] = [];
  for (const file of files)
    visit(parse(file), (node) => {
      if (is(node)) nodes.push(node);
    });
  return nodes;
}

function firstArgumentsOf(callee: string, files: readonly SourceFile[]): ts.Expression[] {
  return nodesOf(files, ts.isCallExpression)
    .filter(({ expression }) => expression.getText() === callee)
    .map((call) => call.arguments[0]!);
}

function matchers(): string[] {
  return firstArgumentsOf('expect.extend', kit).flatMap((matchersByName) =>
    (matchersByName as ts.ObjectLiteralExpression).properties.map(({ name }) => name!.getText()),
  );
}

function waits(): string[] {
  const extended = nodesOf(kit, ts.isInterfaceDeclaration)
    .filter(({ heritageClauses }) =>
      heritageClauses?.[0]?.types.some((type) => WAIT_OPTIONS.includes(type.getText())),
    )
    .map(({ name }) => name.text);
  const options = new RegExp(`\\b(${[...WAIT_OPTIONS, ...extended].join('|')})\\b`);
  return nodesOf(kit, ts.isClassDeclaration).flatMap((owner) =>
    owner.members
      .filter(ts.isMethodDeclaration)
      .filter(({ name }) => ts.isIdentifier(name) && !ACTIONS.includes(name.text))
      .filter(
        (method) => !ts.getJSDocTags(method).some(({ tagName }) => tagName.text === 'internal'),
      )
      .filter(({ parameters }) =>
        parameters.some(({ type }) => options.test(type?.getText() ?? '')),
      )
      .map(({ name }) => `${owner.name!.text}.${name.getText()}`),
  );
}

function checkers(): string[] {
  return Object.keys(lockstep).filter((name) => name.startsWith('check'));
}

function commands(): string[] {
  const names = newProgram().commands.map((command) => command.name());
  return names.filter((name) => !WITHOUT_VERDICT.includes(name)).map((name) => `lockstep ${name}`);
}

it.each([
  ['matcher', matchers, 'toMatchFold'],
  ['wait', waits, 'Consumer.drained'],
  ['checker', checkers, 'checkRegister'],
  ['command with a verdict', commands, 'lockstep verify'],
])('each %s has cases in the suite of broken systems', (_, find, example) => {
  const covered = firstArgumentsOf('brokenSystems', suite)
    .flatMap((names) => (ts.isArrayLiteralExpression(names) ? [...names.elements] : [names]))
    .filter(ts.isStringLiteral)
    .map(({ text }) => text);
  const required = find();
  expect(required).toContain(example);
  expect(required.filter((name) => !covered.includes(name))).toEqual([]);
});

it('the cases import only the public interface', () => {
  const internal = suite.flatMap((file) =>
    importsOf(file)
      .filter(({ from, typeOnly }) => from.startsWith('.') && !typeOnly)
      .map(({ from }) => resolve(file.path, from))
      .filter((path) => /^(dist\/)?src\//.test(path) && !ENTRY_POINTS.includes(path))
      .map((path) => `${file.path} imports ${path}`),
  );
  expect(internal).toEqual([]);
});
