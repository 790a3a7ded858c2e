/**
 * The code blocks of the manual, and the test that runs each of them. A block that no test can run
 * has its reason here; commands.test.ts still parses its flags.
 */
import { readdirSync, readFileSync } from 'node:fs';

export interface Block {
  readonly page: string;
  readonly text: string;
}

/** Leaves out the command reference, whose blocks are the output of `--help`. */
export const MANUAL = [
  'README.md',
  ...readdirSync('docs')
    .filter((name) => name.endsWith('.md') && name !== 'commands.md')
    .map((name) => `docs/${name}`),
];

export function blocksOf(page: string): Block[] {
  const found = readFileSync(page, 'utf8').matchAll(/^```\w*\n(.*?)^```/gms);
  return Array.from(found, ([, text]) => ({ page, text: text! }));
}

/** The text of the block that begins so. */
export function blockOf(page: string, begin: string): string {
  const block = blocksOf(page).find(({ text }) => text.startsWith(begin));
  if (block === undefined) throw new Error(`${page}: no block begins with ${begin}`);
  return block.text;
}

/** Numbers differ from run to run: the shape of the lines does not. */
export function shapeOf(text: string): string[] {
  return text.split('\n').map((line) => {
    return line
      .replace(/[0-9a-f]{16}/g, 'DIGEST')
      .replace(/\d{4}-\d\d-\d\dT[\d:]+Z/g, 'DATE')
      .replace(/-?\d[\d,.]*/g, 'N')
      .replace(/ +/g, ' ')
      .replace(/N (?:bytes|[KMG]iB)/g, 'N bytes');
  });
}

const PASTED = 'test/tools/package/first-steps.ts';

/** Of each page: how a block begins, and the test that runs it or why none does. */
export const HELD: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'README.md': {
    'npm ci && npm start': 'CI runs both; test/e2e/docs/readme.test.ts compares the names',
    'held: nothing lost': 'test/e2e/docs/commands.test.ts',
    'mkdir -p ../my-project': PASTED,
    'import { expect, test }': PASTED,
    'npx vitest run mid-skip': PASTED,
    'npx lockstep bench': PASTED,
    'npx lockstep run --origin': PASTED,
    'npx lockstep run a1-a': PASTED,
    'npx lockstep nats install  ': PASTED,
    'import { readFileSync }': PASTED,
    'npx lockstep nats install 2.14.0': PASTED,
    'no worse': 'test/integration/nats/qualify/streams.test.ts',
    '$ nats server check stream': 'test/integration/nats/verify/situations.test.ts',
  },
  'docs/architecture.md': { '  main thread ': 'a picture' },
  'docs/faults.md': {
    '--fault partition=': 'test/e2e/docs/commands.test.ts',
    '$ lockstep run --fault reload': 'test/e2e/docs/commands.test.ts',
  },
  'docs/history.md': {
    "import { expect, recordHistory, test } from 'lockstep/vitest'":
      'test/e2e/examples/examples.test.ts',
    'toBeLinearizable: failed': 'test/unit/kit/history/matchers.test.ts',
  },
  'docs/journals.md': { '$ lockstep run --origin': 'test/e2e/docs/commands.test.ts' },
  'docs/performance.md': {
    '             stopped': 'test/unit/docs/tables.test.ts: it is made from results/bench.json',
    '$ lockstep bench --runs 5': 'takes minutes: test/e2e/cli/bench.test.ts compares short ones',
    '$ lockstep bench --on nats --cluster': "needs the reader's cluster",
  },
  'docs/verify.md': {
    '$ lockstep verify M_ORDERS --depth': 'test/integration/nats/verify/guide.test.ts',
    '$ lockstep verify ALL\n': 'test/integration/nats/verify/guide.test.ts',
    '$ lockstep verify ALL --origin': 'test/integration/nats/verify/guide.test.ts',
    '$ lockstep verify M_ORDERS --origin': 'test/integration/nats/verify/guide.test.ts',
  },
  'docs/replicas.md': {
    '$ lockstep verify ORDERS --replicas\n': 'test/integration/nats/verify/replicas.test.ts',
  },
  'docs/scenarios.md': {
    'version: 1': 'test/unit/scenario/docs.test.ts',
    'lockstep run a1-a': 'test/e2e/docs/commands.test.ts',
    'lockstep run --origin': 'test/e2e/docs/commands.test.ts',
  },
  'docs/servers.md': {
    'lockstep run main-job --on sim,threads,nats': 'CI plays the main job on each driver',
    'lockstep run drill.yaml': "needs the reader's cluster",
    'lockstep run --origin nats://host': "needs the reader's server",
  },
  'docs/server-bugs.md': {
    'lockstep run nats/refused-skip': 'test/integration/nats/qualify/streams.test.ts',
  },
  'docs/streams.md': {
    'version: 1': 'test/unit/qualify/plan.test.ts',
    'lockstep run ours.yaml': "needs the reader's files",
    'faults:': 'test/unit/qualify/plan.test.ts',
  },
  'docs/upgrades.md': {
    '$ lockstep nats install': 'takes minutes: the test of the README runs one recipe',
    'lockstep nats compare': "needs the reader's files",
    '$ lockstep sweep --on nats':
      'takes minutes: test/integration/nats/qualify/streams.test.ts sweeps a recipe',
  },
  'docs/service.md': {
    'import { ': 'test/unit/docs/tables.test.ts: it is examples/checkout.test.ts',
    'import pg': 'test/unit/docs/tables.test.ts: it is examples/outbox.test.ts',
    'the fault struck at request': 'test/integration/nats/kit/search-outside.test.ts',
    'SearchError: failed': 'test/e2e/examples/search.test.ts',
    'test.override(': 'test/integration/nats/kit/upgrade.test.ts',
    'passed at ': 'examples/checkout.test.ts prints it',
  },
  'docs/start.md': {
    'version: 1': 'test/e2e/docs/start-page.test.ts',
    '$ npx lockstep run strict.yaml': 'test/e2e/docs/start-page.test.ts',
    'npx lockstep sweep strict.yaml': 'test/e2e/docs/commands.test.ts',
  },
  'docs/sweeps.md': {
    '$ npx lockstep sweep strict.yaml': 'test/e2e/docs/commands.test.ts',
    'lockstep worker --via':
      "needs the reader's server: test/integration/nats/sweep/farm.test.ts has its own",
    '   485.624  r2 -> r1  vote request': 'test/fixtures/transcripts',
  },
  'docs/simulator.md': { 'sim:': 'test/e2e/docs/commands.test.ts' },
  'docs/testing.md': {
    'import { expect, test }': 'test/e2e/examples/examples.test.ts',
    "import { fault, scenario } from 'lockstep'": 'test/e2e/examples/examples.test.ts',
  },
  'docs/vitest.md': {
    'await expect(received).toMatchLedger': 'test/e2e/docs/commands.test.ts',
    'toMatchLedger: failed': 'test/e2e/docs/commands.test.ts',
  },
  'docs/library.md': {
    'import assert': 'test/e2e/examples/library.test.ts',
    'r1 1001 11000': 'test/e2e/examples/library.test.ts',
    'import { startCluster, type': 'test/e2e/examples/library.test.ts',
    'import { fault, scenario, startCluster': 'test/e2e/docs/readme.test.ts',
    'interface OwnOrigin': 'a type: examples/own-origin.test.ts plays one',
  },
};
