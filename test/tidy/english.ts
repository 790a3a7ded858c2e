/** Phrases that make a reader stop. Name the thing first, then use a verb of the field. */
import ts from 'typescript';
import { parse, visit, type SourceFile } from './source.js';

/** A part of a file. */
type Passage = readonly [text: string, offset: number];
type Habit = readonly [phrase: RegExp, instead: string];

const HABITS: readonly Habit[] = [
  [
    /(?<=\/\*\*\s+(?:\* )?|\/\/ |[.:] )(?:What|Who)(?= [\w`])(?![^.]*\?)/g,
    'begin with a noun, such as "the result"',
  ],
  [/\b(?:whoever|somebody)\b/gi, 'name it, such as "the leader" or "the caller"'],
  [/\b(?:is|are|was|were|be) (?:not )?(?:told|said)\b(?! apart)/gi, 'write "reported"'],
  [/\b(?:so many|so long)\b(?! that| as)/gi, 'write "N" or "for the given time"'],
  [/(?<!\bthere[\s*/#]+)\b(?:is|are) (?:none|no(?! longer|-))\b/gi, 'write "is not a"'],
  [/\banew\b/gi, 'write "again"'],
  [/\b(?:the|an) own\b/gi, 'write "its own"'],
  [
    /\b(?:meanwhile|be it|whatever it be|of late(?=[.,]))\b/gi,
    'leave it out, or name the interval',
  ],
  [/\bfor good\b/gi, 'write "permanently"'],
  [/\ballowed (?:is|are)\b/gi, 'write "limit"'],
];
/** A title has no capital letter that marks its subject. */
const OF_TITLES: Habit = [/(?<=^.|[:;] |-> )(?:what|who|one that)\b/g, 'begin with a noun'];

/** Checks the whole text. In source files only comments and strings can hold such phrases. */
export function proseFaults(file: SourceFile): string[] {
  return faultsIn(file, [file.text, 0], HABITS);
}

/** Checks the titles of tests and suites. */
export function titleFaults(file: SourceFile): string[] {
  const titles: Passage[] = [];
  visit(parse(file), (node) => {
    if (!ts.isCallExpression(node) || !isTest(node.expression)) return;
    const [title] = node.arguments;
    if (title !== undefined && (ts.isStringLiteralLike(title) || ts.isTemplateExpression(title))) {
      titles.push([title.getText(), title.getStart()]);
    }
  });
  return titles.flatMap((title) => faultsIn(file, title, [...HABITS, OF_TITLES]));
}

/** True for `it`, `test` and `describe`, also with modifiers such as `.each(rows)`. */
function isTest(node: ts.Expression): boolean {
  if (ts.isIdentifier(node)) return ['it', 'test', 'describe'].includes(node.text);
  const isChain = ts.isCallExpression(node) || ts.isPropertyAccessExpression(node);
  return isChain && isTest(node.expression);
}

function faultsIn(file: SourceFile, [text, offset]: Passage, habits: readonly Habit[]): string[] {
  return habits.flatMap(([phrase, instead]) =>
    Array.from(text.matchAll(phrase), (found) => {
      const line = file.text.slice(0, offset + found.index).split('\n').length;
      return `${file.path}:${line}: "${found[0]}": ${instead}`;
    }),
  );
}
