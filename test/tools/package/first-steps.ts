/**
 * Follows the README in an empty project. Then runs the workflow of `init` in a fresh checkout of
 * that project, and in one of a pnpm workspace: `npm run first-steps`.
 *
 * It needs the servers of `scripts/nats-servers.sh`, and downloads none.
 */
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { ruleError } from '../../../src/base/errors.js';
import { BINARY, cacheFolder, DEFAULT_VERSION } from '../../../src/nats/servers/cache.js';
import { runProgram } from '../../support/program.js';
import { manifest } from './manifest.js';
import { pasteReadme } from './readme.js';
import { shortenSearch, UserProject } from './user-project.js';

interface Step {
  readonly run?: string;
  readonly 'working-directory'?: string;
}

interface Job {
  readonly env: Readonly<Record<string, string>>;
  readonly defaults?: { readonly run: Step };
  readonly steps: readonly Step[];
}

const ARCHIVE = `lockstep-${manifest.version}.tgz`;
const PACKAGE = 'packages/shop';
const SERVERS = {
  [DEFAULT_VERSION]: 'LOCKSTEP_NATS_SERVER',
  '2.14.0': 'LOCKSTEP_NATS_SERVER_2_14_0',
  '2.14.1': 'LOCKSTEP_NATS_SERVER_2_14_1',
};
const COMMIT = 'git add -A && git -c user.name=a -c user.email=a@example.com commit -q -m tests';

function main(): number {
  using user = new UserProject();
  const home = dirname(user.dir);
  setUpMachine(home);
  const clone = copyClone(home);
  const project = pasteReadme(user, clone);
  rmSync(clone, { recursive: true });
  const workspace = makeWorkspace(user, join(home, 'workspace'), join(project, ARCHIVE));
  // The README has run the whole search.
  for (const dir of [project, join(workspace, PACKAGE)])
    shortenSearch(join(dir, 'lockstep-service.test.ts'));
  for (const repository of [project, workspace]) runWorkflow(user, repository);
  console.log('the README works, and so does the workflow with npm and in a pnpm workspace');
  return 0;
}

/** Gives the commands their own cache of servers and their own folder for global packages. */
function setUpMachine(home: string): void {
  const { env } = process;
  env['XDG_CACHE_HOME'] = join(home, 'cache');
  for (const [version, variable] of Object.entries(SERVERS)) {
    const binary = env[variable];
    if (!binary) throw ruleError(variable, 'set it as scripts/nats-servers.sh prints it');
    const folder = join(cacheFolder(env)!, version);
    mkdirSync(folder, { recursive: true });
    symlinkSync(resolve(binary), join(folder, BINARY));
  }
  env['LOCKSTEP_NATS_SERVER'] = '';
  env['XDG_DATA_HOME'] = join(home, 'data');
  env['npm_config_prefix'] = join(home, 'global');
  // `npm run` adds lockstep's own tools to the PATH, which a user does not have.
  const path = env['PATH']!.split(delimiter).filter((folder) => !folder.includes('node_modules'));
  env['PATH'] = [join(home, 'global', 'bin'), ...path].join(delimiter);
}

/** A clone after `npm ci`, with the changes that are not committed yet. */
function copyClone(home: string): string {
  const clone = join(home, 'lockstep');
  const filter = (path: string): boolean =>
    !['.git', 'dist', 'node_modules'].includes(basename(path));
  cpSync('.', clone, { recursive: true, filter });
  symlinkSync(resolve('node_modules'), join(clone, 'node_modules'));
  return clone;
}

/** Installs lockstep into one package of a pnpm workspace, and follows the output of `init`. */
function makeWorkspace(user: UserProject, root: string, archive: string): string {
  const dir = join(root, PACKAGE);
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(root, 'pnpm-workspace.yaml'), 'packages: [packages/*]\n');
  writeFileSync(join(root, 'package.json'), '{ "private": true }\n');
  writeFileSync(join(dir, 'package.json'), '{ "name": "shop", "type": "module" }\n');
  cpSync(archive, join(dir, ARCHIVE));
  user.paste('npm install --global pnpm@10', root);
  user.paste(`pnpm add -D ./${ARCHIVE}`, dir);
  const printed = user.paste('pnpm exec lockstep init', dir);
  user.paste(/^add packages: +(.*)$/m.exec(printed)![1]!, dir);
  return root;
}

/** Commits the project, and runs the workflow's commands in a checkout with an empty npm cache. */
function runWorkflow(user: UserProject, repository: string): void {
  const checkout = `${repository}-checkout`;
  writeFileSync(join(repository, '.gitignore'), 'node_modules\n');
  user.paste(`git init -q && ${COMMIT}`, repository);
  user.run(['git', 'clone', '--quiet', repository, checkout]);
  rmSync(repository, { recursive: true });

  const workflows = join(checkout, '.github', 'workflows');
  const text = readFileSync(join(workflows, readdirSync(workflows)[0]!), 'utf8');
  const { env, defaults, steps } = (parse(text) as { jobs: { faults: Job } }).jobs.faults;
  Object.assign(process.env, env, { npm_config_cache: `${checkout}-cache` });
  for (const step of steps) {
    const { run, 'working-directory': folder = '.' } = { ...defaults?.run, ...step };
    // test/e2e/cli/init.test.ts runs all the seeds.
    if (run !== undefined)
      user.paste(run.replace(/--seeds \d+/, '--seeds 2'), join(checkout, folder));
  }
}

await runProgram('first-steps', main);
