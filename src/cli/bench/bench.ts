/** `lockstep bench`: measures a cluster and prints each figure as soon as it is known. */
import { join } from 'node:path';
import { loadHasher } from '../../base/hasher.js';
import { measureGroups } from '../../bench/bench.js';
import { measureSpeed } from '../../bench/machine-speed.js';
import { benchData } from '../../bench/page.js';
import { BenchPrinter } from '../../bench/printer.js';
import { resultOf } from '../../bench/result.js';
import { headLine, samplesText, valueText } from '../../bench/text.js';
import type { BenchResult } from '../../bench/types.js';
import { BENCH_FILE, PAGE_FILE } from '../../io/layout.js';
import { OutputFolder } from '../../io/output-folder.js';
import { version } from '../../io/version.js';
import { counted, jsonLine, listed, printable } from '../../base/text.js';
import { renderPage } from '../../report/html/document.js';
import { EXIT } from '../../run/types.js';
import { benchRequest, type BenchFlags } from './request.js';
import { EXIT_SLOWER } from '../exit-codes.js';
import { statusStream } from '../output-flags.js';
import { Signals } from '../signals.js';
import { StatusLine } from '../status-line.js';
import { warn } from '../warn.js';

const QUICK_NOTE = '--quick: too little work for figures to quote';

export async function bench(scenario: string | undefined, flags: BenchFlags): Promise<number> {
  const hasher = await loadHasher();
  const request = benchRequest(scenario, flags, hasher);
  const { drivers, groups, notMeasured, runs, work, earlier } = request;
  const { outDir, compare = '' } = flags;
  const writes = [BENCH_FILE, PAGE_FILE];
  const options = { option: '--out-dir', writes, reads: [compare], onWarning: warn };
  using folder = outDir === undefined ? null : await OutputFolder.open(outDir, options);
  using signals = new Signals();
  const status = statusStream(flags);
  using line = new StatusLine(status);
  const print = (text: string): void => {
    if (flags.json !== true) process.stdout.write(`${text}\n`);
  };
  const printer = new BenchPrinter(drivers, print);
  const where = drivers.join(' and ');
  const who = work === null ? where : `${counted(work.replicas, 'replica')} on ${where}`;
  if (flags.quiet !== true) print(headLine(who, runs));
  for (const note of request.notes) warn(`--compare: ${note}`);
  const speed: number[] = [];
  const all = await measureGroups(groups, {
    runs,
    signal: signals.asked,
    onRun: async ({ name, on }, run) => {
      if (status.isTTY) line.draw([`${name} on ${on}, run ${run} of ${runs}`]);
      speed.push(await measureSpeed(hasher));
    },
    onInterim: ({ name, on, median, unit }, run) => {
      line.keep(`${name} on ${on}, run ${run} of ${runs}: ${valueText(median, unit)}`);
    },
    onMeasured: (each) => {
      line[Symbol.dispose]();
      printer.measured(each);
    },
    onProblem: ({ name, on }, { verdict, text }) => {
      warn(`${name} on ${on}: a run is ${verdict}: ${printable(text)}`);
    },
  });
  const result = resultOf({
    version: version(),
    drivers,
    work,
    scenario: scenario ?? null,
    notMeasured,
    all,
    speed,
    earlier,
    isCutShort: signals.asked.aborted,
  });
  printer.ended(result, compare);
  if (flags.quick === true && flags.quiet !== true) print(QUICK_NOTE);
  folder?.write(BENCH_FILE, `${JSON.stringify(result, null, 2)}\n`);
  const remarks = [samplesText(runs), ...(flags.quick === true ? [QUICK_NOTE] : [])];
  folder?.write(PAGE_FILE, renderPage(benchData(result, { who, remarks, earlier: compare })));
  if (flags.json === true) process.stdout.write(jsonLine(result));
  if (outDir !== undefined && flags.quiet !== true) {
    print(`wrote ${listed(writes.map((name) => join(printable(outDir), name)))}`);
  }
  if (signals.asked.aborted) warn('interrupted: only finished runs are reported');
  return exitOf(result);
}

/** A failed run determines the exit code before a slower figure does. */
function exitOf({ verdict, comparison }: BenchResult): number {
  if (verdict !== 'held' || comparison === null) return EXIT[verdict];
  if (comparison.verdict === 'unclear') return EXIT.inconclusive;
  return comparison.verdict === 'slower' ? EXIT_SLOWER : EXIT.held;
}
