import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { manifest } from '../../tools/package/manifest.js';

it('each command and export of package.json has a source', () => {
  const sources = [manifest.bin, ...Object.values(manifest.exports)]
    .flatMap((targets) => (typeof targets === 'string' ? targets : Object.values(targets)))
    .map((path) => path.replace('dist/', '').replace(/(\.d\.ts|\.js)$/, '.ts'));
  expect(sources).toContain('src/cli/main.ts');
  expect(sources.filter((path) => !existsSync(path))).toEqual([]);
});

it('CONTRIBUTING.md has a reason for each package that users install', () => {
  const page = readFileSync('CONTRIBUTING.md', 'utf8');
  const names = Object.keys(manifest.dependencies);
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
