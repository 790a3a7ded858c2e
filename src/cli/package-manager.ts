/** The packages of a user's project: which ones it has, and the commands of their manager. */
import { existsSync } from 'node:fs';
import { attempt } from '../base/errors.js';
import { objectOf, type Json } from '../base/json.js';
import { textIn } from '../io/directory.js';

export interface PackageManager {
  /** Adds development dependencies. */
  readonly add: string;
  /** Runs a program of an installed package. */
  readonly exec: string;
  /** The steps on GitHub Actions that install the locked packages, after Node is set up. */
  readonly steps: readonly string[];
}

const LOCK_FILES = [
  ['pnpm-lock.yaml', 'pnpm'],
  ['yarn.lock', 'yarn'],
  ['bun.lock', 'bun'],
  ['bun.lockb', 'bun'],
  ['package-lock.json', 'npm'],
] as const;

/** Goes by package.json in the working folder, then the lock file, then what started lockstep. */
export function findPackageManager(): PackageManager {
  const declared = declaredManager();
  const name =
    declared?.split('@')[0] ??
    LOCK_FILES.find(([file]) => existsSync(file))?.[1] ??
    process.env['npm_config_user_agent']?.split('/')[0];
  if (name === 'pnpm') {
    const steps = ['run: corepack enable', 'run: pnpm install --frozen-lockfile'];
    return { add: 'pnpm add -D', exec: 'pnpm exec', steps };
  }
  if (name === 'yarn') {
    const isClassic = declared?.startsWith('yarn@1.') ?? !existsSync('.yarnrc.yml');
    const install = `run: yarn install ${isClassic ? '--frozen-lockfile' : '--immutable'}`;
    return { add: 'yarn add -D', exec: 'yarn run', steps: ['run: corepack enable', install] };
  }
  if (name === 'bun') {
    const steps = ['uses: oven-sh/setup-bun@v2', 'run: bun install --frozen-lockfile'];
    return { add: 'bun add -d', exec: 'bunx', steps };
  }
  return { add: 'npm i -D', exec: 'npx', steps: ['run: npm ci'] };
}

/** Whether package.json in the working folder lists the package. */
export function dependsOn(name: string): boolean {
  const { dependencies, devDependencies } = readManifest();
  return [dependencies, devDependencies].some((listed) => Object.hasOwn(objectOf(listed), name));
}

/** Such as `pnpm@10.4.1`. */
function declaredManager(): string | undefined {
  const declared = readManifest()['packageManager'];
  return typeof declared === 'string' ? declared : undefined;
}

/** Empty if package.json is missing or damaged. */
function readManifest(): Json {
  return objectOf(attempt((): unknown => JSON.parse(textIn('package.json').trim())));
}
