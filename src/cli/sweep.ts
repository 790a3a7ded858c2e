/** `lockstep sweep`: plays many seeds in virtual time on several cores. */
import type { Command } from 'commander';
import { renderSweep } from '../report/sweep.js';
import { jsonLine } from '../base/text.js';
import { listing } from '../scenario/input-file.js';
import type { HealedPlan } from '../sim/healed/plan.js';
import { drawnPlan } from '../sim/sweep/seeds.js';
import { drawSwarm } from '../sim/swarm/swarm.js';
import { SweepTally, type SweepSummary } from '../verdict/sweep.js';
import { EXIT } from '../verdict/types.js';
import type { FarmedSweep } from '../farm/sweep.js';
import { describeDrawn, drawnJson } from '../kit/drawn-text.js';
import { playSweep, type SweepEnding } from '../kit/sweep.js';
import { refuseBesideVia } from './beside-via.js';
import { statusStream } from './output-flags.js';
import { noteText } from './progress.js';
import { Signals } from './signals.js';
import { SweepFiles } from './sweep-files.js';
import type { StatusStream } from './status-line.js';
import { SweepProgress } from './sweep-progress.js';
import { replaySeed, sweepRequest, type SweepCommand, type SweepFlags } from './sweep-request.js';

/** @param command  knows which flags were typed */
export async function sweep(
  scenario: string | undefined,
  given: SweepFlags,
  command: Command,
): Promise<number> {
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
  await using via =
    flags.via === undefined
      ? null
      : await (await import('./via.js')).SweepVia.open(request, flags, status, signal);
  const ending = { keepGoing: flags.keepGoing === true, signal, onFailure: files.onFailure };
  const play = (cores: number): Promise<SweepSummary> =>
    once({ ...request, cores }, status, ending, via?.sweep);
  const { cores, shrink } = request;
  const played = flags.scaling === true ? await scaled(play, cores) : await play(cores);
  const shrinking = shrink && { ...shrink, signal, shrinker: via?.sweep.shrinker };
  const summary = shrinking === null ? played : await files.shrunk(played, shrinking, status);
  const drawn = drawnOf(request);
  const whole = drawn === null ? summary : { ...summary, drawn: drawnJson(drawn) };
  const isShown = drawn !== null && flags.quiet !== true;
  const drawnText = isShown ? `${describeDrawn(drawn).join('\n')}\n\n` : '';
  const text = flags.json === true ? jsonLine(whole) : `${drawnText}${renderSweep(summary, flags)}`;
  // Printed before failed seeds are played again for their events, which may take long.
  process.stdout.write(text);
  await files.ended(summary, request.subject);
  await via?.ended();
  return EXIT[summary.verdict];
}

/** The drawn run of a single seed. A sweep of many seeds reports only their results. */
function drawnOf({ subject, asked }: SweepCommand): HealedPlan | null {
  if (subject.kind !== 'drawn' || asked.seeds !== 1) return null;
  return drawnPlan(drawSwarm(asked.first, subject));
}

/**
 * Plays the same seeds on one core, then on all. If the first sweep ends early, the second is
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

async function once(
  request: SweepCommand,
  status: StatusStream,
  ending: SweepEnding,
  elsewhere: FarmedSweep | undefined,
): Promise<SweepSummary> {
  const { asked, shard } = request;
  const tally = new SweepTally((seed) => replaySeed(asked, seed));
  const { seeds, timeLimitMs } = asked;
  const ownSeeds = seeds === null ? null : Math.ceil(seeds / (shard?.of ?? 1));
  using _ = new SweepProgress(status, tally, { seeds: ownSeeds, timeLimitMs });
  if (elsewhere !== undefined) return await elsewhere.play(tally, ending);
  return await playSweep(request, tally, ending);
}
