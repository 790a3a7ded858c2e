/** Every link between the pages of the manual leads to a file and a heading, also in the package. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const PAGES = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  ...readdirSync('docs')
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
  'examples/README.md',
  'examples/docker-compose/README.md',
  'scenarios/README.md',
];

/** As code hosts name headings: words in lower case with hyphens. */
function anchorsOf(page: string): string[] {
  const headings = readFileSync(page, 'utf8').match(/^#+ .+$/gm) ?? [];
  return headings.map((heading) => {
    const text = heading.replace(/^#+ /, '').toLowerCase();
    return text.replaceAll(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');
  });
}

const { files } = JSON.parse(readFileSync('package.json', 'utf8')) as { files: string[] };

/** npm packs the first three files in any case. A later entry of `files` overrides an earlier one. */
function isShipped(path: string): boolean {
  const entry = ['README.md', 'LICENSE', 'package.json', ...files].findLast((each) =>
    `${path}/`.startsWith(`${each.replace(/^!/, '')}/`),
  );
  return entry?.startsWith('!') === false;
}

function isBroken(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#');
  const target = path === '' ? page : join(dirname(page), path);
  if (!existsSync(target) || (isShipped(page) && !isShipped(target))) return true;
  return anchor !== undefined && !anchorsOf(target).includes(anchor);
}

it.each(PAGES)('%s: its links lead somewhere', (page) => {
  const text = readFileSync(page, 'utf8').replaceAll(/```.*?```/gs, '');
  const links = [...text.matchAll(/\]\(([^)\s]+)\)/g)].map(([, link]) => link!);
  const inside = links.filter((link) => !/^[a-z]+:/.test(link));
  expect(inside.filter((link) => isBroken(page, link))).toEqual([]);
});

it('the index of the examples links to each of them', () => {
  const index = readFileSync('examples/README.md', 'utf8');
  const missing = readdirSync('examples').filter((name) => !index.includes(`](${name}`));
  expect(missing).toEqual(['README.md']);
});
