/** The work of `lockstep bench`: the measurements, the driver and the number of messages. */
import { LockstepError, usageError } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { formatSize, parseCount, parseSize } from '../../base/units.js';
import { ratesOnThreads, scenarioMeasurement, timesOnThreads } from '../../bench/measurements.js';
import {
  maxAgeMsOf,
  managedServers,
  ratesOnServers,
  externalServers,
  timesOnServers,
} from '../../bench/servers.js';
import { simulatorMeasurements } from '../../bench/simulator.js';
import { throughFaults, type Span } from '../../bench/through-faults.js';
import type { Measurable, Measurement, NotMeasured, Work } from '../../bench/types.js';
import { natsDriver, natsDriverOn } from '../../drivers/nats/driver.js';
import { bytesMostOf } from '../../drivers/nats/stream-rates.js';
import { PUBLISHED_BESIDE, RUN_BYTES_A_SECOND } from '../../nats/jetstream/load-limits.js';
import { lacksServer } from '../../nats/servers/binary.js';
import type { Driver } from '../../run/driver.js';
import { SIZE_MAX } from '../../scenario/origins/origins.js';
import type { DriverName } from '../../scenario/types.js';
import { connectionOf } from '../connection-options.js';
import { wordOf } from '../flag-choices.js';
import type { OutputFlags } from '../output-flags.js';
import { scenarioFile } from '../packaged.js';
import { driversOf, theirCluster, type DriverFlags } from '../run/drivers.js';
import { planOf } from '../run/plan.js';
import { warn } from '../warn.js';

/** Flags that select what is measured. */
export interface WorkFlags extends DriverFlags, OutputFlags {
  readonly beside?: 'nats-server';
  readonly replicas?: string;
  readonly size?: string;
  readonly messages?: string;
  readonly rate?: string;
  readonly skip?: string;
  readonly thorough?: boolean;
  readonly quick?: boolean;
}

export interface Measuring {
  /** The measurements of one group take turns. */
  readonly groups: readonly (readonly Measurement[])[];
  readonly notMeasured: readonly NotMeasured[];
  readonly runs: number;
  readonly drivers: readonly DriverName[];
  /** Null: the work is a scenario or drawn clusters. */
  readonly work: Work | null;
}

interface Extent {
  readonly runs: number;
  readonly messages: number;
  readonly gap: number;
  readonly rate: number;
  /** For the simulator. */
  readonly seeds: number;
}
type Size = 'quick' | 'default' | 'thorough';
type Extents = Readonly<Record<Size, Extent>>;

const EXTENTS: Extents = {
  quick: { runs: 1, messages: 10_000, gap: 10_000, rate: 200, seeds: 8 },
  default: { runs: 3, messages: 1_000_000, gap: 1_000_000, rate: 1_000, seeds: 50 },
  thorough: { runs: 7, messages: 4_000_000, gap: 1_000_000, rate: 1_000, seeds: 200 },
};
/** Real servers take seconds where threads take milliseconds. */
const SERVER_EXTENTS: Extents = {
  quick: { ...EXTENTS.quick, messages: 5_000 },
  default: { ...EXTENTS.default, runs: 2, messages: 500_000 },
  thorough: { ...EXTENTS.thorough, runs: 5, messages: 2_000_000 },
};
/** Smaller, because other people may need these servers. */
const EXTERNAL_EXTENTS: Extents = {
  quick: { ...EXTENTS.quick, messages: 1_000 },
  default: { ...EXTENTS.default, runs: 1, messages: 20_000, rate: 200 },
  thorough: { ...EXTENTS.thorough, runs: 3, messages: 100_000, rate: 200 },
};
const SPAN: Span = { warmUpMs: 300, beforeMs: 400, loadMs: 1_900 };
const SERVER_SPAN: Span = { warmUpMs: 1_000, beforeMs: 1_500, loadMs: 7_000 };

/** Flags that apply only to lockstep's own work, not to scenarios. */
const OWN_WORK = ['size', 'messages', 'rate'] as const;
/**
 * Below the minimum, a fault falls between two messages. Above the maximum, a run does not fit into
 * memory.
 */
const RATES = { min: 10, max: 1_000_000 };
const MESSAGES_MAX = 1e9;
/** Lower, because each message is published and acknowledged. */
const SERVER_MESSAGES_MAX = 1e7;
const REPLICAS = ['1', '3', '5', '7'];

/** Errors: usage, for the first wrong flag. */
export function measuringOf(
  scenario: string | undefined,
  flags: WorkFlags,
  hasher: Hasher,
): Measuring {
  const [driver, another] = driversOf(flags) as [Driver, Driver?];
  if (another !== undefined) throw usageError('--on', flags.on, 'one driver');
  const { thorough = false, quick = false, beside, cluster } = flags;
  if (thorough && quick) throw refused('--quick and --thorough: give one of the two');
  const size = quick ? 'quick' : thorough ? 'thorough' : 'default';
  if (beside !== undefined && (scenario !== undefined || driver.name !== 'threads')) {
    throw refused('--beside: compares threads with servers, without a scenario');
  }
  if (scenario !== undefined) return ofScenario(scenario, driver, { flags, hasher, size });
  if (cluster === undefined && Object.keys(connectionOf(flags, process.env)).length > 0) {
    throw refused('--server, --user and the like belong to --cluster');
  }
  if (driver.name === 'sim') return ofSimulator({ flags, hasher, size });
  if (cluster !== undefined) return ofExternalCluster({ flags, hasher, size });
  return ofOwn(beside === undefined ? [driver] : [driver, natsDriver], { flags, hasher, size });
}

interface Asked {
  readonly flags: WorkFlags;
  readonly hasher: Hasher;
  readonly size: Size;
}

function ofScenario(scenario: string, driver: Driver, { flags, hasher, size }: Asked): Measuring {
  const stray = OWN_WORK.find((flag) => flags[flag] !== undefined);
  if (stray !== undefined) throw refused(`--${stray}: the scenario has its own`);
  const plan = planOf(scenarioFile(scenario).path, flags, [driver]);
  return {
    runs: EXTENTS[size].runs,
    drivers: [driver.name],
    notMeasured: [],
    work: null,
    groups: [[scenarioMeasurement(plan, { driver, hasher })]],
  };
}

function ofSimulator({ flags, hasher, size }: Asked): Measuring {
  const stray = [...OWN_WORK, 'replicas', 'skip'].find((flag) => Object.hasOwn(flags, flag));
  if (stray !== undefined) throw refused(`--${stray}: on sim only with a scenario`);
  const { runs, seeds } = EXTENTS[size];
  const groups = grouped(simulatorMeasurements(seeds, hasher), size);
  return { runs, groups, drivers: ['sim'], notMeasured: [], work: null };
}

/** Measures on threads, on servers that lockstep starts, or the same work on both. */
function ofOwn(drivers: readonly Driver[], { flags, hasher, size }: Asked): Measuring {
  const hasServers = drivers.includes(natsDriver);
  const lack = hasServers ? lacksServer(process.env) : null;
  if (lack !== null) throw refused(lack);
  const extent = (hasServers ? SERVER_EXTENTS : EXTENTS)[size];
  const work = workOf(flags, extent, hasServers ? SERVER_MESSAGES_MAX : MESSAGES_MAX);
  const rates = drivers.length > 1 ? (['mirrored'] as const) : ALL_RATES;
  const onServers = { ...SERVER_SPAN, isBesideServers: true, outlastsElection: size !== 'quick' };
  const sides = drivers.flatMap((driver): Measurable[] => {
    const playing = { driver, hasher };
    const struck = throughFaults(work, hasServers ? onServers : SPAN, playing);
    if (driver === natsDriver) {
      const atRest = [ratesOnServers(work, managedServers(work), rates), ...timesOnServers(work)];
      return [{ measurements: atRest, notMeasured: [] }, struck];
    }
    const times = { measurements: timesOnThreads(work, playing), notMeasured: [] };
    return [ratesOnThreads(work, playing), times, struck];
  });
  const measurements = sides.flatMap((side) => side.measurements);
  return {
    runs: extent.runs,
    work,
    drivers: drivers.map(({ name }) => name),
    groups: grouped(measurements, size),
    notMeasured: sides.flatMap(({ notMeasured }) => notMeasured),
  };
}

const ALL_RATES = ['oneByOne', 'published', 'mirrored', 'read'] as const;

/**
 * Measures on an existing cluster: only through lockstep's own streams there, and with a small
 * load.
 */
function ofExternalCluster({ flags, hasher, size }: Asked): Measuring {
  const given = { ...theirCluster(flags), onStreams: flags.quiet === true ? undefined : warn };
  if (given.allowFaults && given.name === null) {
    throw refused('--allow-faults needs the name of the cluster: --cluster-name NAME');
  }
  if (flags.skip !== undefined)
    throw refused('--skip: no gap is measured on a --cluster; leave it out');
  const extent = EXTERNAL_EXTENTS[size];
  const work = workOf(flags, extent, SERVER_MESSAGES_MAX);
  // Beyond it, the cluster would be charged for messages that lockstep itself holds back.
  const rateMost = Math.floor(RUN_BYTES_A_SECOND / (work.size + PUBLISHED_BESIDE));
  if (given.allowFaults && work.rate > rateMost) {
    throw usageError(
      '--rate',
      work.rate,
      `at most ${rateMost}, the limit for this --size on a cluster`,
    );
  }
  const messages = (work.rate * SERVER_SPAN.loadMs) / 1_000;
  const their = {
    ...given,
    bytesMost: bytesMostOf({ messages, size: work.size }),
    maxAgeMs: maxAgeMsOf(messages, work.rate),
  };
  const servers = externalServers(given, work, flags.rate === undefined ? null : work.rate);
  const playing = { driver: natsDriverOn(their), hasher };
  const possible = throughFaults(work, SERVER_SPAN, playing);
  const reason = 'takes --allow-faults and --cluster-name NAME';
  const struck: Measurable = their.allowFaults
    ? possible
    : { measurements: [], notMeasured: [{ name: 'step-down', on: 'nats', reason }] };
  return {
    runs: extent.runs,
    work,
    drivers: ['nats'],
    notMeasured: struck.notMeasured,
    groups: grouped([ratesOnServers(work, servers, ALL_RATES), ...struck.measurements], size),
  };
}

/**
 * Measurements with the same name take turns on two drivers. In a thorough benchmark all take
 * turns.
 */
function grouped(measurements: readonly Measurement[], size: Size): Measuring['groups'] {
  if (size === 'thorough') return [measurements];
  const names = [...new Set(measurements.map(({ name }) => name))];
  return names.map((name) => measurements.filter((each) => each.name === name));
}

function workOf(flags: WorkFlags, extent: Extent, messagesMax: number): Work {
  const { replicas = '3', messages = extent.messages, size = 128, rate = extent.rate } = flags;
  if (!REPLICAS.includes(replicas)) {
    throw usageError('--replicas', replicas, `one of ${REPLICAS.join(', ')}`);
  }
  return {
    replicas: Number(replicas),
    messages: parseCount('--messages', messages, { min: 1, max: messagesMax }),
    size: sizeOf(size),
    rate: parseCount('--rate', rate, RATES),
    gap: extent.gap,
    skip: flags.skip === undefined ? ['entries', 'range'] : [skipOf(flags.skip)],
  };
}

function sizeOf(text: string | number): number {
  const size = parseSize('--size', text);
  if (size <= SIZE_MAX) return size;
  throw usageError('--size', text, `at most ${formatSize(SIZE_MAX)}`);
}

function skipOf(word: string): Work['skip'][number] {
  return wordOf('--skip', word) as Work['skip'][number];
}

function refused(text: string): LockstepError {
  return new LockstepError('usage', text);
}
