/** Draws broken scenario files: packaged scenarios with random edits, random text, random JSON. */
import { readdirSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';

interface Edit {
  /** The position, as a share of the text's length. */
  readonly at: number;
  readonly remove: number;
  readonly insert: string;
}

const BRACKETS = ['[', ']', '{', '}'];
const SYNTAX = [': ', '- ', '\n', '  ', '&a ', '*a', '!!x ', '|', '"', "'", '#', '---\n', '<<: '];
const CONTROLS = ['\t', '\u0000', '\u2028'];
const NUMBERS = ['.nan', '-1', '1e400', '99999999999999999999', '0x', 'null'];
const WORDS = ['leader', 'r9', '1s..0s', 'next:0', '../../a/b', 'nats://u:p@h/S', '__proto__: '];

export function brokenFiles(): fc.Arbitrary<string> {
  const names = readdirSync('scenarios').filter((name) => name.endsWith('.yaml'));
  const valid = fc.constantFrom(...names.map((name) => readFileSync(`scenarios/${name}`, 'utf8')));
  const piece = fc.oneof(
    fc.constantFrom(...BRACKETS, ...SYNTAX, ...CONTROLS, ...NUMBERS, ...WORDS),
    fc.string({ unit: 'binary', maxLength: 12 }),
  );
  const edit = fc.record({
    at: fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }),
    remove: fc.nat(20),
    insert: fc.option(piece, { nil: '' }),
  });
  const edited = fc
    .tuple(valid, fc.array(edit, { minLength: 1, maxLength: 4 }))
    .map(([text, edits]) => edits.reduce(applyEdit, text));
  return fc.oneof(
    { weight: 6, arbitrary: edited },
    { weight: 1, arbitrary: fc.string({ unit: 'binary', maxLength: 300 }) },
    { weight: 1, arbitrary: fc.json({ maxDepth: 4 }) },
  );
}

function applyEdit(text: string, { at, remove, insert }: Edit): string {
  const from = Math.floor(at * text.length);
  return text.slice(0, from) + insert + text.slice(from + remove);
}
