/** Pastes the blocks of the README in order, as a new user would. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { EXIT } from '../../../src/run/types.js';
import type { UserProject } from './user-project.js';

/**
 * Runs each `sh` block, and saves each `ts` block under the last file name before it. Other blocks
 * are output. A command must succeed, unless its comment begins with the verdict that it expects.
 *
 * @returns  the folder in which the last command ran
 */
export function pasteReadme(user: UserProject, clone: string): string {
  const readme = readFileSync(join(clone, 'README.md'), 'utf8');
  let cwd = clone;
  for (const { 1: language, 2: text = '', index } of readme.matchAll(/^```(\w*)\n(.*?)^```/gms)) {
    if (language === 'ts') {
      const names = readme.slice(0, index).match(/(?<=`)[\w.-]+\.ts(?=`)/g) ?? [];
      writeFileSync(join(cwd, names.at(-1)!), text);
    }
    // CI runs these two in steps of their own.
    if (language !== 'sh' || text.startsWith('npm ci && npm start')) continue;
    for (const line of text.trim().split('\n')) {
      const folder = /^cd (\S+)$/.exec(line)?.[1];
      if (folder === undefined) user.paste(line, cwd, expectedCode(line));
      else cwd = resolve(cwd, folder);
    }
  }
  return cwd;
}

function expectedCode(line: string): number {
  const verdict = / # (\w+)/.exec(line)?.[1];
  return Object.entries(EXIT).find(([name]) => name === verdict)?.[1] ?? 0;
}
