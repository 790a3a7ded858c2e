/**
 * lockstep for property tests with fast-check: generated scenarios that shrink and can be pinned.
 *
 *     const holds = fc.asyncProperty(scenarioArbitrary(), async (drawn) => { … });
 *     await fc.assert(holds, { examples: pinnedScenarios('test/regressions') });
 *
 * @module lockstep/fast-check
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { LockstepError, toErrorData, usageError } from '../../base/errors.js';
import { parseCount } from '../../base/units.js';
import { readInput } from '../../io/input-file.js';
import { checkKeys, nearest, refusal } from '../../io/usage-errors.js';
import { whyReserved } from '../../run/faults/effect-table.js';
import { factsOf } from '../../scenario/faults/catalog.js';
import { planScenario, scenarioSource } from '../../scenario/parse.js';
import { DRIVERS, type FaultText, type Scenario } from '../../scenario/schema.js';
import type { DriverName } from '../../scenario/types.js';
import { effectOf } from '../../testbed/effects.js';
import { DRAWN_KINDS, faultOf, whyNotDrawn, type DrawnKind, type FaultDraw } from './faults.js';
import { InOrder, inOrder } from './in-order.js';

export type { DrawnKind } from './faults.js';

/** The options of `scenarioArbitrary`. */
export interface ScenarioArbitraryOptions {
  /** Cluster sizes; default 1, 3 and 5. Shrinks towards the first. */
  readonly replicas?: readonly (1 | 3 | 5 | 7)[];
  /** The driver whose faults and time scale are generated; default: those of both sim and threads. */
  readonly on?: DriverName;
  /** Kinds of faults; default: all that the driver supports and that a mirror must survive. */
  readonly kinds?: readonly DrawnKind[];
  /** The maximum number of faults in a scenario; default 4. */
  readonly faultsMax?: number;
  /** The maximum number of messages in a scenario; default 500, at a rate of 1,000 per second. */
  readonly messagesMax?: number;
  /** The maximum number of sequences in a gap; default 12,000. */
  readonly gapMax?: number;
  /** Overrides the generated fields, for example the name, a driver's limits or the expectation. */
  readonly fields?: Partial<Omit<Scenario, 'version' | 'origin' | 'faults'>>;
}

const OPTIONS: readonly (keyof ScenarioArbitraryOptions)[] = [
  'replicas',
  'on',
  'kinds',
  'faultsMax',
  'messagesMax',
  'gapMax',
  'fields',
];
const REPLICAS = [1, 3, 5] as const;
const RATE = 1_000;
const SEED_MAX = 0xffff_ffff;
/** Allows for upstream's backoff at the default time scale after a few refusals in a row. */
const STALL_AT_MOST = { threads: '10s', sim: '10s', nats: '60s' };

/**
 * Generates valid scenarios as data, for `planScenario`, `test.sweep` or a file. Shrinking removes
 * faults, gaps and replicas, and moves towards few messages, early times and short durations.
 * Errors: usage.
 */
export function scenarioArbitrary(options: ScenarioArbitraryOptions = {}): fc.Arbitrary<Scenario> {
  checkKeys('scenarioArbitrary', options, OPTIONS);
  const { replicas = REPLICAS, faultsMax = 4, messagesMax = 500, gapMax = 12_000 } = options;
  const { on } = options;
  if (on !== undefined && !DRIVERS.includes(on))
    throw refusal('on', on, `one of ${DRIVERS.join(', ')}`);
  const [kind, ...kinds] = kindsOf(options.kinds ?? defaultKinds(options));
  const counts = { min: 1, max: 1e9 };
  const gap = fc.record({
    at: fc.integer({ min: 0, max: parseCount('messagesMax', messagesMax, counts) }),
    count: fc.integer({ min: 1, max: parseCount('gapMax', gapMax, counts) }),
  });
  const most = parseCount('faultsMax', faultsMax, { min: 0, max: 100 });
  checkLeast(replicas, options.fields);
  return fc
    .record({
      seed: fc.integer({ min: 0, max: SEED_MAX }),
      replicas: new InOrder(replicas),
      skip: inOrder('entries', 'range'),
      messages: fc.integer({ min: 1, max: messagesMax }),
      size: fc.integer({ min: 0, max: 256 }),
      gaps: fc.array(gap, { maxLength: 3 }),
      faults:
        kind === undefined
          ? fc.constant([])
          : fc.array(faultOf([kind, ...kinds], on), { maxLength: most }),
    })
    .map((parts) => compose(parts, options.fields))
    .filter((scenario) => isScenario(scenario) && isScenario(withFixedMembers(scenario)));
}

/**
 * Returns the scenario files of a folder, sorted by name, for fast-check's `examples`, which run
 * before anything is generated. Errors: usage, in one line, if the folder or a file cannot be read.
 */
export function pinnedScenarios(folder: string): [Scenario][] {
  return namesIn(folder).map((name) => {
    const { raw, where } = scenarioSource(join(folder, name), readInput, console.warn);
    planScenario(raw, where, readInput);
    return [raw as Scenario];
  });
}

/**
 * Checks the smallest scenario. If the options make that one invalid, they make every scenario
 * invalid, and nothing could be generated.
 */
function checkLeast(replicas: readonly number[], fields: ScenarioArbitraryOptions['fields']): void {
  if (replicas.length === 0) throw refusal('replicas', replicas, 'a list of sizes of a cluster');
  const least = { seed: 1, skip: 'entries', messages: 1, size: 0, gaps: [], faults: [] } as const;
  for (const count of replicas) {
    planScenario(compose({ ...least, replicas: count }, fields), 'scenarioArbitrary', readInput);
  }
}

interface Parts {
  readonly seed: number;
  readonly replicas: number;
  readonly skip: 'entries' | 'range';
  readonly messages: number;
  readonly size: number;
  readonly gaps: readonly { readonly at: number; readonly count: number }[];
  readonly faults: readonly FaultDraw[];
}

function compose(parts: Parts, fields: ScenarioArbitraryOptions['fields']): Scenario {
  const { seed, replicas, skip, messages, size } = parts;
  const lastMs = Math.max(0, Math.floor((messages / RATE) * 1_000) - 1);
  const gaps = gapsWithin(parts.gaps, messages);
  const faults = parts.faults.map((draw) => addTrigger(draw, lastMs));
  return {
    version: 1,
    name: 'drawn',
    seed,
    replicas,
    mirror: { skip },
    origin: { synthetic: { messages, size, rate: RATE, ...(gaps.length > 0 ? { gaps } : {}) } },
    ...(faults.length > 0 ? { faults } : {}),
    ...fields,
    // A generated fault may strike or not. Neither is an error.
    expect: { covered: [], ...(fields?.expect ?? { stallAtMost: STALL_AT_MOST }) },
  };
}

/** Sets the trigger: a time within the load, or a state that the load reaches. */
function addTrigger({ text, atMs, applied }: FaultDraw, lastMs: number): FaultText {
  if (applied !== null) return { ...text, when: { applied } };
  return { ...text, at: `${Math.min(atMs, lastMs)}ms` };
}

/** In rising order, with at most one gap at each position. */
function gapsWithin(
  drawn: Parts['gaps'],
  messages: number,
): { readonly after: number; readonly count: number }[] {
  const byPlace = new Map(drawn.map(({ at, count }) => [Math.min(at, messages), count]));
  return [...byPlace]
    .map(([after, count]) => ({ after, count }))
    .sort((one, other) => one.after - other.after);
}

/**
 * Whether the scenario is valid. A generated one may break more than its cluster tolerates, or name
 * a member that does not exist.
 */
function isScenario(scenario: Scenario): boolean {
  try {
    planScenario(scenario, 'drawn', readInput);
    return true;
  } catch (error) {
    if (error instanceof LockstepError && error.code === 'usage') return false;
    throw error;
  }
}

/** The parser checks the budget only while the membership is fixed. */
function withFixedMembers({ faults = [], ...scenario }: Scenario): Scenario {
  const changes = DRAWN_KINDS.filter((kind) => factsOf(kind).strikes === 'membership');
  return { ...scenario, faults: faults.filter((fault) => !changes.some((kind) => kind in fault)) };
}

function defaultKinds({ on, fields }: ScenarioArbitraryOptions): DrawnKind[] {
  return DRAWN_KINDS.filter((kind) => {
    if (factsOf(kind).strikes === 'all' && fields?.beyondQuorum !== true) return false;
    if (on === 'nats') return typeof effectOf(kind) !== 'string';
    return whyReserved(kind, on ?? 'threads') === null;
  });
}

function kindsOf(kinds: readonly DrawnKind[]): readonly DrawnKind[] {
  for (const kind of kinds) {
    if (DRAWN_KINDS.includes(kind)) continue;
    const why = whyNotDrawn(kind);
    const hint = why === null ? nearest(kind, DRAWN_KINDS) : ` that can be generated: ${why}`;
    throw usageError('kinds', kind, `a kind of fault${hint}`);
  }
  return kinds;
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
      .filter((name) => /\.(ya?ml|json)$/.test(name))
      .sort();
  } catch (error) {
    throw usageError('pinned', folder, `a folder of scenarios (${toErrorData(error).message})`);
  }
}
