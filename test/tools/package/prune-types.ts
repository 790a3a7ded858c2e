/** Before packing: removes the declaration files that no entry point of the package refers to. */
import { readdirSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import ts from 'typescript';
import { manifest } from './manifest.js';

const entries = Object.values(manifest.exports).flatMap((entry) => entry['types'] ?? []);
const program = ts.createProgram(entries, { module: ts.ModuleKind.NodeNext, types: [] });
const used = new Set(program.getSourceFiles().map(({ fileName }) => resolve(fileName)));

for (const name of readdirSync('dist', { recursive: true, encoding: 'utf8' })) {
  const file = resolve('dist', name);
  if (name.endsWith('.d.ts') && !used.has(file)) rmSync(file);
}
// Without its record of the last build, the next one writes every file again.
rmSync('dist/.tsbuildinfo');
