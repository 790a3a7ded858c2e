/** `lockstep sweep`: runs many seeds in virtual time on several cores. */
import type { Command } from 'commander';
import { renderSweep } from '../../sweep/report/text.js';
import { jsonLine } from '../../base/text.js';
import { listing } from '../../io/input-file.js';
import type { HealedPlan } from '../../drivers/sim/healed/plan.js';
import { drawnPlan } from '../../sweep/seeds.js';
import { drawSwarm } from '../../drivers/sim/swarm/swarm.js';
import { SweepTally, type SweepSummary } from '../../sweep/summary.js';
import { EXIT } from '../../run/types.js';
import type { FarmedSweep } from '../../sweep/farm/sweep.js';
import { describeDrawn, drawnJson } from '../../sweep/describe-run.js';
import { ownSeeds, executeSweep } from '../../sweep/run.js';
import { refuseBesideVia } from './via-flags.js';
import { refuseGiven } from '../flag-rules.js';
import { givenServerFlags } from '../qualify/servers.js';
import { statusStream } from '../output-flags.js';
import { noteText } from '../run/progress.js';
import { Signals } from '../signals.js';
import { SweepFiles } from './files.js';
import { SweepProgress } from './progress.js';
import { replaySeed, sweepRequest, type SweepCommand, type SweepFlags } from './request.js';

/** @param command  knows which flags were typed */
export async function sweep(
  scenario: string | undefined,
  given: SweepFlags,
  command: Command,
): Promise<number> {
  refuseGiven(
    { ...givenServerFlags(given), '--clusters': given.clusters },
    ' belongs to --on nats',
  );
  refuseBesideVia(given, command);
  const farm = (given.for ?? given.keep) === undefined ? null : await import('./farm.js');
  const flags = farm?.farmFlags(given, command) ?? given;
  const reads: string[] = [];
  const request = sweepRequest(scenario, flags, listing(reads));
  const status = statusStream(flags);
  if (request.note !== null) status.write(`${noteText(request.note)}\n`);
  using files = await SweepFiles.open(flags, reads);
  using signals = new Signals();
  const signal = signals.asked;
  if (farm !== null) return await farm.runFarm(request, flags, files, signal);
  if (flags.via === undefined) return await runSweep(request, flags, files, signal);
  const { withWorkers } = await import('./via.js');
  return await withWorkers(request, flags, signal, (via) =>
    runSweep(request, flags, files, signal, via),
  );
}

/** @param via  undefined: the seeds are run here */
async function runSweep(
  request: SweepCommand,
  flags: SweepFlags,
  files: SweepFiles,
  signal: AbortSignal,
  via?: FarmedSweep,
): Promise<number> {
  const status = statusStream(flags);
  const ending = { keepGoing: flags.keepGoing === true, signal, onFailure: files.onFailure };
  const play = async (cores: number): Promise<SweepSummary> => {
    const { asked } = request;
    const tally = new SweepTally((seed) => replaySeed(asked, seed));
    using _ = new SweepProgress(status, tally, { ...asked, seeds: ownSeeds(request) });
    return await (via?.play(tally, ending) ?? executeSweep({ ...request, cores }, tally, ending));
  };
  const { cores, shrink } = request;
  const played = flags.scaling === true ? await scaled(play, cores) : await play(cores);
  const shrinking = shrink && { ...shrink, signal, shrinker: via?.shrinker };
  const summary = shrinking === null ? played : await files.shrunk(played, shrinking, status);
  const drawn = drawnOf(request);
  const whole = drawn === null ? summary : { ...summary, drawn: drawnJson(drawn) };
  const isShown = drawn !== null && flags.quiet !== true;
  const drawnText = isShown ? `${describeDrawn(drawn).join('\n')}\n\n` : '';
  const text = flags.json === true ? jsonLine(whole) : `${drawnText}${renderSweep(summary, flags)}`;
  // Printed before failed seeds are run again for their events, which may take long.
  process.stdout.write(text);
  await files.ended(summary, request.subject);
  return EXIT[summary.verdict];
}

/** The generated run of a single seed. A sweep of many seeds reports only their results. */
function drawnOf({ subject, asked }: SweepCommand): HealedPlan | null {
  if (subject.kind !== 'drawn' || asked.seeds !== 1) return null;
  return drawnPlan(drawSwarm(asked.first, subject));
}

/**
 * Runs the same seeds on one core, then on all. If the first sweep ends early, the second is
 * skipped.
 */
async function scaled(
  play: (cores: number) => Promise<SweepSummary>,
  cores: number,
): Promise<SweepSummary> {
  const alone = await play(1);
  if (alone.ended !== 'seeds') return alone;
  const all = await play(cores);
  const scaling = [
    { cores: 1, seedsPerSecond: alone.seedsPerSecond },
    { cores, seedsPerSecond: all.seedsPerSecond },
  ];
  return { ...all, scaling };
}
