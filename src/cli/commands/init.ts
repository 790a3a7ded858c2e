/**
 * `lockstep init`: writes a scenario, a test and a CI workflow to start with. It overwrites no
 * file.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { makeDirectory } from '../../io/directory.js';
import { cannotWrite } from '../../io/output-file.js';
import { packagePath } from '../../io/package.js';
import { commandLine } from '../../io/program.js';
import { table } from '../../base/text.js';
import { PLAIN_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';

interface StartFile {
  /** The name in examples/project. */
  readonly from: string;
  readonly path: string;
  readonly what: string;
}

const FILES: readonly StartFile[] = [
  { from: 'lockstep.yaml', path: 'lockstep.yaml', what: 'a scenario' },
  { from: 'lockstep.test.ts', path: 'lockstep.test.ts', what: 'a test for vitest' },
  { from: 'workflow.yml', path: '.github/workflows/lockstep.yml', what: 'both on GitHub Actions' },
];

export function addInitCommand(program: Command): void {
  const command = program
    .command('init')
    .description('write a scenario, a test and a CI workflow; files that exist stay as they are')
    .action(() => {
      const rows = FILES.map((file) => [written(file) ? 'wrote' : 'kept', file.path, file.what]);
      process.stdout.write(`${[...table(rows), '', ...nextLines()].join('\n')}\n`);
    });
  withHelp(command, [['in the folder of package.json', 'init']], PLAIN_CODES);
}

/** False: the file exists already. Errors: usage. */
function written({ from, path }: StartFile): boolean {
  try {
    makeDirectory(dirname(path));
    writeFileSync(path, readFileSync(packagePath(`examples/project/${from}`)), { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw cannotWrite('init', path, error);
  }
}

function nextLines(): string[] {
  return [
    `play it:   ${commandLine(['run', 'lockstep.yaml'])}`,
    'test it:   npx vitest run lockstep.test.ts',
    'The test and the workflow need lockstep and vitest in package.json.',
  ];
}
