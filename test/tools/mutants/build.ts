/**
 * A copy of the build with the edits of one mutant, in a folder of its own under the system's
 * temporary folder. It has the layout of dist/ (src/, workers/), the packages by a link, and for
 * named tests the tests themselves: their imports of ../../src then mean the mutated build.
 */
import {
  copyFileSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LockstepError } from '../../../src/base/errors.js';
import type { Edit } from './types.js';

/** Compiled, this file lies in dist/test/tools/mutants. */
const DIST = fileURLToPath(new URL('../../..', import.meta.url));
const ROOT = join(DIST, '..');

export class MutatedBuild {
  readonly root: string;

  /** Errors: harness, when an edit's text is not in its file exactly once. */
  constructor(edits: readonly Edit[]) {
    this.root = mkdtempSync(join(tmpdir(), 'lockstep-mutant-'));
    try {
      for (const folder of ['src', 'workers']) this.#copy(DIST, folder);
      this.#copy(ROOT, 'package.json');
      symlinkSync(join(ROOT, 'node_modules'), join(this.root, 'node_modules'));
      for (const edit of edits) applyEdit(this.root, edit);
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Adds the tests and what they read. */
  addTests(): void {
    for (const path of ['test', 'scenarios', 'vitest.config.ts', 'README.md']) {
      this.#copy(ROOT, path);
    }
    // vitest.config.ts sends the imports of integration tests to dist.
    symlinkSync(this.root, join(this.root, 'dist'));
    // They would build the sources first: what they are to test is built, and edited.
    replaceFile(join(this.root, 'test', 'support', 'build.ts'), 'export function setup() {}\n');
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true, force: true });
  }

  /** `cpSync` takes half as long again, and there are hundreds of copies. */
  #copy(from: string, path: string): void {
    const [source, target] = [join(from, path), join(this.root, path)];
    if (!statSync(source).isDirectory()) {
      linkOrCopy(source, target);
      return;
    }
    mkdirSync(target);
    for (const name of readdirSync(source)) {
      if (!/\.(?:map|d\.ts)$/.test(name)) this.#copy(from, join(path, name));
    }
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch {
    // The temporary folder may be on another file system.
    copyFileSync(source, target);
  }
}

/** The file may be a hard link, whose original must not change. */
function replaceFile(path: string, text: string): void {
  rmSync(path);
  writeFileSync(path, text);
}

/** Edits the build in `root`. Errors: harness, unless the file has the text exactly once. */
export function applyEdit(root: string, { file, find, replace }: Edit): void {
  const path = join(root, file);
  const text = readFileSync(path, 'utf8');
  const times = text.split(find).length - 1;
  if (times !== 1) {
    const where = `dist/${file} has this text ${times} times, expected once`;
    throw new LockstepError('harness', `${where}: ${find}`);
  }
  replaceFile(
    path,
    text.replace(find, () => replace),
  );
}
