/**
 * `lockstep init`: writes a scenario, a service, their tests and a CI workflow to start with. It
 * overwrites no file.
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
import { dependsOn, findPackageManager, type PackageManager } from '../package-manager.js';
import { withHelp } from './help.js';

interface StartFile {
  readonly path: string;
  readonly what: string;
  readonly text: string;
}

/** Later versions of the client need Node 22. */
const PACKAGES = [
  { name: 'vitest', version: '' },
  { name: '@nats-io/transport-node', version: '@3.3' },
  { name: '@nats-io/jetstream', version: '@3.3' },
];

export function addInitCommand(program: Command): void {
  const command = program
    .command('init')
    .summary('write sample tests and a CI workflow')
    .description('write a scenario, a service, their tests and a CI workflow; overwrites nothing')
    .action(() => {
      const manager = findPackageManager();
      const rows = startFiles(manager).map((file) => [writeNew(file), file.path, file.what]);
      process.stdout.write(`${[...table(rows), '', ...nextLines(manager)].join('\n')}\n`);
    });
  withHelp(command, [['in the folder of package.json', 'init']], PLAIN_CODES);
}

function startFiles(manager: PackageManager): StartFile[] {
  const copy = (path: string, what: string): StartFile => ({ path, what, text: template(path) });
  return [
    copy('lockstep.yaml', 'a scenario'),
    copy('lockstep.test.ts', 'its test for vitest'),
    {
      path: '.github/workflows/lockstep.yml',
      what: 'all tests on GitHub Actions',
      text: workflowFor(manager),
    },
    copy('lockstep-service.mjs', 'a small service, to replace with yours'),
    copy('lockstep-service.test.ts', 'its test under faults, on real servers'),
    { path: '.lockstep/.gitignore', what: 'keeps reports out of git', text: '*\n!/.gitignore\n' },
  ];
}

function template(name: string): string {
  return readFileSync(packagePath(`examples/project/${name}`), 'utf8');
}

/** The template is the workflow for npm. */
function workflowFor({ steps, exec }: PackageManager): string {
  return template('workflow.yml')
    .replace(/^( +- )run: npm ci$/m, steps.map((step) => `$1${step}`).join('\n'))
    .replaceAll('run: npx ', `run: ${exec} `);
}

/** Errors: usage. */
function writeNew({ path, text }: StartFile): 'wrote' | 'kept' {
  try {
    makeDirectory(dirname(path));
    writeFileSync(path, text, { flag: 'wx' });
    return 'wrote';
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return 'kept';
    throw cannotWrite('init', path, error);
  }
}

function nextLines({ add, exec }: PackageManager): string[] {
  const missing = PACKAGES.flatMap(({ name, version }) => (dependsOn(name) ? [] : name + version));
  return [
    `run it:        ${commandLine(['run', 'lockstep.yaml'])}`,
    ...(missing.length === 0 ? [] : [`add packages:  ${add} ${missing.join(' ')}`]),
    `get a server:  ${commandLine(['nats', 'install'])}`,
    `test it:       ${exec} vitest run lockstep.test.ts lockstep-service.test.ts`,
    ...(dependsOn('lockstep')
      ? []
      : ['The tests and the workflow also need lockstep in package.json.']),
  ];
}
