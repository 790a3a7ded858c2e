/** `lockstep worker`: plays seeds for sweeps that were started on other machines. */
import { LockstepError, toErrorData } from '../../base/errors.js';
import { parsePositiveDuration } from '../../base/units.js';
import { sweepsOn } from '../../sweep/farm/sweeps.js';
import { work } from '../../sweep/farm/worker.js';
import { parseCores } from '../../kit/environment.js';
import { version } from '../../io/version.js';
import { counted, grouped, jsonLine, printed, table } from '../../base/text.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { statusStream, type OutputFlags } from '../output-flags.js';
import { Signals } from '../signals.js';
import { openBoard } from './via.js';

export interface WorkerFlags extends ConnectionFlags, OutputFlags {
  readonly cores?: string;
  readonly idle?: string;
  readonly list?: boolean;
  readonly json?: boolean;
}

const PRINT_EVERY_MS = 5_000;

export async function worker(flags: WorkerFlags): Promise<void> {
  using signals = new Signals();
  try {
    await (flags.list === true ? list(flags, signals.asked) : run(flags, signals.asked));
  } catch (error) {
    if (toErrorData(error).code !== 'interrupted') throw error;
  }
}

async function run(flags: WorkerFlags, signal: AbortSignal): Promise<void> {
  if (flags.json === true) throw new LockstepError('usage', '--json belongs to --list');
  const cores = parseCores('--cores', flags.cores);
  const idleMs = flags.idle === undefined ? null : parsePositiveDuration('--idle', flags.idle);
  const status = statusStream(flags);
  await using board = await openBoard(flags, signal);
  status.write(`worker: ready, ${counted(cores, 'core')}\n`);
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
  await work({ board, version: version(), cores, idleMs, signal, onSeeds });
  print();
}

async function list(flags: WorkerFlags, signal: AbortSignal): Promise<void> {
  await using board = await openBoard(flags, signal);
  const sweeps = await sweepsOn(board);
  if (flags.json === true) {
    process.stdout.write(jsonLine(sweeps));
    return;
  }
  const rows = sweeps.map(({ id, version: of, scenario, seeds, ranges, judged }) => [
    `sweep ${id}`,
    `${Math.floor((100 * judged) / ranges)} %`,
    `of ${grouped(seeds)} seeds`,
    `lockstep ${of}`,
    scenario ?? 'drawn runs',
  ]);
  process.stdout.write(printed(rows.length === 0 ? ['no sweep'] : table(rows, new Set([1]))));
}
