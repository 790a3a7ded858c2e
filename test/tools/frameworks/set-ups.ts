/** The set-ups, and the answer that the search must give for each. */
import type { ServiceFault } from '../../../src/kit/service/search/fault-point.js';
import * as tests from './tests.js';
import type { Language } from './toolchains.js';

export interface SetUp {
  readonly name: string;
  readonly language: Language;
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
    language: 'python',
    test: tests.faststream,
    expected: 'loses',
    under: DEPENDENCY_FAULTS,
  },
  {
    name: 'taskiq',
    language: 'python',
    test: tests.taskiq,
    expected: 'hangs',
    under: ['serverRestart'],
  },
  {
    name: 'moleculer',
    language: 'node',
    test: tests.moleculer,
    expected: 'loses',
    under: DEPENDENCY_FAULTS,
  },
  { name: 'nest', language: 'node', test: tests.nest, expected: 'loses' },
  { name: 'jnats', language: 'java', test: tests.jnats, expected: 'passes' },
  { name: 'watermill-pipeline', language: 'go', test: tests.pipeline, expected: 'passes' },
  { name: 'watermill-outbox', language: 'go', test: tests.outbox, expected: 'passes' },
];

/** A framework that does not pass as documented also runs with its safe settings. */
export const SET_UPS: readonly SetUp[] = FRAMEWORKS.flatMap((framework): SetUp[] => {
  const { name, language, test, expected } = framework;
  const documented: SetUp = { ...framework, settings: 'documented' };
  const safe: SetUp = {
    name: `${name}-safe`,
    language,
    test,
    settings: 'safe',
    expected: 'passes',
  };
  return expected === 'passes' ? [documented] : [documented, safe];
});
