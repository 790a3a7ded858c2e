/** `lockstep sweep --for 8h --keep DIR`: runs new seeds for hours, and keeps what failed. */
import { randomInt } from 'node:crypto';
import type { Command } from 'commander';
import { ruleError } from '../../base/errors.js';
import { loadHasher } from '../../base/hasher.js';
import { parsePositiveDuration } from '../../base/units.js';
import { executeFarm } from '../../sweep/farm/farm.js';
import { KeptReplays } from '../../sweep/farm/corpus.js';
import { FarmTally } from '../../sweep/farm/tally.js';
import { replayText, scenarioAt } from '../../sweep/replay/replay-files.js';
import { keptText, renderFarm } from '../../sweep/report/farm.js';
import { jsonLine } from '../../base/text.js';
import { farmSummary } from '../../sweep/farm/summary.js';
import { EXIT } from '../../run/types.js';
import { refuseTyped } from '../flag-rules.js';
import { statusStream } from '../output-flags.js';
import { readReplay } from './replay.js';
import type { SweepFiles } from './files.js';
import { SweepProgress } from './progress.js';
import { replaySeed, type SweepCommand, type SweepFlags } from './request.js';
import { warn } from '../warn.js';

/** First seeds are drawn below this: short enough to type. */
const FIRST_MAX = 1_000_000_000_000;

const REMOVED_WITHIN_MS = 5_000;

/** Flags of a sweep that a farm does not have. */
const OTHERS = {
  timeLimit: 'give --for alone',
  untilPlateau: 'give --for alone',
  shard: 'each farm chooses its own seeds',
  scaling: 'it is for a sweep of given seeds',
  checkDeterminism: 'failed seeds are run again in any case',
  shrink: 'shrink a kept seed with lockstep sweep --seeds 1 --seed N --shrink',
} satisfies Partial<Record<keyof SweepFlags, string>>;

/** Returns the flags of the farm as those of a sweep. Errors: usage. */
export function farmFlags(flags: SweepFlags, command: Command): SweepFlags {
  const { for: forText, keep } = flags;
  if (keep === undefined) throw ruleError('--for', 'give --keep DIR, the folder for failed runs');
  if (forText === undefined)
    throw ruleError('--keep', 'give --for, the time to spend on new seeds');
  refuseTyped(command, '--keep', OTHERS);
  parsePositiveDuration('--for', forText);
  const isDrawn = command.getOptionValueSource('seed') === 'default';
  const seed = isDrawn ? String(randomInt(FIRST_MAX)) : flags.seed;
  return { ...flags, timeLimit: forText, seed };
}

export async function runFarm(
  request: SweepCommand,
  flags: SweepFlags,
  files: SweepFiles,
  signal: AbortSignal,
): Promise<number> {
  const { asked, subject, source } = request;
  const status = statusStream(flags);
  const via = flags.via === undefined ? null : await import('./via.js');
  await using queue = via && (await via.openQueueFor(subject, flags, later(signal)));
  using kept = await KeptReplays.open({
    dir: flags.keep!,
    scenario: subject.kind === 'drawn' ? null : subject.plan.name,
    read: (path) => readReplay(path).of,
    textOf: (seed, failure) => replayText(flags.keep!, scenarioAt(seed, source, asked), failure),
    onWarning: warn,
  });
  await kept.check(await loadHasher(), signal, (replay) => status.write(`${keptText(replay)}\n`));
  status.write(`new seeds from ${asked.first} on\n`);
  const tally = new FarmTally(
    (seed) => replaySeed(asked, seed),
    (report) => kept.offer(report),
  );
  const planted = { ...request, subject: { ...subject, plantedFrom: asked.first } };
  const played = await (async () => {
    using _ = new SweepProgress(status, tally, asked);
    return await executeFarm(planted, tally, queue, { signal, onFailure: files.onFailure });
  })();
  const { planted: found, failures } = tally;
  const summary = farmSummary(played, { kept: kept.list, planted: found, failures });
  process.stdout.write(flags.json === true ? jsonLine(summary) : renderFarm(summary, flags));
  await files.ended(summary, subject);
  return EXIT[summary.verdict];
}

/** Is aborted a little later: after Ctrl-C the farm removes its seeds from the server. */
function later(signal: AbortSignal): AbortSignal {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  signal.addEventListener('abort', () => setTimeout(end, REMOVED_WITHIN_MS).unref());
  return ending.signal;
}
