/** The set-ups, and the answer that the search must give for each. */
import type { ServiceFault } from '../../../src/kit/service/search/fault-point.js';
import * as tests from './tests.js';
import type { ToolchainName } from './toolchains.js';

export interface SetUp {
  readonly name: string;
  readonly toolchain: ToolchainName;
  readonly test: (context: tests.Context) => Promise<void>;
  readonly settings: tests.Context['SETTINGS'];
  readonly expected: 'passes' | 'loses' | 'hangs';
  /** The faults that may decide an answer other than a pass. Default: all. */
  readonly under?: readonly ServiceFault[];
}

type Framework = Omit<SetUp, 'settings'>;

const DEPENDENCY_FAULTS = [
  'loseDependencyRequest',
  'loseDependencyResponse',
  'dependencyOutage',
] as const;

const FRAMEWORKS: readonly Framework[] = [
  {
    name: 'faststream',
    toolchain: 'faststream',
    test: tests.faststream,
    expected: 'loses',
    under: DEPENDENCY_FAULTS,
  },
  {
    name: 'taskiq',
    toolchain: 'taskiq',
    test: tests.taskiq,
    expected: 'hangs',
    under: ['serverRestart'],
  },
  {
    name: 'moleculer',
    toolchain: 'node',
    test: tests.moleculer,
    expected: 'loses',
    under: DEPENDENCY_FAULTS,
  },
  { name: 'nest', toolchain: 'node', test: tests.nest, expected: 'loses' },
  { name: 'jnats', toolchain: 'java', test: tests.jnats, expected: 'passes' },
  { name: 'watermill-pipeline', toolchain: 'go', test: tests.pipeline, expected: 'passes' },
  { name: 'watermill-outbox', toolchain: 'go', test: tests.outbox, expected: 'passes' },
];

/** A framework that does not pass as documented also runs with its safe settings. */
export const SET_UPS: readonly SetUp[] = FRAMEWORKS.flatMap((framework): SetUp[] => {
  const { name, toolchain, test, expected } = framework;
  const documented: SetUp = { ...framework, settings: 'documented' };
  const safe: SetUp = {
    name: `${name}-safe`,
    toolchain,
    test,
    settings: 'safe',
    expected: 'passes',
  };
  return expected === 'passes' ? [documented] : [documented, safe];
});
