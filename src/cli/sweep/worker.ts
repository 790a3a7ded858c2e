/** `lockstep worker`: runs seeds for sweeps that were started on other machines. */
import { toErrorData } from '../../base/errors.js';
import { parsePositiveDuration } from '../../base/units.js';
import { cancelSweep, listSweeps } from '../../sweep/farm/sweeps.js';
import { readBuild } from '../../sweep/farm/build.js';
import { FarmWorker } from '../../sweep/farm/worker.js';
import { parseCores } from '../../kit/environment.js';
import { version } from '../../io/version.js';
import { counted, grouped, jsonLine, printed, table } from '../../base/text.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { refuseGiven } from '../flag-rules.js';
import { statusStream, type OutputFlags } from '../output-flags.js';
import { Signals } from '../signals.js';
import { warn } from '../warn.js';
import { openQueue } from './via.js';

export interface WorkerFlags extends ConnectionFlags, OutputFlags {
  readonly cores?: string;
  readonly idle?: string;
  readonly list?: boolean;
  readonly cancel?: string;
  readonly json?: boolean;
}

const PRINT_EVERY_MS = 5_000;

export async function worker(flags: WorkerFlags): Promise<void> {
  if (flags.list !== true) refuseGiven({ '--json': flags.json }, ' belongs to --list');
  using signals = new Signals();
  try {
    if (flags.cancel !== undefined) await cancel(flags.cancel, flags, signals.asked);
    else await (flags.list === true ? list(flags, signals.asked) : run(flags, signals.asked));
  } catch (error) {
    if (toErrorData(error).code !== 'interrupted') throw error;
  }
}

async function run(flags: WorkerFlags, signal: AbortSignal): Promise<void> {
  const cores = parseCores('--cores', flags.cores);
  const idleMs = flags.idle === undefined ? null : parsePositiveDuration('--idle', flags.idle);
  const status = statusStream(flags);
  const build = readBuild();
  await using queue = await openQueue(flags, { signal, createsStreams: true });
  status.write(`worker: ready, ${counted(cores, 'core')}, build ${build}\n`);
  let seeds = 0;
  let printedMs = performance.now();
  const print = (): void => {
    printedMs = performance.now();
    status.write(`worker: ${counted(seeds, 'seed')} judged\n`);
  };
  const onSeeds = (more: number): void => {
    seeds += more;
    if (performance.now() - printedMs >= PRINT_EVERY_MS) print();
  };
  await using farmWorker = new FarmWorker({
    queue,
    version: version(),
    build,
    cores,
    idleMs,
    signal,
    onSeeds,
    onWarning: warn,
  });
  await farmWorker.run();
  print();
}

async function cancel(id: string, flags: WorkerFlags, signal: AbortSignal): Promise<void> {
  refuseGiven({ '--list': flags.list }, ' does not go with --cancel: give one of them');
  await using queue = await openQueue(flags, { signal, createsStreams: false });
  await cancelSweep(queue, id);
  statusStream(flags).write(`sweep ${id} is cancelled\n`);
}

async function list(flags: WorkerFlags, signal: AbortSignal): Promise<void> {
  await using queue = await openQueue(flags, { signal, createsStreams: false });
  const sweeps = await listSweeps(queue);
  if (flags.json === true) {
    process.stdout.write(jsonLine(sweeps));
    return;
  }
  const rows = sweeps.map(({ id, version: of, build, scenario, seeds, ranges, judged }) => [
    `sweep ${id}`,
    `${Math.floor((100 * judged) / ranges)} %`,
    `of ${grouped(seeds)} seeds`,
    `lockstep ${of}`,
    `build ${build ?? 'unknown'}`,
    scenario ?? 'drawn runs',
  ]);
  process.stdout.write(printed(rows.length === 0 ? ['no sweep'] : table(rows, new Set([1]))));
}
