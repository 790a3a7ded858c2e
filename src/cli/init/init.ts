/**
 * `lockstep init`: writes a scenario, a service, their tests and a CI workflow to start with. It
 * overwrites no file.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { printed, table } from '../../base/text.js';
import { makeDirectory, textIn } from '../../io/directory.js';
import { cannotWrite } from '../../io/output-file.js';
import { packagePath } from '../../io/package.js';
import { commandLine } from '../../io/program.js';
import { findServer } from '../../nats/servers/binary.js';
import { warn } from '../warn.js';
import { findPackageManager, type PackageManager } from './package-manager.js';
import {
  findDependency,
  findProject,
  findVitestConfig,
  whyNotInstallable,
  type Project,
} from './project.js';
import { workflowFor, workflowPath } from './workflow.js';

interface StartFile {
  readonly path: string;
  readonly what: string;
  readonly text: string;
}

const VITEST_CONFIG = 'vitest.config.mjs';

/** Later versions need Node 22. */
const PACKAGES = [
  { name: 'vitest', version: '4' },
  { name: '@nats-io/transport-node', version: '3.3' },
  { name: '@nats-io/jetstream', version: '3.3' },
];

/** Errors: usage. */
export function init(): void {
  const project = findProject(process.cwd());
  const manager = findPackageManager(project);
  const rows = startFiles(project, manager).map((file) => [writeNew(file), file.path, file.what]);
  process.stdout.write(printed([...table(rows), '', ...table(nextSteps(project, manager))]));
  const problem = whyNotInstallable(project);
  if (problem !== null) warn(problem);
}

function startFiles(project: Project, manager: PackageManager): StartFile[] {
  const copy = (path: string, what: string): StartFile => ({ path, what, text: template(path) });
  return [
    copy('lockstep.yaml', 'a scenario'),
    copy('lockstep.test.ts', 'its test for vitest'),
    {
      path: workflowPath(project),
      what: 'all tests on GitHub Actions',
      text: workflowFor(template('workflow.yml'), project, manager),
    },
    copy('lockstep-service.mjs', 'a small service, to replace with yours'),
    copy('lockstep-service.test.ts', 'its test under faults, on real servers'),
    ...(findVitestConfig(project) === null
      ? [copy(VITEST_CONFIG, 'runs that test again when the service changes')]
      : []),
    { path: '.lockstep/.gitignore', what: 'keeps reports out of git', text: '*\n!/.gitignore\n' },
  ];
}

function template(name: string): string {
  return readFileSync(packagePath(`examples/project/${name}`), 'utf8');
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

function nextSteps(project: Project, { add, exec }: PackageManager): string[][] {
  const has = (name: string): boolean => findDependency(project, name) !== null;
  const lockstep = has('lockstep') ? `${exec} lockstep` : commandLine([]);
  const missing = PACKAGES.flatMap(({ name, version }) => (has(name) ? [] : `${name}@${version}`));
  return [
    ['run it:', `${lockstep} run lockstep.yaml`],
    ...(missing.length === 0 ? [] : [['add packages:', `${add} ${missing.join(' ')}`]]),
    ...(findServer(process.env) === null ? [['get a server:', `${lockstep} nats install`]] : []),
    ['test it:', `${exec} vitest run lockstep.test.ts lockstep-service.test.ts`],
    ...watchStep(project),
  ];
}

/** The option of the sample configuration in one line, for a project whose own lacks it. */
function watchStep(project: Project): string[][] {
  const config = findVitestConfig(project);
  if (config === null || textIn(config).includes('watchTriggerPatterns')) return [];
  const [option] = /watchTriggerPatterns.*\]/s.exec(template(VITEST_CONFIG))!;
  return [
    ['watch it:', `add this to \`test\` in ${relative(project.dir, config)}`],
    ['', option.replace(/,?\n */g, '')],
  ];
}
