/** The commands of the package manager that a user's project has. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LOCK_FILES, manifestIn, type Project } from './project.js';

export interface PackageManager {
  /** Adds development dependencies. */
  readonly add: string;
  /** Runs a program of an installed package. */
  readonly exec: string;
  /** The step on GitHub Actions that provides the manager, after Node is set up. */
  readonly setup: string | null;
  /** Installs the locked packages. */
  readonly install: string;
}

/** The newest major version that runs on every Node that lockstep supports. */
const PNPM_VERSION = '10';

/** Goes by the workspace's package.json, then its lock file, then what started lockstep. */
export function findPackageManager({ dir, workspace }: Project): PackageManager {
  const has = (file: string): boolean => existsSync(join(workspace, file));
  const declared = nameAndVersion(manifestIn(workspace)['packageManager']);
  const running = nameAndVersion(process.env['npm_config_user_agent']);
  const locked = LOCK_FILES.find(([file]) => has(file))?.[1];
  const name = declared?.name ?? locked ?? (has('pnpm-workspace.yaml') ? 'pnpm' : running?.name);
  if (name === 'pnpm') {
    const version = [declared, running].find((each) => each?.name === name)?.version;
    const isRoot = dir === workspace && has('pnpm-workspace.yaml');
    return {
      add: isRoot ? 'pnpm add -D -w' : 'pnpm add -D',
      exec: 'pnpm exec',
      setup: `run: npm install --global pnpm@${version ?? PNPM_VERSION}`,
      install: 'pnpm install --frozen-lockfile',
    };
  }
  if (name === 'yarn') {
    const isClassic = declared?.version?.startsWith('1.') ?? !has('.yarnrc.yml');
    const install = `yarn install ${isClassic ? '--frozen-lockfile' : '--immutable'}`;
    return { add: 'yarn add -D', exec: 'yarn run', setup: 'run: corepack enable', install };
  }
  if (name === 'bun') {
    const install = 'bun install --frozen-lockfile';
    return { add: 'bun add -d', exec: 'bunx', setup: 'uses: oven-sh/setup-bun@v2', install };
  }
  return { add: 'npm i -D', exec: 'npx', setup: null, install: 'npm ci' };
}

/** Reads `pnpm@10.4.1+sha512…` and `pnpm/10.4.1 node/…`. */
function nameAndVersion(text: unknown): { name: string; version: string | undefined } | null {
  const [, name, version] =
    /^(\w+)(?:[@/](\d[\w.-]*))?/.exec(typeof text === 'string' ? text : '') ?? [];
  return name === undefined ? null : { name, version };
}
