/** The architecture as rules: which folder may import which, and who owns a package. */
import { readFileSync } from 'node:fs';

/** The folders of src, from the bottom up. Each may import only those before it. */
const LAYERS = [
  'base',
  'io',
  'core',
  'nats',
  'scenario',
  'run',
  'testbed',
  'drivers',
  'report',
  'verify',
  'qualify',
  'sweep',
  'kit',
  'bench',
  'cli',
];

const BELOW_DRIVERS = ['io', 'core', 'scenario', 'run', 'drivers/origin'];

/**
 * Folders that may import less than their layer allows: themselves, base, `values`, and `types`
 * with `import type` only.
 */
const RESTRICTED = {
  'core/raft': {},
  'core/stream': {},
  'core/mirror': { values: ['core/stream'] },
  'core/replica': { values: ['core/raft', 'core/stream', 'core/mirror'] },
  'core/election': { types: ['core/raft'] },
  'core/journal': { types: ['core/raft'] },
  nats: { values: ['io', 'core/stream'] },
  scenario: { values: ['io', 'core/journal', 'nats'], types: ['core'] },
  // The checks share no logic with the Raft and the mirror that they check.
  run: { values: ['io', 'core/stream', 'scenario'], types: ['core'] },
  'drivers/origin': { values: ['core/stream'], types: ['core/mirror', 'scenario', 'run'] },
  'drivers/live-origin': { values: [...BELOW_DRIVERS, 'nats'] },
  'drivers/sim': { values: BELOW_DRIVERS },
  'drivers/threads': { values: [...BELOW_DRIVERS, 'nats/connect'] },
  'drivers/nats': { values: [...BELOW_DRIVERS, 'nats', 'testbed'] },
  report: { values: ['io', 'run'], types: ['core/stream', 'scenario'] },
  verify: { values: ['io', 'core/stream', 'nats'] },
  'kit/history': { values: ['io'] },
};

/** Packages that only these folders may import. */
const OWNERS = {
  nats: ['nats', 'drivers/nats', 'sweep/farm'],
  commander: ['cli'],
  vitest: ['kit/vitest'],
  'fast-check': ['kit/fast-check'],
};

/** These import optional peers, so the rest of the product must load without them. */
const PEER_ENTRIES = ['kit/vitest', 'kit/fast-check'];

const PRODUCT = '^(src|workers)/';
const manifest = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8'));
const installed = Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies });

const inSrc = (folders) => folders.map((folder) => `^src/${folder}/`);
const inPackage = (name) => `node_modules/${name}/`;
const forbid = (name, from, to) => ({ name, severity: 'error', from, to });

export default {
  forbidden: [
    ...LAYERS.map((layer, at) =>
      forbid(
        'lower-layers-only',
        { path: inSrc([layer]) },
        { path: '^src/', pathNot: inSrc(LAYERS.slice(0, at + 1)) },
      ),
    ),
    ...Object.entries(RESTRICTED).map(([folder, { values = [], types = [] }]) =>
      forbid(
        'restricted-folder',
        { path: inSrc([folder]) },
        { path: '^src/', pathNot: inSrc([folder, 'base', ...values, ...types]) },
      ),
    ),
    ...Object.entries(RESTRICTED)
      .filter(([, { types }]) => types !== undefined)
      .map(([folder, { values = [], types }]) =>
        forbid(
          'types-only',
          { path: inSrc([folder]) },
          {
            path: inSrc(types),
            pathNot: inSrc([folder, ...values]),
            dependencyTypesNot: ['type-only', 'type-import'],
          },
        ),
      ),
    forbid('folder-without-rules', { path: '^src/[^/]+/', pathNot: inSrc(LAYERS) }, {}),
    forbid(
      'folder-without-rules',
      { path: '^src/(core|drivers)/[^/]+/', pathNot: inSrc(Object.keys(RESTRICTED)) },
      {},
    ),
    ...Object.entries(OWNERS).map(([name, owners]) =>
      forbid('owned-package', { path: PRODUCT, pathNot: inSrc(owners) }, { path: inPackage(name) }),
    ),
    ...PEER_ENTRIES.map((entry) =>
      forbid('optional-peer', { path: PRODUCT, pathNot: inSrc([entry]) }, { path: inSrc([entry]) }),
    ),
    forbid(
      'library-without-commands',
      { path: ['^src/index\\.ts$', '^workers/'] },
      { path: inSrc(['bench', 'cli']) },
    ),
    forbid(
      'not-installed-for-users',
      { path: PRODUCT },
      { pathNot: [PRODUCT, ...installed.map(inPackage)], dependencyTypesNot: ['core'] },
    ),
    forbid('workers-by-url-only', {}, { path: '^workers/' }),
  ],
  options: {
    doNotFollow: { path: ['node_modules', '^dist/'] },
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default'],
    },
  },
};
