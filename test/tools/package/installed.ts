/**
 * Installs lockstep as a user does, from a git URL, a folder or a tarball, beside the given test
 * packages. The command must run, and the examples must compile and pass.
 *
 *   npm run installed -- git
 *   npm run installed -- tarball vitest@5 fast-check@5
 */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LockstepError } from '../../../src/base/errors.js';
import { runProgram } from '../../support/program.js';
import { withVersion } from './manifest.js';
import { shortenSearch, UserProject } from './user-project.js';

/** Each returns the argument for `npm install`. */
const SOURCES = new Map<string, (project: UserProject) => string>([
  ['git', (project) => project.clone()],
  ['folder', () => process.cwd()],
  ['tarball', (project) => project.pack()],
]);
/** The types match the running Node, because vitest 5 refuses the types of Node 20. */
const FOR_SERVICES = [
  ...['nats', '@nats-io/transport-node', '@nats-io/jetstream', 'libsql'].map(withVersion),
  ...['pg', '@types/pg'].map(withVersion),
  `@types/node@${Number.parseInt(process.versions.node)}`,
];

/**
 * Together these load each entry point and start threads and a service. That is all that depends on
 * where lockstep came from. Every example runs beside the given test packages.
 */
const ENTRY_POINTS = ['mid-skip', 'drawn-scenarios', 'refused-skips', 'projector'];

function main([from = '', ...given]: readonly string[]): number {
  const source = from.endsWith('.tgz') ? () => resolve(from) : SOURCES.get(from);
  if (source === undefined) {
    const sources = [...SOURCES.keys(), 'FILE.tgz'].join('|');
    throw new LockstepError('usage', `usage: installed ${sources} [PACKAGE@VERSION]...`);
  }
  const peers = given.length > 0 ? given : ['vitest', 'fast-check'].map(withVersion);
  using project = new UserProject();
  project.install([source(project), ...peers, ...FOR_SERVICES]);
  const version = project.run(['npx', 'lockstep', '--version']).trim();
  project.run(['npx', 'lockstep', 'run', 'tail-gap', '--on', 'sim']);

  cpSync('examples', join(project.dir, 'examples'), { recursive: true });
  const examples = readdirSync('examples')
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => `examples/${name}`);
  // npm links a folder. The types of that folder's fast-check clash with the user's.
  const typed = examples.filter((name) => from !== 'folder' || !name.includes('drawn'));
  project.checkTypes(['--skipLibCheck', '--types', 'node', '--module', 'nodenext', ...typed]);
  // The project `examples` runs the whole search, and the example that needs PostgreSQL.
  shortenSearch(join(project.dir, 'examples', 'checkout.test.ts'));
  if (given.length === 0) shortenDraws(join(project.dir, 'examples'));
  const run = given.length > 0 ? examples.filter((name) => !name.includes('outbox')) : ENTRY_POINTS;
  project.run(['npx', 'vitest', 'run', ...run]);
  console.log(`lockstep ${version} from ${from} beside ${peers.join(' and ')}: examples pass`);
  return 0;
}

/** Two draws show that the entry points load. */
function shortenDraws(folder: string): void {
  for (const name of ['drawn-scenarios', 'refused-skips']) {
    const file = join(folder, `${name}.test.ts`);
    writeFileSync(file, readFileSync(file, 'utf8').replace(/\b(numRuns|seeds): \d+/, '$1: 2'));
  }
}

await runProgram('installed', main);
