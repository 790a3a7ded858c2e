/**
 * Measures every goal of the project and writes results/bench.json. `npm run goals` runs it and
 * then writes the figures into the manual. It needs nats-server, 8 GB of memory and 6 GB of disk.
 *
 * `node dist/bench/main.js gaps commits` measures only those groups, and `--quick` does a hundredth
 * of the work once. Neither writes a file. A missed goal is a figure, not a failure.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { LockstepError, toErrorData, usageError } from '../src/base/errors.js';
import { loadHasher } from '../src/base/hasher.js';
import { table } from '../src/base/text.js';
import { measured, type Measured } from '../src/bench/bench.js';
import { BenchPrinter } from '../src/bench/printer.js';
import { resultOf } from '../src/bench/result.js';
import { speedOf } from '../src/bench/machine-speed.js';
import type { BenchResult } from '../src/bench/types.js';
import { Signals } from '../src/cli/signals.js';
import { version } from '../src/io/version.js';
import { lacksServer } from '../src/drivers/nats/driver.js';
import { findServer } from '../src/nats/servers/server.js';
import { EXIT } from '../src/run/types.js';
import { faultBeside, mirrorBeside } from './beside.js';
import { GOAL_COLUMNS, goalRows, RESULT_FILE, type GoalsResult } from './goals.js';
import { commits, mainJob, stepDowns } from './latency.js';
import type { Group, Setting } from './measure.js';
import { recovery } from './recovery.js';
import { gaps, inMemory, inTens, onDisk } from './throughput.js';

/** Short times come first, before large runs leave memory to free and pages to write. */
const GROUPS = new Map<string, (setting: Setting) => Group>([
  ['gaps', gaps],
  ['commits', commits],
  ['step-downs', stepDowns],
  ['main-job', mainJob],
  ['step-down-beside', (setting) => faultBeside('step-down', 5, setting)],
  ['kill-beside', (setting) => faultBeside('kill', 1, setting)],
  ['tens', inTens],
  ['memory', inMemory],
  ['mirror-beside', mirrorBeside],
  ['disk', onDisk],
  ['recovery', recovery],
]);
const DRIVERS = ['threads', 'nats'] as const;

/** Errors: usage. */
function groupsOf(names: readonly string[], setting: Setting): Group[] {
  const known = [...GROUPS.keys()];
  const groups = (names.length === 0 ? known : names).map((name) => {
    const group = GROUPS.get(name);
    if (group === undefined) throw usageError('group', name, `one of ${known.join(', ')}`);
    return group(setting);
  });
  const hasServers = groups.some(({ measurements }) =>
    measurements.some(({ on }) => on === 'nats'),
  );
  const lack = hasServers ? lacksServer(process.env) : null;
  if (lack !== null) throw new LockstepError('usage', lack);
  return groups;
}

async function measureGroups(
  names: readonly string[],
  isQuick: boolean,
  signal: AbortSignal,
): Promise<BenchResult> {
  const hasher = await loadHasher();
  const groups = groupsOf(names, {
    hasher,
    isQuick,
    scaled: (amount) => (isQuick ? amount / 100 : amount),
  });
  const printer = new BenchPrinter(DRIVERS, console.log);
  const all: Measured[] = [];
  const speed: number[] = [];
  for (const { runs, measurements } of groups) {
    const found = await measured([measurements], {
      runs: isQuick ? 1 : runs,
      signal,
      onRun: async () => {
        // The engine does not count shared memory, so it would keep that of earlier runs.
        globalThis.gc?.();
        speed.push(await speedOf(hasher));
      },
      onMeasured: (each) => printer.measured(each),
      onProblem: ({ name }, { verdict, text }) => console.error(`${name}: ${verdict}: ${text}`),
    });
    all.push(...found);
  }
  return resultOf({
    version: version(),
    drivers: DRIVERS,
    work: null,
    scenario: null,
    notMeasured: [],
    all,
    speed,
    earlier: null,
    isCutShort: signal.aborted,
  });
}

function keep(result: BenchResult, load: number): void {
  const printed = execFileSync(findServer(process.env)!, ['--version'], { encoding: 'utf8' });
  const server = printed.trim().replace(/^.*: v/, '');
  const kept: GoalsResult = { processor: cpus()[0]?.model ?? 'unknown', load, server, ...result };
  writeFileSync(RESULT_FILE, `${JSON.stringify(kept, null, 2)}\n`);
  console.log(['', ...table([GOAL_COLUMNS, ...goalRows(result.figures)], new Set())].join('\n'));
}

try {
  const words = process.argv.slice(2);
  using signals = new Signals();
  const [load = 0] = loadavg();
  const names = words.filter((word) => word !== '--quick');
  const result = await measureGroups(names, words.includes('--quick'), signals.asked);
  if (words.length === 0 && !signals.asked.aborted) keep(result, load);
  process.exitCode = EXIT[result.verdict];
} catch (error) {
  const { code, message } = toErrorData(error);
  console.error(`goals: ${message}`);
  process.exitCode = code === 'usage' ? 64 : 70;
}
