/** An editor shows a description for every export of the package, and for every option. */
import ts from 'typescript';
import { expect, it } from 'vitest';

const ENTRIES = ['index', 'kit/vitest/index', 'kit/fast-check/index'].map(
  (entry) => `dist/src/${entry}.d.ts`,
);
const program = ts.createProgram(ENTRIES, {
  module: ts.ModuleKind.NodeNext,
  lib: ['lib.es2023.d.ts'],
  types: [],
  strict: true,
});
const checker = program.getTypeChecker();

const isDescribed = (symbol: ts.Symbol): boolean =>
  symbol.getDocumentationComment(checker).length > 0;
const isOurs = ({ declarations = [] }: ts.Symbol): boolean =>
  declarations.some((node) => !program.isSourceFileFromExternalLibrary(node.getSourceFile()));

/** Returns the names that lack a description: that of the export, and those of its options. */
function undescribed(exported: ts.Symbol): string[] {
  const { name, flags } = exported;
  const symbol = flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const options = /(Options|Limits|Fields)$/.test(name)
    ? checker.getDeclaredTypeOfSymbol(symbol).getProperties()
    : [];
  return [symbol, ...options]
    .filter((each) => isOurs(each) && !isDescribed(each))
    .map((each) => (each === symbol ? name : `${name}.${each.name}`));
}

it.each(ENTRIES)('%s describes its exports and their options', (entry) => {
  const module = checker.getSymbolAtLocation(program.getSourceFile(entry)!)!;
  const exports = checker.getExportsOfModule(module);
  expect(exports.length).toBeGreaterThan(0);
  expect(exports.flatMap(undescribed)).toEqual([]);
});
