/** What the command line loads before it knows which command is called: every start pays for it. */
import { expect, it } from 'vitest';
import { folderOf, importsOf, load, resolve } from '../../support/source-files.js';

const PACKAGES = ['commander', 'fastest-levenshtein'];
const FOLDERS = ['cli', 'base', 'files', 'kit', 'report', 'scenario', 'sim', 'verdict'];

it('the command line loads the parts of a command when that command runs', () => {
  const files = new Map(load('src').map((file) => [file.path, file]));
  const loaded = new Set<string>();
  const packages = new Set<string>();
  const follow = (path: string): void => {
    if (loaded.has(path)) return;
    loaded.add(path);
    for (const { from, typeOnly, onDemand } of importsOf(files.get(path)!)) {
      if (typeOnly || onDemand) continue;
      if (from.startsWith('.')) follow(resolve(path, from));
      else if (!from.startsWith('node:')) packages.add(from);
    }
  };
  follow('src/cli/main.ts');
  expect([...packages].sort()).toEqual(PACKAGES);
  const others = [...loaded].filter((path) => !FOLDERS.includes(folderOf(path)));
  expect(others).toEqual([]);
  // Of the simulator only the names of a flag's values.
  expect([...loaded].filter((path) => folderOf(path) === 'sim')).toEqual([
    'src/drivers/sim/swarm/focus.ts',
  ]);
});
