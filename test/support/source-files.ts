/** Source text as the rules see it: files, their syntax trees, what they import. */
import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';

export interface SourceFile {
  /** Path from the root, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

export interface Import {
  /** The specifier as written. */
  readonly from: string;
  /** True when nothing of the import is left at run time. */
  readonly typeOnly: boolean;
  /** True for `import()`, which loads the module only when it is called. */
  readonly onDemand: boolean;
}

const trees = new WeakMap<SourceFile, ts.SourceFile>();
const imported = new WeakMap<SourceFile, readonly Import[]>();

/** Every .ts file below the roots; a root that does not exist has none. */
export function load(...roots: readonly string[]): SourceFile[] {
  const present = readdirSync('.');
  return roots
    .filter((root) => present.includes(root))
    .flatMap((root) =>
      readdirSync(root, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.ts'))
        .map((name) => `${root}/${name.replaceAll('\\', '/')}`)
        .map((path) => ({ path, text: readFileSync(path, 'utf8') })),
    );
}

/** The syntax tree of a file, with parents; parsed once. */
export function parse(file: SourceFile): ts.SourceFile {
  let tree = trees.get(file);
  if (tree === undefined) {
    tree = ts.createSourceFile(file.path, file.text, ts.ScriptTarget.Latest, true);
    trees.set(file, tree);
  }
  return tree;
}

export function visit(node: ts.Node, each: (node: ts.Node) => void): void {
  each(node);
  ts.forEachChild(node, (child) => {
    visit(child, each);
  });
}

/** Imports, re-exports, import() calls and import types, in the order of the text; read once. */
export function importsOf(file: SourceFile): readonly Import[] {
  const known = imported.get(file);
  if (known !== undefined) return known;
  const imports: Import[] = [];
  visit(parse(file), (node) => {
    const from = specifierOf(node);
    if (from === null) return;
    imports.push({ from, typeOnly: isTypeOnly(node), onDemand: ts.isCallExpression(node) });
  });
  imported.set(file, imports);
  return imports;
}

function specifierOf(node: ts.Node): string | null {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) {
    return textOf(node.moduleSpecifier);
  }
  if (ts.isImportTypeNode(node)) {
    return ts.isLiteralTypeNode(node.argument) ? textOf(node.argument.literal) : null;
  }
  if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
    return textOf(node.arguments[0]);
  }
  return null;
}

function textOf(node: ts.Node | undefined): string | null {
  return node !== undefined && ts.isStringLiteralLike(node) ? node.text : null;
}

/** `import { type A }` is not: under verbatimModuleSyntax the module is still loaded. */
function isTypeOnly(node: ts.Node): boolean {
  if (ts.isImportTypeNode(node)) return true;
  if (ts.isExportDeclaration(node)) return node.isTypeOnly;
  return (
    ts.isImportDeclaration(node) && node.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword
  );
}

/** The source file that a relative specifier means: `./log.js` in src/raft -> `src/core/raft/log.ts`. */
export function resolve(path: string, from: string): string {
  const parts = path.split('/').slice(0, -1);
  for (const part of from.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '.') parts.push(part);
  }
  return parts.join('/').replace(/\.js$/, '.ts');
}
