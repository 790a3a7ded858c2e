/** The place of a user's package in its workspace and its repository. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { attempt } from '../../base/errors.js';
import { objectOf, type Json } from '../../base/json.js';
import { textIn } from '../../io/directory.js';

/** Absolute paths. In a simple project all three are the same. */
export interface Project {
  /** The package that gets the tests. */
  readonly dir: string;
  /** The folder of the lock file, where packages are installed. */
  readonly workspace: string;
  /** The top of the repository, or the workspace if there is no repository yet. */
  readonly root: string;
}

export const LOCK_FILES = [
  ['pnpm-lock.yaml', 'pnpm'],
  ['yarn.lock', 'yarn'],
  ['bun.lock', 'bun'],
  ['bun.lockb', 'bun'],
  ['package-lock.json', 'npm'],
] as const;

/** In the order in which vitest looks for them. */
const VITEST_CONFIGS = ['vitest', 'vite'].flatMap((tool) =>
  ['ts', 'mts', 'cts', 'js', 'mjs', 'cjs'].map((ending) => `${tool}.config.${ending}`),
);

export function findProject(dir: string): Project {
  const above = foldersUpFrom(dir);
  const repository = above.find((folder) => existsSync(join(folder, '.git')));
  const inside = repository === undefined ? above : above.slice(0, above.indexOf(repository) + 1);
  const hasOwnLock = LOCK_FILES.some(([file]) => existsSync(join(dir, file)));
  const workspace = hasOwnLock ? dir : (inside.find(isWorkspace) ?? dir);
  return { dir, workspace, root: repository ?? workspace };
}

function foldersUpFrom(dir: string): string[] {
  return dirname(dir) === dir ? [dir] : [dir, ...foldersUpFrom(dirname(dir))];
}

/** The file that configures vitest for the package. A new one beside the tests would hide it. */
export function findVitestConfig({ dir }: Project): string | null {
  const paths = foldersUpFrom(dir).flatMap((folder) =>
    VITEST_CONFIGS.map((name) => join(folder, name)),
  );
  return paths.find((path) => existsSync(path)) ?? null;
}

function isWorkspace(folder: string): boolean {
  return existsSync(join(folder, 'pnpm-workspace.yaml')) || 'workspaces' in manifestIn(folder);
}

/** Empty if package.json is missing or damaged. */
export function manifestIn(folder: string): Json {
  return objectOf(attempt((): unknown => JSON.parse(textIn(join(folder, 'package.json')).trim())));
}

/** How the project or its workspace depends on a package, such as `^4.1.0`. Null: neither does. */
export function findDependency(
  { dir, workspace }: Project,
  name: string,
): { readonly spec: string; readonly folder: string } | null {
  for (const folder of [dir, workspace]) {
    const { dependencies, devDependencies } = manifestIn(folder);
    const spec = objectOf(devDependencies)[name] ?? objectOf(dependencies)[name];
    if (typeof spec === 'string') return { spec, folder };
  }
  return null;
}

/** Why a fresh checkout cannot install lockstep, and what to do. Null: no reason is known. */
export function whyNotInstallable(project: Project): string | null {
  const dependency = findDependency(project, 'lockstep');
  if (dependency === null) return 'the tests and the workflow also need lockstep in package.json';
  const local = /^(?:file:|link:|(?=[./]))(.+)$/.exec(dependency.spec)?.[1];
  if (local === undefined) return null;
  const path = resolve(dependency.folder, local);
  if (isAbsolute(local) || relative(project.root, path).split(sep)[0] === '..') {
    const advice = 'put the archive of `npm pack` into the repository, and install it from there';
    return `the workflow cannot install ${dependency.spec}, which a checkout lacks; ${advice}`;
  }
  const isIgnored =
    spawnSync('git', ['check-ignore', '-q', path], { cwd: project.dir }).status === 0;
  const shown = relative(project.dir, path);
  return isIgnored
    ? `the workflow needs ${shown}, which git ignores; add it with git add -f`
    : null;
}
