/** `lockstep run`: applies flags to a scenario, plays it and prints a report or a summary. */
import { loadHasher } from '../../base/hasher.js';
import type { ClusterEvent } from '../../run/driver.js';
import { listing, readInput } from '../../io/input-file.js';
import { play, type PlayResult } from '../../run/play.js';
import { verdictOfAll } from '../../run/driver-diff.js';
import { EXIT } from '../../run/types.js';
import { hasStreams, scenarioSource } from '../../scenario/parse.js';
import { junitFile } from '../junit-file.js';
import { statusStream } from '../output-flags.js';
import { noteText, RunProgress } from './progress.js';
import { flagsOn, replayCommand } from './replay-command.js';
import { driversOf, setupOf } from './drivers.js';
import { RunFolders } from './files.js';
import { JournalFolder, withOptionalFaults } from './journals.js';
import { planOf, playedFile, type RunFlags } from './plan.js';
import { printDriverDiff, printRun } from './report.js';
import { warnOfUnusedUpgrade } from '../qualify/servers.js';
import { Signals } from '../signals.js';

/** @param hasDriver  whether --on or LOCKSTEP_ON was given; if not, `streams` selects nats */
export async function run(
  scenario: string | undefined,
  flags: RunFlags,
  hasDriver: boolean,
): Promise<number> {
  const file = playedFile(scenario, flags);
  const mayUseServers = !hasDriver || flags.on.trim() === 'nats';
  const source = file && mayUseServers ? scenarioSource(file.path, readInput) : null;
  if (source !== null && hasStreams(source.raw)) {
    const { runWithStreams } = await import('../qualify/run.js');
    return await runWithStreams(scenario!, source, { ...flags, on: 'nats' });
  }
  const reads: string[] = [];
  const setup = await setupOf(flags, reads);
  const drivers = driversOf(flags, setup);
  const asked = planOf(file?.path, flags, drivers, listing(reads));
  const plan = flags.resume === true ? withOptionalFaults(asked) : asked;
  // Every driver checks the plan before any of them plays.
  for (const driver of drivers) driver.check?.(plan);
  warnOfUnusedUpgrade(flags, plan.faults);
  const status = statusStream(flags);
  if (typeof file?.note === 'string') status.write(`${noteText(file.note)}\n`);
  using signals = new Signals();
  // --time-limit counts real time, whatever the driver's clock is.
  const realLimitMs = flags.timeLimit === undefined ? undefined : plan.timeLimitMs;
  const names = drivers.map(({ name }) => name);
  const { outDir } = flags;
  const command = replayCommand(scenario, flags, plan.seed);
  using journals = await JournalFolder.open(flags, plan, drivers, command);
  using folders = outDir === undefined ? null : await RunFolders.open(outDir, plan, names, reads);
  using junit = junitFile(flags, { reads, outDir });
  const hasher = await loadHasher();
  const shared = { hasher, signal: signals.asked, realLimitMs, journals: journals?.kept };
  const results: PlayResult[] = [];
  for (const driver of drivers) {
    if (results.length > 0 && signals.asked.aborted) break;
    const replay = replayCommand(scenario, await flagsOn(driver.name, flags, setup), plan.seed);
    const files = folders?.of(driver.name);
    using progress = new RunProgress(status, plan);
    const onEvent = (event: ClusterEvent): void => {
      progress.event(event);
      files?.event(event);
    };
    const result = await play(plan, {
      ...shared,
      driver,
      replay,
      onEvent,
      onServerFile: files?.serverFile,
    });
    files?.finish(result);
    results.push(result);
  }
  const summaries = results.map(({ summary }) => summary);
  const notPlayed = names.slice(results.length);
  if (junit !== null) {
    const { runJunit } = await import('../../report/run-junit.js');
    junit.write(runJunit(plan.name, summaries, notPlayed));
  }
  if (drivers.length === 1) printRun(plan, flags, results[0]!);
  else printDriverDiff(plan, flags, results, notPlayed);
  return EXIT[verdictOfAll(summaries, notPlayed.length)];
}
